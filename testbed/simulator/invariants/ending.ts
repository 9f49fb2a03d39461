/** Invariant 9, the ending of a report: what it says ended the impact did happen, and before the impact had ended. */
import type { Ending, Incident } from '../../../src/model/records/incident.ts'
import type { Period } from '../../judges/periods.ts'
import { bounds } from '../bounds.ts'
import { storyTimeOf } from '../wire/addresses.ts'
import type { Truth } from '../truth.ts'
import type { Moment, Objection } from './invariant.ts'
import { nameOf, serversIn } from './report.ts'

type Name = ReturnType<typeof nameOf>
type Check = (truth: Truth, period: Period, servers: readonly Name[]) => boolean

const isIn = ({ from, until }: Period, at: number): boolean => from <= at && at <= until

const faultsOf = ({ chronicle }: Truth, server: Name) =>
  chronicle.injections.filter(({ servers }) => servers.includes(server))

/**
 * Whether the fault ended in the period. The `until` of an ongoing fault is in the next second, so such a fault does
 * not count.
 */
const endsIn = ({ cluster }: Truth, period: Period, { until }: Period): boolean =>
  until <= cluster.now && isIn(period, until)

/**
 * Whether the server came back in the period. The controller of a combined node is back before the fault of its process
 * is over, so either counts.
 */
const cameBack = (truth: Truth, period: Period, server: Name): boolean =>
  truth.goodTimes.began(`${server} runs`, period.from, period.until) ||
  faultsOf(truth, server).some((fault) => endsIn(truth, period, fault))

const happened: Readonly<Record<Ending['kind'], Check>> = {
  failover: ({ chronicle }, period) => chronicle.failovers.some((at) => isIn(period, at)),
  server_back: (truth, period, servers) => servers.every((server) => cameBack(truth, period, server)),
  server_stopped: (truth, period, servers) =>
    servers.every((server) =>
      faultsOf(truth, server).some(
        ({ type, from }) => (type === 'kill' || type.endsWith('stop')) && isIn(period, from),
      ),
    ),
  server_removed: ({ cluster, chronicle }, period, servers) =>
    cluster.brokers
      .filter(({ id, membership }) => membership === 'member' && servers.includes(`broker ${id}`))
      .every((broker) => chronicle.seemedRemoved.some(({ id, at }) => id === broker.id && isIn(period, at))),
  quorum_back: (truth, period, servers) =>
    truth.goodTimes.began('the quorum has a leader', period.from, period.until) &&
    servers.every((server) => cameBack(truth, period, server)),
  fault_cleared: (truth, period, servers) =>
    servers.length === 0
      ? truth.chronicle.injections.some((fault) => endsIn(truth, period, fault))
      : servers.some((server) => cameBack(truth, period, server)),
  unclean_election: ({ cluster }, period) => cluster.uncleanElections.some((at) => isIn(period, at)),
  ongoing: () => true,
  unknown: () => true,
}

export function* checkEnding(truth: Truth, { from, ending }: Incident): Iterable<Objection> {
  const period = {
    from: truth.lastWatchedBefore(storyTimeOf(from) - bounds.recoveryMs),
    // Polls cannot distinguish a change just after the end from one just before it.
    until: ending.at === undefined ? truth.cluster.now : storyTimeOf(ending.at) + bounds.durationMs,
  }
  // No typed field has the servers of an ending.
  if (!happened[ending.kind](truth, period, serversIn(ending.text).map(nameOf)))
    yield [`invented ending (${ending.kind})`, `"${ending.text}" by ${period.until / 1_000} s`]
}

export function* reportsInventNoEnding({ truth, outputs }: Moment): Iterable<Objection> {
  for (const incident of outputs.exporter.incidents()) yield* checkEnding(truth, incident)
}
