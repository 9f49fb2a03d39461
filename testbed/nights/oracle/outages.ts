/** Derives from a night's record when the cluster was disturbed, when each topic took no writes, and when the exporter was away. */
import { eventsOf, impairmentAt, isMissing, latest } from './history.ts'
import { union, type Period } from '../../judges/periods.ts'
import { brokersOf, partitionsOf, processesOf, type Process } from './plan.ts'
import type { Attempt, NightRecord } from './record.ts'

/** The periods in which at least one partition of a topic took no writes with acks=all. */
export interface TopicOutages {
  readonly topic: string
  /** As the producer saw it: from sending the first write that failed until the next acknowledgement. */
  readonly seen: readonly Period[]
  /** Only until the last failed write was sent. Kafka may have recovered while the producer waited for its timeout. */
  readonly certain: readonly Period[]
}

export function topicOutagesOf(record: NightRecord): TopicOutages[] {
  const { setup } = record.plan
  return setup.topics.map(({ name }) => {
    const runs = partitionsOf(setup)
      .filter(({ topic }) => topic.name === name)
      .flatMap((partition) => failureRuns(record, partition.name))
    return {
      topic: name,
      seen: union(runs),
      certain: union(runs.map(({ from, lastSentAt }) => ({ from, until: lastSentAt }))),
    }
  })
}

/** A run of failed requests: from sending the first one until the next acknowledgement. */
export interface FailureRun extends Period {
  readonly lastSentAt: number
}

export function failureRuns({ attempts }: NightRecord, stream: string): FailureRun[] {
  const runs = []
  let failed: Attempt[] = []
  const own = attempts.filter((attempt) => attempt.stream === stream && attempt.isBurst !== true)
  for (const attempt of own) {
    if (attempt.error !== undefined) failed.push(attempt)
    if (attempt.error !== undefined && attempt !== own.at(-1)) continue
    const [first, last] = [failed[0], failed.at(-1)]
    if (first !== undefined && last !== undefined)
      runs.push({ from: first.sentAt, until: attempt.doneAt, lastSentAt: last.sentAt })
    failed = []
  }
  return runs
}

/** From the first episode to the last event. */
export function playedPeriodOf(record: NightRecord): Period {
  const until = record.events.at(-1)?.at ?? 0
  return { from: eventsOf(record, 'episode')[0]?.at ?? until, until }
}

/**
 * The periods in which a server was not up, a replica was out of sync, or writes failed. With `watched`, voters count
 * only if the exporter was told about them.
 */
export function disturbancesOf(record: NightRecord, servers: 'all' | 'watched'): Period[] {
  const { setup } = record.plan
  const processes = servers === 'all' || setup.watchesQuorum ? processesOf(setup) : brokersOf(setup)
  const played = playedPeriodOf(record)
  const broken = periodsWhen(record, (at) => isBroken(record, processes, at))
  const failing = topicOutagesOf(record).flatMap(({ seen }) => seen.filter(({ until }) => until > played.from))
  return union([...broken, ...failing])
}

/** The periods in which a condition on the servers, the metadata or the impairments held. */
export function periodsWhen(record: NightRecord, holds: (at: number) => boolean): Period[] {
  const played = playedPeriodOf(record)
  const changes = record.events.filter(
    ({ kind, at }) => ['episode', 'act', 'view', 'leaders', 'impairment'].includes(kind) && at >= played.from,
  )
  return union(
    changes.flatMap(({ at }, index) =>
      holds(at) ? [{ from: at, until: changes[index + 1]?.at ?? played.until }] : [],
    ),
  )
}

function isBroken(record: NightRecord, processes: readonly Process[], at: number): boolean {
  const view = latest(record, 'view', at)
  return (
    impairmentAt(record, at) !== undefined ||
    processes.some((process) => isMissing(record, process, at)) ||
    Object.values({ ...view?.partitions, ...view?.canary }).some(
      ({ leader, isr, replicas }) => leader < 0 || isr.length < replicas.length,
    )
  )
}

/** From each stop or kill of the exporter until it responded again. */
export function absencesOf(record: NightRecord): Period[] {
  const changes = eventsOf(record, 'exporter')
  const endOf = (at: number): number =>
    changes.find((change) => change.verb === 'up' && change.at > at)?.at ?? playedPeriodOf(record).until
  return changes
    .filter(({ verb }) => verb === 'stop' || verb === 'kill')
    .map(({ at }) => ({ from: at, until: endOf(at) }))
}

/** The periods in which the exporter could not reach a working broker. */
export function proxyOutagesOf(record: NightRecord): Period[] {
  const changes = eventsOf(record, 'proxy')
  return changes.flatMap(({ isUp, at }, index) =>
    isUp ? [] : [{ from: at, until: changes[index + 1]?.at ?? playedPeriodOf(record).until }],
  )
}
