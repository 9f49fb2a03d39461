import { describe, expect, it } from 'vitest'
import { addressText, parseAddressText } from '../../../src/model/helpers/address.ts'
import type { EnsembleMember } from '../../../src/model/facts/zookeeper.ts'
import { hostile } from '../../suites/fuzz/mutations.ts'
import { Prng, seeds } from '../../../testbed/helpers/prng.ts'
import { clientAddresses, parseMembership } from '../../../src/collect/zookeeper/membership.ts'

function member(id: number, over: Partial<EnsembleMember> = {}): EnsembleMember {
  return { id, role: 'participant', host: `zk${id}`, client: { host: `zk${id}`, port: 2181 }, ...over }
}

describe('one member', () => {
  it.each<[why: string, line: string, EnsembleMember]>([
    [
      'dynamic, on all interfaces: clients use the peer host',
      'server.1=zk1:2888:3888:participant;0.0.0.0:2181',
      member(1),
    ],
    ['dynamic, a port only', 'server.1=zk1:2888:3888:participant;2181', member(1)],
    [
      'dynamic, its own client address',
      'server.1=zk1:2888:3888;front:2182',
      member(1, { client: { host: 'front', port: 2182 } }),
    ],
    ['static: no client address', 'server.1=zk1:2888:3888', member(1, { client: undefined })],
    ['static observer', 'server.4=zk4:2888:3888:observer', member(4, { role: 'observer', client: undefined })],
    ['observer as old files write it', 'server.4=zk4:2888:3888:OBSERVER;2181', member(4, { role: 'observer' })],
    ['quorum port only, as in old files', 'server.1=zk1:2888', member(1, { client: undefined })],
    ['spaces', '  server.1 = zk1:2888:3888:participant;0.0.0.0:2181\r', member(1)],
    [
      'IPv6',
      'server.1=[fd00::1]:2888:3888:participant;[::]:2181',
      member(1, { host: 'fd00::1', client: { host: 'fd00::1', port: 2181 } }),
    ],
    [
      'IPv6, a port only',
      'server.1=[fd00::1]:2888:3888;2181',
      member(1, { host: 'fd00::1', client: { host: 'fd00::1', port: 2181 } }),
    ],
    ['several addresses: the first', 'server.1=zk1:2888:3888|10.0.0.1:2889:3889:participant;2181', member(1)],
    ['an impossible client port', 'server.1=zk1:2888:3888;99999', member(1, { client: undefined })],
  ])('%s', (_, line, expected) => {
    expect(parseMembership(line)?.members).toEqual([expected])
  })
})

