/** Invariant 15: the promises of docs/topics/broker-threads.md, and what a slow broker must not hide. */
import { requestedTopicCount } from '../../fake-kafka/protocol/requests.ts'
import { bounds } from '../bounds.ts'
import type { Exporter } from '../exporter.ts'
import { brokerOf, nameOf, stepMs, type Partition } from '../kafka/cluster.ts'
import type { WireFault } from '../kafka/request-faults.ts'
import { canaryTopic } from '../story.ts'
import type { Truth } from '../truth.ts'
import { isAmong, type BrokerServer, type Sent } from '../wire/broker.ts'
import { monoNow, now } from '../wire/clock.ts'
import type { Moment, Objection } from './invariant.ts'

/** Each process counts by itself. */
const ofThisProcess = ({ cluster }: Truth, sent: readonly Sent[]): readonly Sent[] =>
  sent.filter(({ process }) => process === cluster.watchedSince)

const isTest = ({ request }: Sent): boolean => request.api === 'Metadata' && requestedTopicCount(request) === 1
/** A request and its repeat are of one kind. DescribeConfigs has several lanes, which ask for different configs. */
const kindOf = ({ request: { api, body } }: Sent): string => (api === 'DescribeConfigs' ? body.toString('hex') : api)
const apisOf = (sent: readonly Sent[]): string => sent.map(({ request }) => request.api).join(', ')

/**
 * The exporter holds at most `bounds.handlers` of a broker's handlers. The manual allows one more for each of these: a
 * second fault or a request for topics beside three other kinds of request, the test of the authorizer, the list of
 * reassignments, and the canary.
 */
export function* fewHandlersAreHeld({ truth, brokers }: Moment): Iterable<Objection> {
  // A proxy's timeout only closes the connections of the requests that another fault has blocked.
  const faults =
    truth.sight.faults.filter((fault) => fault.do !== 'time-out-requests').length + truth.chronicle.injections.length
  for (const { broker, holding } of brokers) {
    const held = ofThisProcess(truth, holding).filter(({ request }) => isAmong('all-but-probes', request))
    const has = (api: string): boolean => held.some(({ request }) => request.api === api)
    const isMetadataFourth = has('Metadata') && new Set(held.map(kindOf)).size > bounds.handlers
    const extras = [
      faults > 1 || isMetadataFourth,
      held.some(isTest),
      has('ListPartitionReassignments'),
      has('Produce'),
    ]
    const limit = bounds.handlers + extras.filter(Boolean).length
    if (held.length > limit) yield ['too many handlers are held', `broker ${broker.id}: ${apisOf(held)}`]
  }
}

function rowOfOffsets({ state }: Exporter, { topic, index }: Partition): number {
  return (state.view.offsets?.value.layout.topics.find(({ name }) => name === topic)?.first ?? Number.NaN) + index
}

/** The age of the reading of a partition's offsets. */
function ageOfOffsets(exporter: Exporter, partition: Partition): number {
  const [offsets, row] = [exporter.state.view.offsets?.value, rowOfOffsets(exporter, partition)]
  return (offsets?.latest[row] ?? -1) >= 0 ? monoNow() - (offsets?.observedAt[row] ?? 0) : Infinity
}

/** Whether the partition's leader is not the broker that last reported its offsets. */
function hasNewLeader(exporter: Exporter, partition: Partition): boolean {
  return exporter.state.view.offsets?.value.answeredBy[rowOfOffsets(exporter, partition)] !== partition.leader
}

/** The values that are missing, or were last read before the repair. Disks and configs are read too rarely to ask that. */
function staleValues({ cluster, sight }: Truth, exporter: Exporter): readonly string[] {
  const { topology, groups, disks, configs, liveness } = exporter.state.view
  const sinceRepairMs = now() - sight.repairedAt
  const isNew = (readAt = -Infinity): boolean => monoNow() - readAt <= sinceRepairMs
  const { brokers, partitions } = cluster
  const commits = groups?.value.groups ?? []
  const isFresh = {
    topology: isNew(topology?.at.mono),
    offsets: partitions.every((partition) => ageOfOffsets(exporter, partition) <= sinceRepairMs),
    lag: isNew(groups?.at.mono) && commits.every(({ readAt }) => readAt === undefined || isNew(readAt)),
    disks: brokers.every(({ id }) => disks?.value.brokers.has(id)),
    configs:
      brokers.every(({ id }) => configs?.value.brokers.has(id)) &&
      partitions.every(({ topic }) => configs?.value.topics.has(topic)) &&
      configs?.value.unansweredSince === undefined,
    'unanswered requests': liveness?.value.unanswered === undefined,
    status: exporter.status().level !== 'unknown',
  }
  return Object.entries(isFresh).flatMap(([name, holds]) => (holds ? [] : name))
}

/**
 * Whether the exporter cannot have found out that its requests were lost, and not blocked: the test of the authorizer
 * was lost, or three requests while topic metadata was answered. The manual lists both under "The risk that remains".
 */
function isBeyondPromise(truth: Truth, brokers: readonly BrokerServer[]): boolean {
  return brokers.some((server) => {
    const lost = ofThisProcess(truth, server.lost).filter(({ request }) => isAmong('all-but-probes', request))
    return (
      lost.some(isTest) || (lost.length >= bounds.handlers && lost.every(({ request }) => request.api !== 'Metadata'))
    )
  })
}

