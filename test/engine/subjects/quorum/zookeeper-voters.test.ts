import { describe, expect, it } from 'vitest'
import type { Ensemble, EnsembleMember, Membership } from '../../../../src/model/facts/zookeeper.ts'
import { nextVoters, type Voters } from '../../../../src/engine/subjects/quorum/zookeeper-voters.ts'
import { dead, ensemble, follows, leads, membership, server, znodes } from '../../../../testbed/scenes/coordinators.ts'

const three = ensemble(leads(2), follows(), follows())
const conf = (found: Ensemble, ...memberships: readonly Membership[]): Ensemble => ({
  ...found,
  memberships: new Map(memberships.map((reported, i) => [`zk${i + 1}:2181`, reported])),
})
const observer = server('observer')

describe('the number of voters', () => {
  it.each<[why: string, Voters, count: number, mismatches: number]>([
    ['without a reported configuration: the configured servers', nextVoters(undefined, three, undefined), 3, 0],
    ['without the observers', nextVoters(undefined, ensemble(leads(1), follows(), observer), undefined), 2, 0],
    ['conf agrees with the flags', nextVoters(undefined, conf(three, membership(3)), undefined), 3, 0],
    [
      'conf lists more voters than are configured, and takes precedence',
      nextVoters(undefined, conf(three, membership(5)), undefined),
      5,
      2,
    ],
    [
      'conf lists fewer voters: one has left',
      nextVoters(undefined, conf(ensemble(leads(2), follows(), follows(), dead()), membership(3)), undefined),
      3,
      1,
    ],
    ['/zookeeper/config lists five', nextVoters(undefined, three, znodes({ membership: membership(5) })), 5, 2],
    [
      'a newer version wins; the older one differs',
      nextVoters(undefined, conf(three, membership(3, 0, 1n)), znodes({ membership: membership(5, 0, 2n) })),
      5,
      3,
    ],
    [
      'two servers are configured differently',
      nextVoters(undefined, conf(three, membership(3), membership(4)), undefined),
      3,
      1,
    ],
    [
      'an empty member list is ignored',
      nextVoters(undefined, conf(three, { members: [], version: undefined }), undefined),
      3,
      0,
    ],
    [
      'only the quorum size is reported',
      nextVoters(
        undefined,
        ensemble(server('leader', { metrics: new Map([['quorum_size', 5]]) }), follows(), dead()),
        undefined,
      ),
      5,
      2,
    ],
    [
      'an invalid quorum size is ignored',
      nextVoters(
        undefined,
        ensemble(server('leader', { syncedFollowers: 0, metrics: new Map([['quorum_size', -1]]) })),
        undefined,
      ),
      1,
      0,
    ],
    [
      'a server of another ensemble',
      nextVoters(
        undefined,
        conf(ensemble(leads(2), follows(), follows(), server('follower', { id: 9 })), membership(3)),
        undefined,
      ),
      3,
      1,
    ],
    [
      'one is not judged yet, two are',
      nextVoters(undefined, { ...ensemble(leads(2), follows()), addresses: three.addresses }, undefined),
      3,
      0,
    ],
    [
      'an AdminServer lists only voters, which does not contradict an observer',
      nextVoters(
        undefined,
        conf(
          ensemble(leads(1), follows(), server('observer', { id: 3 })),
          { ...membership(2, 0), version: undefined, votersOnly: true },
          membership(2, 1),
        ),
        undefined,
      ),
      2,
      0,
    ],
    [
      "only the AdminServer's list of voters is known",
      nextVoters(
        undefined,
        conf(ensemble(leads(1), follows(), dead(), server('not_serving', { id: 3 })), {
          ...membership(2, 0),
          version: undefined,
          votersOnly: true,
        }),
        undefined,
      ),
      2,
      1,
    ],
    [
      "the AdminServer's list has different voters",
      nextVoters(
        undefined,
        conf(three, membership(3, 1), { ...membership(4, 0), version: undefined, votersOnly: true }),
        undefined,
      ),
      3,
      1,
    ],
    ['standalone', nextVoters(undefined, ensemble(server('standalone')), undefined), 1, 0],
    [
      'standalone, and two others given',
      nextVoters(undefined, ensemble(server('standalone'), dead(), dead()), undefined),
      1,
      2,
    ],
  ])('%s', (_, { count, mismatches }, expected, differing) => {
    expect([count, mismatches]).toEqual([expected, differing])
  })

  it('is kept while no server reports it', () => {
    const before = nextVoters(undefined, conf(three, membership(5)), undefined)
    expect(nextVoters(before, ensemble(dead(), dead(), dead()), undefined)).toMatchObject({ count: 5, mismatches: 2 })
  })

  it('an observer that died still has no vote', () => {
    const before = nextVoters(undefined, ensemble(leads(1), follows(), observer), undefined)
    expect(nextVoters(before, ensemble(leads(1), follows(), dead()), undefined).count).toBe(2)
  })

  it('an observer that was promoted has a vote', () => {
    const before = nextVoters(undefined, ensemble(leads(1), follows(), observer), undefined)
    expect(nextVoters(before, ensemble(leads(2), follows(), follows()), undefined).count).toBe(3)
  })
})

