/**
 * Draws a story with faults of the wire, the brokers' request handlers and the exporter's own host, mixed with faults of
 * the cluster. After the repair, it lasts until all values are fresh.
 */
import { Prng } from '../helpers/prng.ts'
import { bounds } from './bounds.ts'
import { pauses } from './draw-recurring.ts'
import { drawAct, drawSetup } from './draw.ts'
import type { Requests } from './kafka/request-faults.ts'
import type { Act, Setup, Story, TimedAct } from './story.ts'
import { withRestart } from './variations.ts'

type Draw = (random: Prng, brokers: readonly number[], setup: Setup) => readonly Act[]

/** The requests that wait for an authorizer. It may have cached its answers for all but Metadata. */
const authorized: readonly Requests[] = ['all-but-probes', 'Metadata']
const groupsOfRequests: readonly Requests[] = [...authorized, 'all-topics']
const apis: readonly Requests[] = [
  ...(['ListOffsets', 'ListOffsets', 'DescribeConfigs', 'DescribeLogDirs', 'Produce', 'Fetch'] as const),
  ...(['ListGroups', 'OffsetFetch', 'DescribeCluster'] as const),
]
/** These wait for the controller without a handler, and block one only in an authorizer. */
const forwarded: readonly Requests[] = ['DescribeQuorum', 'ListPartitionReassignments']
const drawRequests = (random: Prng): Requests =>
  random.pick(random.chance(0.65) ? groupsOfRequests : [...apis, ...forwarded])
const drawDelay = (random: Prng): number => random.pick([500, 1_200, 2_000, 3_500, 6_000, 6_000, 12_000])

const loss: Draw = (random, brokers) => [
  {
    do: 'lose-requests',
    brokers,
    requests: drawRequests(random),
    ...(random.chance(0.7) && { closesAfterMs: random.pick([0, 2_000, 2_000, 2_000, 2_000]) }),
    ...(random.chance(0.1) && { times: random.integer(1, 2) }),
  },
]

const slowness: Draw = (random, brokers) => [
  { do: 'slow-requests', brokers, requests: random.chance(0.7) ? 'all' : drawRequests(random), ms: drawDelay(random) },
]

/** Some of the brokers are behind a proxy, which closes the waiting connections. */
const blockage: Draw = (random, brokers) => {
  const [ms, topics] = random.pick([
    [20, 1_000],
    [1_500, 100],
    [5_000, 1_000],
  ] as const)
  const fault: Act = random.chance(0.75)
    ? { do: 'block-requests', brokers, requests: random.pick(random.chance(0.6) ? authorized : apis) }
    : { do: 'slow-authorizer', brokers, requests: random.pick(authorized), ms, topics }
  const proxy: Act = { do: 'time-out-requests', brokers, requests: 'all', ms: random.pick([5_000, 30_000, 60_000]) }
  return random.chance(0.3) ? [proxy, fault] : [fault]
}

const fewHandlers: Draw = (random, brokers) => [{ do: 'take-handlers', brokers, count: random.pick([5, 6, 8, 8]) }]

const ownFault: Draw = (random) => [
  random.pick<Act>([
    { do: 'cut-exporter', by: random.pick(['network', 'refused', 'closed', 'hung'] as const) },
    { do: 'stall-exporter', seconds: random.pick([2, 6, 20, 70]) },
    { do: 'step-clock', seconds: random.pick([-3_600, -30, 30, 3_600]) },
  ]),
]

const serverFailure: Draw = (random, brokers) => {
  const action = random.pick(['kill', 'kill', 'pause', 'hang-disk'] as const)
  return brokers.map((broker) => ({ do: action, broker }))
}

/** Leaves out the acts that `heal` does not undo. */
const anyAct: Draw = (random, _, setup) =>
  [drawAct(random, setup, [])].filter((act) => act.do !== 'fail-disk' && act.do !== 'set-min-isr')

const inCluster = [serverFailure, serverFailure, serverFailure, anyAct]

/** Brokers are slow, and then something else fails. */
export const drawSlowBrokers = drawing([slowness], [...inCluster, fewHandlers, slowness, ownFault], 0)

export const drawRequestFaults = drawing(
  [loss, loss, loss, blockage, blockage, ownFault],
  [...inCluster, loss, loss, blockage, slowness, fewHandlers, ownFault],
  0.2,
)

/** `longShare` is the share of stories whose faults outlast the second repeat, and several renewals of metadata. */
function drawing(first: readonly Draw[], later: readonly Draw[], longShare: number): (seed: number) => Story {
  return (seed) => {
    const random = new Prng(seed)
    const setup = drawSetup(random)
    const ids = Array.from({ length: setup.brokers }, (_, i) => i + 1)
    const isLong = random.chance(longShare)
    const draws = [first, ...Array.from({ length: random.pick(isLong ? [0, 0, 1] : [0, 1, 1, 1, 2]) }, () => later)]
    const firstTarget = random.chance(0.5) ? ids : [random.pick(ids)]
    const faults = (random.chance(0.85) ? draws : draws.toReversed()).flatMap((kinds, i) => {
      const after = i === 0 ? random.integer(5, 12) : random.pick([3, 20, 45, 45]) + random.below(10)
      const acts = random.pick(kinds)(random, i === 0 || random.chance(0.4) ? firstTarget : [random.pick(ids)], setup)
      return acts.map((act, j): TimedAct => ({ after: j === 0 ? after : 0, ...act }))
    })
    const recurring = random.chance(0.08) ? pauses(3, 5)(random, random.pick(ids), setup) : []
    const seconds = random.pick(isLong ? [330, 330, 700] : [15, 40, 40, 90])
    const story = { setup, acts: [...faults, ...recurring, { after: seconds, do: 'heal' } as const] }
    const { acts } = random.chance(0.15)
      ? withRestart(story, random, random.pick([1, 10, 45]), random.chance(0.6))
      : story
    return { setup, acts: [...acts, { after: bounds.freshAfterLossMs / 1_000 + 90, do: 'wait-until-fresh' }] }
  }
}