/** Whether everything is repaired, and waiting would show nothing more. */
export function isSettled(truth: Truth, exporter: Exporter, brokers: readonly BrokerServer[]): boolean {
  if (truth.cluster.now <= truth.sight.repairedAt) return false
  return isBeyondPromise(truth, brokers) || staleValues(truth, exporter).length === 0
}

const closesMetadata = (fault: WireFault): boolean =>
  fault.do === 'lose-requests' &&
  fault.closesAfterMs !== undefined &&
  (fault.requests.startsWith('all') || fault.requests === 'Metadata')

export function* valuesReturnAfterRepair({ truth, outputs, brokers }: Moment): Iterable<Objection> {
  const { sight, cluster } = truth
  const limitMs = sight.faults.every(closesMetadata) ? bounds.freshAfterCloseMs : bounds.freshAfterLossMs
  // A fault that closes connections lasts until it has closed that of its last request.
  const closingMs = Math.max(0, ...sight.faults.map((fault) => ('closesAfterMs' in fault && fault.closesAfterMs) || 0))
  const dueAt = sight.repairedAt + Math.ceil(closingMs / stepMs) * stepMs + limitMs + stepMs
  if (!sight.isImpaired || cluster.now !== dueAt || isBeyondPromise(truth, brokers)) return
  const [first, ...others] = staleValues(truth, outputs.exporter)
  if (first !== undefined)
    yield [`stale ${limitMs / 1_000} s after the repair (${first})`, `${others.join(', ')}. ${outputs.status.summary}`]
}

/** Whatever Kafka's clients can read, the exporter reads. */
export function* slowBrokerIsRead({ truth: { cluster, sight }, outputs }: Moment): Iterable<Objection> {
  if (!sight.isImpaired || sight.faults.some((fault) => fault.do !== 'slow-requests')) return
  const steadyMs = cluster.now - Math.max(cluster.changedAt, cluster.watchedSince)
  if (steadyMs < sight.maxAgeMs() || cluster.brokers.some(({ hiddenSince }) => hiddenSince !== undefined)) return
  for (const partition of cluster.partitions.filter(({ write }) => write === 'ok')) {
    const ageMs = ageOfOffsets(outputs.exporter, partition)
    // A new leader is asked only after the metadata has named it, and the metadata may be as old as any reading.
    const mayBeUnasked = steadyMs < 2 * sight.maxAgeMs() && hasNewLeader(outputs.exporter, partition)
    if (ageMs > sight.maxAgeMs(partition.leader) && !mayBeUnasked)
      yield ['stale offsets beside a slow broker', `${nameOf(partition)} is ${ageMs} ms old. ${outputs.status.summary}`]
  }
}

/** For how long the exporter has been running and connected. */
const seeingMs = ({ cluster, sight, hiddenUntil }: Truth): number =>
  cluster.now - Math.max(sight.stalledUntil, cluster.watchedSince, hiddenUntil)

/** Only a broker's own slowness may delay the news that it has stopped. */
export function* deadBrokerIsShown(moment: Moment): Iterable<Objection> {
  if (!moment.truth.sight.isImpaired || seeingMs(moment.truth) < bounds.silenceMs) return
  yield* killIsShown(moment)
  yield* silentLeaderIsShown(moment)
}

function* killIsShown({ truth: { cluster, neverListed }, outputs }: Moment): Iterable<Objection> {
  const { brokers: rows, status } = outputs
  for (const { id, process, since, wasKilled } of cluster.brokers) {
    const isKnown = !neverListed.has(id) && cluster.partitions.some(({ replicas }) => replicas.includes(id))
    if (process !== 'down' || !wasKilled || !isKnown || cluster.now - since < bounds.exitMs) continue
    const row = rows.find((each) => each.id === id)
    if (row?.state === 'up' || status.level === 'ok') yield ['a dead broker is not shown', `${id}: ${status.summary}`]
    // A step that only waits comes after those that act.
    const [step, ...later] = status.nextSteps
    const isRepairLater = later.some(({ action, targets }) => action !== 'wait' && targets.includes(`${id}`))
    const isOnlySlow = (target: string): boolean => rows.some((r) => `${r.id}` === target && r.degraded === 'slow')
    if (isRepairLater && step?.kind === 'broker' && step.targets.every(isOnlySlow))
      yield ['a slow broker comes before a dead one', step.text]
  }
}

/** A slow broker is given two of its response times, and a prompt one no more than usual. */
function* silentLeaderIsShown({ truth, outputs: { status } }: Moment): Iterable<Objection> {
  const { cluster, sight, writes } = truth
  if (status.level !== 'ok' && status.level !== 'warning') return
  for (const { partition, outcome, since } of writes) {
    if (outcome !== 'leader_down' || partition.topic === canaryTopic) continue
    const { id, process, hasFreeHandler } = brokerOf(cluster, partition.leader)
    const silentMs = Math.min(cluster.now - since, seeingMs(truth))
    const limitMs = Math.max(bounds.silenceMs, bounds.silentRoundTrips * sight.responseMs(id) + bounds.exitMs)
    if ((process === 'paused' || !hasFreeHandler) && silentMs > limitMs)
      yield ['serving while a leader answers nothing', `${nameOf(partition)}: ${status.summary}`]
  }
}
