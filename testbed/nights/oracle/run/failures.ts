/**
 * The failures that the exporter must notice: acks=all writes that have failed for 10 s at a leader that still appends,
 * or for 5 s at a leader through which the canary writes.
 */
import type { Run } from '../../../judges/run.ts'
import { eventsOf, hasFrozenDisk, latest, stateOf, viewOf, wasStarved } from '../history.ts'
import { brokerProcess, partitionsOf } from '../plan.ts'
import type { Attempt, NightRecord } from '../record.ts'

const APPENDING_LIMIT_MS = 10_000
const CANARY_LIMIT_MS = 5_000
/** The client sends its next write 2.25 s after one that times out, and the files are read every 0.6 s. */
const APPEND_EVERY_MS = 3_500

/** A time in which every write to a partition failed, and nothing about its leader changed. */
interface Outage {
  readonly partition: string
  readonly leader: number
  readonly hasCanary: boolean
  /** At least one, in the order of time. */
  readonly failures: readonly Attempt[]
  /** The write before the first failure went to the same leader, and succeeded. */
  readonly beganAtThisLeader: boolean
}

export function failuresOf(record: NightRecord): Run['failures'] {
  return partitionsOf(record.plan.setup)
    .flatMap(({ name }) => outagesOf(record, name))
    .map((outage) => failureOf(record, outage))
}

function outagesOf(record: NightRecord, partition: string): Outage[] {
  const outages: Outage[] = []
  let previous: { readonly key: string; readonly failures: Attempt[] | undefined } | undefined
  for (const write of record.attempts.filter(({ stream, isBurst }) => stream === partition && isBurst !== true)) {
    const leadership = leadershipAt(record, partition, write.sentAt)
    const key = JSON.stringify(leadership)
    const isSameLeader = previous?.key === key
    let failures = isSameLeader ? previous?.failures : undefined
    if (write.error === undefined || leadership === undefined) failures = undefined
    else if (failures !== undefined) failures.push(write)
    else {
      failures = [write]
      const { leader, hasCanary } = leadership
      outages.push({ partition, leader, hasCanary, failures, beganAtThisLeader: isSameLeader })
    }
    previous = { key, failures }
  }
  return outages
}

/** Undefined if no running broker leads the partition. */
function leadershipAt(record: NightRecord, partition: string, at: number) {
  const leader = viewOf(record, partition, at)?.leader ?? -1
  const state = stateOf(record, brokerProcess(leader), at)
  if (leader < 0 || (state !== 'up' && state !== 'paused')) return undefined
  const canary = Object.values(latest(record, 'view', at)?.canary ?? {})
  return { leader, state, hasCanary: canary.some((view) => view.leader === leader) }
}

function failureOf(record: NightRecord, outage: Outage): Run['failures'][number] {
  const { partition, leader, hasCanary, failures } = outage
  const from = failures[0]?.sentAt ?? 0
  // Writes are known to fail only until the last failed one was sent: the leader may have recovered right after that.
  const until = failures.at(-1)?.sentAt ?? 0
  const appends = eventsOf(record, 'appended', from, until)
    .filter(({ partitions }) => partitions.includes(partition))
    .map(({ at }) => at)
  const appendsInVain = appends.map((at) => ({
    from: Math.max(at, (appends[0] ?? at) + APPENDING_LIMIT_MS),
    until: Math.min(until, at + APPEND_EVERY_MS),
  }))
  const periods = [...(hasCanary ? [{ from: from + CANARY_LIMIT_MS, until }] : []), ...appendsInVain]
  return {
    from,
    until,
    kind: failures[0]?.error ?? '',
    text: `writes to ${partition} failed at broker ${leader} for ${seconds(until - from)}${hasCanary ? ', with the canary' : ''}`,
    noticeable: periods.filter((period) => period.from <= period.until),
    doubtAt(at) {
      if (wasStarved(record, at - APPENDING_LIMIT_MS, at)) return 'the machine was starved'
      return appends.length > 0 || isLeadersFault(record, outage)
        ? undefined
        : 'the client may not have found the new leader'
    },
  }
}

/** After a failover a client with stale metadata can go on failing at the old leader, although Kafka has recovered. */
function isLeadersFault(record: NightRecord, { leader, failures, beganAtThisLeader }: Outage): boolean {
  return (
    beganAtThisLeader ||
    failures.some(
      ({ error = '', sentAt }) =>
        error.startsWith('NotEnoughReplicas') ||
        hasFrozenDisk(record, leader, sentAt) ||
        stateOf(record, brokerProcess(leader), sentAt) === 'paused',
    )
  )
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