describe('a whole text', () => {
  it('is what /zookeeper/config holds, by id, its version in hexadecimal', () => {
    const text = [
      'server.10=zk10:2888:3888:participant;0.0.0.0:2181',
      'server.2=zk2:2888:3888:observer;0.0.0.0:2181',
      'version=10000001a',
    ].join('\n')
    expect(parseMembership(text)).toEqual({
      members: [member(2, { role: 'observer' }), member(10)],
      version: 0x10000001an,
    })
  })

  it('may be a static configuration or the output of conf, whose other lines are ignored', () => {
    const text = `clientPort=2181\ndataDir=/data\nserverId=1\ngroup.1=1:2\nweight.1=3\nmembership: \nserver.1=zk1:2888:3888\n# server.7=zk7:1:2`
    expect(parseMembership(text)).toEqual({
      members: [member(1, { client: undefined })],
      version: undefined,
      weights: new Map([[1, { group: 1, weight: 3 }]]),
    })
  })

  it('gives a voter without a weight the weight 1, and keeps a weight of 0', () => {
    const servers = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888\n`).join('')
    expect(parseMembership(`${servers}group.1=1:2\ngroup.7 = 3\nweight.2=0\n`)?.weights).toEqual(
      new Map([
        [1, { group: 1, weight: 1 }],
        [2, { group: 1, weight: 0 }],
        [3, { group: 7, weight: 1 }],
      ]),
    )
  })

  it.each([
    '',
    'version=0',
    'server.x=zk1:2888:3888',
    'server.1=',
    'server.1=:2888:3888',
    'server.1=zk1',
    '{"a":1}',
    '\0\xff',
  ])('without a valid member gives undefined: %j', (text) => {
    expect(parseMembership(text)).toBeUndefined()
  })

  it.each(seeds)('with corrupt bytes never gives a member without a host (seed %i)', (seed) => {
    const text = 'server.1=zk1:2888:3888:participant;0.0.0.0:2181\nserver.2=[::1]:1:2|a:1:2;2181\nversion=1a'
    const random = new Prng(seed)
    for (let i = 0; i < 200; i++) {
      const members = parseMembership(hostile(random, [Buffer.from(text)]).toString())?.members ?? []
      for (const { id, host } of members) expect([id >= 0, host !== '']).toEqual([true, true])
    }
  })

  it('is bounded', () => {
    const text = Array.from({ length: 5_000 }, (_, i) => `server.${i}=zk:1:2`).join('\n')
    expect(parseMembership(text)?.members).toHaveLength(1_000)
  })
})

describe('the client addresses of the members', () => {
  const dynamic = ['zk1:1:2;2181', 'zk2:1:2;2181', 'zk3:1:2:observer;2182']
  it.each<[why: string, given: string, servers: readonly string[], expected: readonly string[]]>([
    ['dynamic: from the configuration', 'service:99', dynamic, ['zk1:2181', 'zk2:2181', 'zk3:2182']],
    ['static: the configured port', 'service:2181', ['zk1:1:2', 'zk2:1:2'], ['zk1:2181', 'zk2:2181']],
    [
      'TLS: the configured port, because the ensemble does not list TLS ports',
      'tls service:2281',
      dynamic,
      ['zk1:2281', 'zk2:2281', 'zk3:2281'],
    ],
    [
      'a loopback client address: the peer host',
      'x:2181',
      ['a:1:2;127.0.0.1:9', 'b:1:2;127.0.0.1:9'],
      ['a:2181', 'b:2181'],
    ],
    ['all on this machine', 'localhost:1', ['127.0.0.1:1:2;5', '127.0.0.1:3:4;6'], ['127.0.0.1:5', '127.0.0.1:6']],
    ['IPv6', 'x:2181', ['[fd00::1]:1:2', '[fd00::2]:1:2'], ['[fd00::1]:2181', '[fd00::2]:2181']],
    [
      'none if the configured address is loopback and the members are remote',
      'localhost:2181',
      ['zk1:1:2', 'zk2:1:2'],
      [],
    ],
    ['none for a single server', 'service:2181', ['zk1:1:2;2181'], []],
    ['none if two members have the same address', 'service:2181', ['zk:1:2', 'ZK:3:4'], []],
    ['none if a member has the unspecified address', 'service:2181', ['0.0.0.0:1:2;2181', 'zk2:1:2;2181'], []],
    ['none if a member has a short loopback address', 'service:2181', ['127.1:1:2', 'zk2:1:2'], []],
    ['none if a member has an IPv4-mapped loopback address', 'service:2181', ['[::ffff:127.0.0.1]:1:2', 'zk2:1:2'], []],
    ['link-local', 'service:2181', ['169.254.1.1:1:2', 'zk2:1:2'], []],
    ['an address with a zone', 'service:2181', ['[fd00::1%eth0]:1:2', 'zk2:1:2'], []],
    ['multicast', 'service:2181', ['[ff02::1]:1:2', 'zk2:1:2'], []],
    ['an invalid host name', 'service:2181', ['zk1/x?:1:2', 'zk2:1:2'], []],
    ['too many', 'service:2181', Array.from({ length: 21 }, (_, i) => `zk${i}:1:2`), []],
  ])('%s', (_, given, servers, expected) => {
    const membership = parseMembership(servers.map((server, i) => `server.${i}=${server}`).join('\n'))
    if (membership === undefined) throw new Error('no members')
    const [address = '', tls] = given.split(' ').reverse()
    const found = clientAddresses(membership, parseAddressText(address), tls !== undefined)
    expect(found.map(addressText)).toEqual(expected)
  })
})
