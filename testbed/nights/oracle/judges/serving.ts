/**
 * Checks that the exporter never says "serving" once acks=all writes have failed for 10 s at a leader that still
 * appends, or for 5 s at a leader through which the canary writes.
 */
import { eventsOf, hasFrozenDisk, latest, stateOf, viewOf, wasStarved } from '../history.ts'
import { brokerProcess, partitionsOf } from '../plan.ts'
import type { Attempt, NightRecord } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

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

export function judgeServing(record: NightRecord): Finding[] {
  return partitionsOf(record.plan.setup)
    .flatMap(({ name }) => outagesOf(record, name))
    .flatMap((outage) => judgeOutage(record, outage))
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

function judgeOutage(record: NightRecord, outage: Outage): Finding[] {
  const { partition, leader, hasCanary, failures } = outage
  const from = failures[0]?.sentAt ?? 0
  // Writes are known to fail only until the last failed one was sent: the leader may have recovered right after that.
  const until = failures.at(-1)?.sentAt ?? 0
  const appends = eventsOf(record, 'appended', from, until)
    .filter(({ partitions }) => partitions.includes(partition))
    .map(({ at }) => at)
  const isDue = (at: number): boolean => (hasCanary && at - from >= CANARY_LIMIT_MS) || hasAppendedInVain(appends, at)
  const dueAt = failures.find(({ sentAt }) => isDue(sentAt))?.sentAt
  const claims = eventsOf(record, 'serving', from, until)
  const wrong = claims.find(({ askedAt }) => isDue(askedAt))
  const subject = `writes to ${partition} failed at broker ${leader} for ${seconds(until - from)}${hasCanary ? ', with the canary' : ''}`
  if (wrong === undefined) {
    if (dueAt === undefined) return []
    const { held, undecided } = about('serving', dueAt)
    if (latest(record, 'status', until)?.saysServing !== false) return [undecided(`${subject}; no status was read`)]
    const lastAt = claims.at(-1)?.askedAt ?? from
    return [held(`${subject}; "serving" ended after ${seconds(Math.max(0, lastAt - from))}`)]
  }
  const { violated, undecided } = about('serving', wrong.at)
  const text = `${subject}; "serving" was said after ${seconds(wrong.askedAt - from)}`
  if (wasStarved(record, wrong.at - APPENDING_LIMIT_MS, wrong.at))
    return [undecided(`${text}; the machine was starved`)]
  if (appends.length === 0 && !isLeadersFault(record, outage))
    return [undecided(`${text}; the client may not have found the new leader`)]
  return [violated(text)]
}

function hasAppendedInVain(appends: readonly number[], at: number): boolean {
  const [first, last] = [appends[0], appends.findLast((appendedAt) => appendedAt <= at)]
  return first !== undefined && last !== undefined && at - first >= APPENDING_LIMIT_MS && at - last <= APPEND_EVERY_MS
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
