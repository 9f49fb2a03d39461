import { describe, expect, it } from 'vitest'
import { parseAdminDump, parseConnections } from '../../../src/collect/zookeeper/admin-dump.ts'
import { recorded } from '../../fixtures/zookeeper/texts.ts'

const lost = 'This ZooKeeper instance is not currently serving requests'

describe.each([
  ['3.5.8', '0x20001b1ec1c0000', '0x10001b1eb9f0000'],
  ['3.8.4', '0x30001b1b7710000', '0x10001b1b6c70000'],
])("the AdminServer's sessions, of %s", (version, ours, theirs) => {
  it('the leader reports expiry times and the owners of ephemeral nodes', () => {
    const dump = parseAdminDump(recorded(`${version}-admin-leader-dump.json`), '/')
    if (!dump.ok) throw new Error(dump.failure.detail)
    const { isLeader, buckets, ephemeralOwners } = dump.value
    expect(isLeader).toBe(true)
    expect(buckets.at(-1)?.at).toBe(version === '3.5.8' ? 28_470_000 : 28_458_000)
    // The last session owns no ephemeral node.
    expect(buckets.at(-1)?.sessions).toEqual([ours, theirs, theirs.replace(/0$/, '1')])
    expect([...ephemeralOwners]).toEqual([
      [ours, 1],
      [theirs, 2],
    ])
  })

  it('a follower reports no expiry times, and is recognized as not the leader', () => {
    const dump = parseAdminDump(recorded(`${version}-admin-follower-dump.json`), '/')
    expect(dump).toMatchObject({ ok: true, value: { isLeader: false, buckets: [] } })
  })

  it('session ids keep all their digits, and each session has its timeout', () => {
    const dump = parseAdminDump(recorded(`${version}-admin-leader-dump.json`), '/')
    const [leader, follower] = ['leader', 'follower'].map((role) => {
      const read = parseConnections(recorded(`${version}-admin-${role}-connections.json`))
      return read.ok ? read.value : new Map<string, number>()
    })
    const connected = [...(leader?.entries() ?? []), ...(follower?.entries() ?? [])]
    expect(connected.map(([, timeoutMs]) => timeoutMs)).toEqual([30_000, 30_000, 30_000])
    const listed = dump.ok ? dump.value.buckets.flatMap(({ sessions }) => sessions) : []
    expect(connected.map(([session]) => session).sort()).toEqual([...listed].sort())
  })

  it('a server without a quorum reports that with status 200', () => {
    const failure = { reason: 'protocol', detail: expect.stringContaining('is not serving') as unknown }
    expect(parseAdminDump(recorded(`${version}-admin-lost-dump.json`), '/')).toMatchObject({ ok: false, failure })
    expect(parseConnections(recorded(`${version}-admin-lost-connections.json`))).toMatchObject({ ok: false, failure })
  })
})

describe("the AdminServer's sessions", () => {
  it("finds brokers only under Kafka's chroot", () => {
    const text =
      '{"expiry_time_to_session_ids":{"3000":[1]},"session_id_to_ephemeral_paths":{"1":["/k/brokers/ids/7"]}}'
    const brokers = ['/', '/k'].map((chroot) => {
      const dump = parseAdminDump(text, chroot)
      return dump.ok ? dump.value.ephemeralOwners.get('0x1') : undefined
    })
    expect(brokers).toEqual([undefined, 7])
  })

  it('formats the negative session ids of servers with an id above 127 as ZooKeeper does', () => {
    const text = '{"connections":[{"session_id":-9223372036854775808,"session_timeout":6000}],"error":null}'
    expect(parseConnections(text)).toEqual({ ok: true, value: new Map([['0x8000000000000000', 6_000]]) })
  })

  it('skips connections without a session, and ignores invalid timeouts', () => {
    const text =
      '{"connections":[{"remote_socket_address":"a"},{"session_id":0}],"secure_connections":[{"session_id":5,"session_timeout":-1}]}'
    expect(parseConnections(text)).toEqual({ ok: true, value: new Map([['0x5', undefined]]) })
  })

  it.each([
    ['a page of HTML', '<html>HTTP ERROR 500</html>'],
    ['nothing', ''],
    ['a truncated response', '{"expiry_time_to_session_ids":{"3000":[1'],
    ['an error', JSON.stringify({ command: 'dump', error: lost })],
    ['another error', '{"error":"no"}'],
    ['other fields', '{"error":null}'],
    ['an invalid expiry time', '{"expiry_time_to_session_ids":{"soon":[1]},"session_id_to_ephemeral_paths":{}}'],
    ['sessions that are not a list', '{"expiry_time_to_session_ids":{"3000":1},"session_id_to_ephemeral_paths":{}}'],
    ['an invalid session id', '{"expiry_time_to_session_ids":{"3000":["x"]},"session_id_to_ephemeral_paths":{}}'],
    ['ids with a fraction', '{"expiry_time_to_session_ids":{"3000":[1.5]},"session_id_to_ephemeral_paths":{}}'],
    ['an invalid path', '{"expiry_time_to_session_ids":{},"session_id_to_ephemeral_paths":{"1":[7]}}'],
    ['an invalid owner', '{"expiry_time_to_session_ids":{},"session_id_to_ephemeral_paths":{"a":[]}}'],
    ['an invalid connection', '{"connections":[7]}'],
    ['a connection with an invalid session id', '{"connections":[{"session_id":"x"}]}'],
  ])('%s is not a valid response', (_, text) => {
    expect(parseAdminDump(text, '/')).toMatchObject({ ok: false, failure: { reason: 'protocol' } })
    expect(parseConnections(text)).toMatchObject({ ok: false, failure: { reason: 'protocol' } })
  })
})
