/** A new exporter, or `check`, whose bootstrap servers do not respond. */
import { expect, it } from 'vitest'
import type { FailureReason } from '../../../src/model/helpers/result.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  notLeader,
  notServing,
  replica,
  znodes,
} from '../../../testbed/scenes/coordinators.ts'
import { down, liveness } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { statusIn } from '../../support/outages.ts'

type Quorum = (store: TestStore) => TestStore

const zookeeper =
  (ids: readonly number[], servers = ensemble(leads(2), follows(), follows())): Quorum =>
  (store) => {
    const brokers = new Map(ids.map((id) => [id, { session: `0x${id}`, czxid: BigInt(id) }]))
    return store.receives('zookeeper', servers).receives('znodes', znodes({ brokers }))
  }
const controllers =
  (...fetchedMs: readonly number[]): Quorum =>
  (store) => {
    const voters = [101, 102, 103].map((id) => replica(id, 9, 0))
    const observers = fetchedMs.map((ms, i) => replica(i + 1, 9, ms))
    return store.receives('quorum', kraftQuorum([described(voters, 7, observers), notLeader, notLeader]))
  }
const unwatched: Quorum = (store) => store

it.each<[why: string, listed: number, reason: FailureReason, quorum: Quorum, expected: RegExp]>([
  [
    'other brokers are registered',
    1,
    'refused',
    zookeeper([3, 2]),
    /^unknown: No listed broker answers: .* Brokers 2 and 3 are registered in ZooKeeper. -> List them in --kafka.server(?!.*Start Kafka)/,
  ],
  ['the listed host is silent', 1, 'timeout', zookeeper([2, 3]), /^unknown: No listed .* -> List them /],
  [
    'other brokers fetch metadata',
    1,
    'refused',
    controllers(60_000, 100, 100),
    /^unknown: No listed .* Brokers 2 and 3 are fetching metadata/,
  ],
  [
    'all listed brokers may just have died',
    3,
    'refused',
    zookeeper([1, 2, 3]),
    /^critical: No broker answers.* -> If --kafka.server lacks brokers 1, 2 and 3, add them. Otherwise: .* wait for their ZooKeeper sessions to expire/,
  ],
  ['no broker is registered', 3, 'refused', zookeeper([]), /^critical: No broker answers.* -> Start Kafka/],
  [
    'no broker fetches metadata',
    3,
    'refused',
    controllers(60_000, 60_000),
    /^critical: No broker answers.* -> Start Kafka/,
  ],
  [
    'no session expires without a quorum',
    1,
    'refused',
    zookeeper([2, 3], ensemble(notServing, dead(), dead())),
    /^critical: No broker answers(?!.*registered)/,
  ],
  [
    'nothing shows the other brokers',
    1,
    'refused',
    unwatched,
    /^critical: No broker answers.* -> Only this address is listed/,
  ],
  [
    'a wrong password is not about the list',
    1,
    'auth',
    zookeeper([2, 3]),
    /^unknown: The exporter cannot talk.* -> Check --sasl/,
  ],
])('%s', (_, listed, reason, quorum, expected) => {
  const seeds = Array.from({ length: listed }, (_unused, i) => `kafka${i + 1}:9092`)
  const store = new TestStore({ seeds })
  for (let i = 0; i < 10; i++)
    quorum(
      store.pass(2_000).receives('liveness', liveness(Object.fromEntries(seeds.map((seed) => [seed, down(reason)])))),
    )
  const { level, summary, advice } = statusIn(store)
  expect(`${level}: ${summary} -> ${advice}`).toMatch(expected)
})