describe('member ids', () => {
  const member = (id: number, host: string, client?: EnsembleMember['client']): EnsembleMember => ({
    id,
    role: 'participant',
    host,
    client,
  })
  const onOneHost = [2181, 2182, 2183].map((port, i) => member(i + 1, '127.0.0.1', { host: '127.0.0.1', port }))
  const at = (...addresses: readonly string[]): Ensemble => ({
    addresses,
    servers: new Map(addresses.map((address) => [address, follows()])),
    memberships: new Map(),
  })
  const ids = (voters: Voters) => Object.fromEntries(voters.ids)
  it.each<[why: string, Voters, Record<string, number>]>([
    ['as conf reports', nextVoters(undefined, ensemble(server('leader', { id: 4 })), undefined), { 'zk1:2181': 4 }],
    [
      'by the only member on a host',
      nextVoters(undefined, conf(at('ZK2:2181'), membership(3)), undefined),
      { 'ZK2:2181': 2 },
    ],
    [
      'by the port for clients',
      nextVoters(
        undefined,
        conf(at('127.0.0.1:2182', '127.0.0.1:2183'), { members: onOneHost, version: 1n }),
        undefined,
      ),
      { '127.0.0.1:2182': 2, '127.0.0.1:2183': 3 },
    ],
    [
      'several on a host, no ports: not known',
      nextVoters(
        undefined,
        conf(at('h:1', 'h:2'), { members: [member(1, 'h'), member(2, 'h')], version: 1n }),
        undefined,
      ),
      {},
    ],
    [
      'one of several on a host is given twice: not known',
      nextVoters(
        undefined,
        conf(at('h:1', 'h:2'), { members: [member(1, 'h'), member(2, 'i')], version: 1n }),
        undefined,
      ),
      {},
    ],
    [
      'IPv6',
      nextVoters(undefined, conf(at('[::1]:2181'), { members: [member(3, '::1')], version: 1n }), undefined),
      { '[::1]:2181': 3 },
    ],
    ['by a session that the server created', nextVoters(undefined, at('zk1:2181'), znodes()), { 'zk1:2181': 1 }],
    [
      'ids above 127',
      nextVoters(undefined, at('zk1:2181'), znodes({ session: { id: '0xc8000001905f0000', timeoutMs: 1 } })),
      { 'zk1:2181': 200 },
    ],
    [
      'an invalid session id',
      nextVoters(undefined, at('zk1:2181'), znodes({ session: { id: 'garbage', timeoutMs: 1 } })),
      {},
    ],
  ])('%s', (_, voters, expected) => {
    expect(ids(voters)).toEqual(expected)
  })

  it('a session that moves to another server does not identify that server', () => {
    const before = nextVoters(undefined, at('zk1:2181', 'zk2:2181'), znodes())
    expect(ids(nextVoters(before, at('zk1:2181', 'zk2:2181'), znodes({ server: 'zk2:2181' })))).toEqual({
      'zk1:2181': 1,
    })
  })

  it('are kept for a server that no longer responds', () => {
    const before = nextVoters(undefined, ensemble(server('leader', { id: 4 })), undefined)
    expect(ids(nextVoters(before, ensemble(dead()), undefined))).toEqual({ 'zk1:2181': 4 })
  })
})
