import { describe, expect, it } from 'vitest'
import {
  parseConfiguration,
  parseLongJson,
  parseMonitor,
  parseVotingView,
  parseZxid,
} from '../../../src/collect/zookeeper/admin-server.ts'
import { parseMntr } from '../../../src/collect/zookeeper/server-report.ts'
import { recorded } from '../../fixtures/zookeeper/texts.ts'

const withoutNamespaces = { perNamespace: false }

describe('the AdminServer', () => {
  it('reports the same data in monitor as mntr does', () => {
    const report = parseMonitor(recorded('3.8-admin-leader-monitor.json'), withoutNamespaces)
    const mntr = parseMntr(recorded('3.8-leader-mntr.txt'), withoutNamespaces)
    expect(report).toMatchObject({ state: 'leader', syncedFollowers: 2, peerState: 'leading - broadcast' })
    if (typeof report !== 'object') throw new Error('no report')
    expect([...report.metrics.keys()].sort()).toEqual([...(mntr?.metrics.keys() ?? [])].sort())
  })

  it('reports the server id and the members of the ensemble', () => {
    expect(parseConfiguration(recorded('3.8-admin-leader-configuration.json'))).toEqual({ id: 3 })
    expect(parseVotingView(recorded('3.8-admin-leader-voting_view.json'))).toEqual({
      members: [1, 2, 3].map((id) => ({ id, role: 'participant', host: '127.0.0.1', client: undefined })),
      version: undefined,
      votersOnly: true,
    })
  })

  it('of 3.5 reports fewer fields in monitor, and a lost quorum with status 200', () => {
    const report = parseMonitor(recorded('3.5.8-admin-leader-monitor.json'), withoutNamespaces)
    expect(report).toMatchObject({ state: 'leader', syncedFollowers: 2, peerState: undefined })
    expect(parseMonitor(recorded('3.5.8-admin-lost-monitor.json'), withoutNamespaces)).toBe('not_serving')
  })

  it.each(['3.5.8', '3.8.4'])('of %s reports the zxid in srvr', (version) => {
    expect(parseZxid(recorded(`${version}-admin-leader-srvr.json`))).toBe(0x1_0000_0009n)
  })

  it.each<[string, unknown]>([
    ['{"server_stats":{"last_processed_zxid":9223372036854775807}}', 9223372036854775807n],
    ['{"server_stats":{"last_processed_zxid":-1}}', undefined],
    ['{"server_stats":{"last_processed_zxid":1.5}}', undefined],
    ['{"server_stats":7}', undefined],
    ['{"error":"This ZooKeeper instance is not currently serving requests"}', 'not_serving'],
  ])('%s in srvr is the zxid %s', (text, zxid) => expect(parseZxid(text)).toBe(zxid))

  it('reports with status 200 that it is not serving', () => {
    expect(parseConfiguration(recorded('3.8-admin-lost-configuration.json'))).toBe('not_serving')
    expect(parseVotingView(recorded('3.8-admin-lost-voting_view.json'))).toBe('not_serving')
  })

  it.each([
    ['a page of HTML', recorded('3.8-admin-lost-monitor.html')],
    ['nothing', ''],
    ['a list', '[]'],
    ['null', 'null'],
    ['another error', '{"error": "no"}'],
    ['half an object', '{"server_state": "leader"'],
    ['an unclosed string', `{"a": "${'\\"'.repeat(400_000)}`],
    ['invalid ids', '{"current_config": {"x": {"server_addresses": ["a:1"]}, "2": 3, "4": {}}}'],
  ])('%s is not a valid response', (_, text) => {
    expect(parseMonitor(text, withoutNamespaces)).toBeUndefined()
    expect(parseVotingView(text)).toBeUndefined()
  })

  it('keeps ids of 64 bits', () => {
    const { connections } = parseLongJson(recorded('3.8-admin-leader-connections.json')) as {
      connections: readonly { session_id: string }[]
    }
    expect(connections[0]?.session_id).toBe('216172889584304128')
  })

  it.each<[string, unknown]>([
    ['{"a": 12345678901234567890}', { a: '12345678901234567890' }],
    ['[-12345678901234567890]', ['-12345678901234567890']],
    ['{"a": 0.12345678901234567}', { a: 0.12345678901234566 }],
    ['{"a": "12345678901234567890 of: 12345678901234567890"}', { a: '12345678901234567890 of: 12345678901234567890' }],
    ['{"a": "\\"12345678901234567890"}', { a: '"12345678901234567890' }],
    ['{"a": 1234567890123456e2}', { a: 123456789012345600 }],
  ])('reads %s', (text, value) => {
    expect(parseLongJson(text)).toEqual(value)
  })
})
