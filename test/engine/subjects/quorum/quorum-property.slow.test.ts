import { describe, expect, it } from 'vitest'
import type { KraftQuorum, QuorumAnswer } from '../../../../src/model/facts/kraft.ts'
import type { Ensemble, EnsembleServer } from '../../../../src/model/facts/zookeeper.ts'
import { judgeKraft, nextKraft, type KraftMemory } from '../../../../src/engine/subjects/quorum/kraft.ts'
import {
  judgeZookeeper,
  nextZookeeper,
  type ZookeeperMemory,
} from '../../../../src/engine/subjects/quorum/zookeeper.ts'
import {
  dead,
  described,
  follows,
  notServing,
  kraftQuorum,
  leads,
  membership,
  notLeader,
  replica,
  server,
  silent,
  zxid,
} from '../../../../testbed/scenes/coordinators.ts'
import { Prng, seeds } from '../../../../testbed/helpers/prng.ts'

/** The true state of the quorum at one moment. */
interface Truth {
  readonly voters: number
  readonly alive: readonly boolean[]
  /** -1: there is no leader. */
  readonly leader: number
  readonly epoch: number
}

const majority = (voters: number): number => Math.floor(voters / 2) + 1
const living = ({ alive }: Truth): number => alive.filter(Boolean).length

function next(random: Prng, { voters, alive, leader, epoch }: Truth): Truth {
  const now = alive.map((isAlive) => (random.chance(0.25) ? !isAlive : isAlive))
  const count = now.filter(Boolean).length
  if (count < majority(voters)) return { voters, alive: now, leader: -1, epoch }
  if (leader >= 0 && now[leader] === true && random.chance(0.9)) return { voters, alive: now, leader, epoch }
  // Either the election is still running, or a voter has won it with a new epoch.
  if (random.chance(0.3)) return { voters, alive: now, leader: -1, epoch }
  const able = now.flatMap((isAlive, i) => (isAlive ? [i] : []))
  return { voters, alive: now, leader: able[random.below(able.length)] ?? -1, epoch: epoch + 1 }
}

function ensembleOf(
  random: Prng,
  truth: Truth,
  given: readonly number[],
  reportsSynced: boolean,
  observers: number,
): Ensemble {
  const { alive, leader, epoch, voters } = truth
  const synced = living(truth) - 1
  const state = (i: number): EnsembleServer => {
    if (alive[i] !== true) return dead(random.chance(0.5) ? 'refused' : 'hung')
    if (leader < 0) return random.chance(0.2) ? server('read_only') : notServing
    return i === leader ? leads(reportsSynced ? synced : undefined, epoch) : follows(epoch - random.below(3))
  }
  const observing = leader < 0 ? notServing : server('observer', { zxid: zxid(epoch, 1) })
  const servers = [
    ...given.map((i): [string, EnsembleServer] => [`zk${i + 1}:2181`, state(i)]),
    ...Array.from({ length: observers }, (_, i): [string, EnsembleServer] => [`zk${voters + i + 1}:2181`, observing]),
  ]
  // A configured server may not have been polled yet.
  return {
    addresses: servers.map(([name]) => name),
    servers: new Map(servers.filter((_, i) => i === 0 || !random.chance(0.1))),
    memberships: new Map([['zk1:2181', membership(voters, observers)]]),
  }
}

describe.each(seeds.map((seed) => [seed]))('seed %i', (seed) => {
  it('ZooKeeper: available only with a serving majority, and never lost while a leader has one', () => {
    const random = new Prng(seed)
    const voters = 1 + random.below(7)
    const all = Array.from({ length: voters }, (_, i) => i)
    const given = random.chance(0.6) ? all : random.shuffled(all).slice(0, 1 + random.below(voters))
    const reportsSynced = random.chance(0.5)
    const observers = random.below(3)
    let truth: Truth = { voters, alive: all.map(() => true), leader: 0, epoch: 3 }
    let memory: ZookeeperMemory | undefined
    for (let now = 0; now < 100_000; now += 1_000) {
      const found = ensembleOf(random, truth, given, reportsSynced, observers)
      memory = nextZookeeper(memory, found, undefined, now)
      const { available, servingVoters, configuredVoters } = judgeZookeeper(memory, found, now)
      const serves = truth.leader >= 0
      const picture = JSON.stringify({ now, truth, given, tellsSynced: reportsSynced, available })
      expect(configuredVoters, picture).toBe(voters)
      if (available === true) expect(serves, picture).toBe(true)
      if (available === false) expect(serves, picture).toBe(false)
      if (servingVoters !== undefined && serves) expect(servingVoters, picture).toBe(living(truth))
      const seesAll = given.length === voters && found.servers.size === found.addresses.length
      // If the exporter sees every server, the verdict must not be unknown.
      if (seesAll && serves) expect(available, picture).toBe(true)
      if (seesAll && living(truth) < majority(voters)) expect(available, picture).toBe(false)
      truth = next(random, truth)
    }
  })

  it('KRaft: available only with a serving majority, and never lost while a leader has one', () => {
    const random = new Prng(seed)
    const voters = 1 + random.below(7)
    const all = Array.from({ length: voters }, (_, i) => i)
    const given = random.chance(0.6) ? all : random.shuffled(all).slice(0, random.below(voters))
    // Without a description, the configured controllers are assumed to be the whole quorum.
    const throughBroker = given.length < voters || random.chance(0.5)
    let truth: Truth = { voters, alive: all.map(() => true), leader: 0, epoch: 3 }
    let memory: KraftMemory | undefined
    let unanswered: number | undefined
    for (let now = 0; now < 100_000; now += 1_000) {
      const found = quorumOf(
        random,
        truth,
        given,
        throughBroker,
        (unanswered = truth.leader < 0 ? (unanswered ?? now) : undefined),
      )
      memory = nextKraft(memory, found, true, now)
      const { available, servingVoters } = judgeKraft(
        memory,
        found,
        { isReachable: true, isUp: () => undefined, exited: new Map() },
        now,
      )
      const serves = truth.leader >= 0
      const picture = JSON.stringify({ now, truth, given, throughBroker, available })
      if (available === true) expect(serves, picture).toBe(true)
      if (available === false) expect(serves, picture).toBe(false)
      if (servingVoters !== undefined && serves) expect(servingVoters, picture).toBe(living(truth))
      if (throughBroker && serves) expect(available, picture).toBe(true)
      if (given.length === voters && living(truth) < majority(voters)) expect(available, picture).toBe(false)
      truth = next(random, truth)
    }
  })
})

function quorumOf(
  random: Prng,
  truth: Truth,
  given: readonly number[],
  throughBroker: boolean,
  since: number | undefined,
): KraftQuorum {
  const { alive, leader, epoch, voters } = truth
  const ids = [leader, ...Array.from({ length: voters }, (_, i) => i).filter((i) => i !== leader)]
  const found = described(
    ids.map((i) =>
      alive[i] === true
        ? replica(i, 100, i === leader ? 0 : random.below(1_000))
        : replica(i, random.chance(0.5) ? -1 : 50, 9_000),
    ),
    epoch,
  )
  const answer = (i: number): QuorumAnswer => {
    if (alive[i] !== true) return silent(0, random.chance(0.5) ? 'refused' : 'timeout')
    return i === leader ? found : notLeader
  }
  const broker = leader >= 0 ? found : silent(since ?? 0)
  return kraftQuorum(given.map(answer), throughBroker ? broker : undefined)
}
