/** The faults that cost replicas without an outage: broken replication, throttles, catch-up and log directories. */
import { rolesOf } from '../../questions/brokers/degraded-roles.ts'
import type { DiskProblem } from '../../subjects/brokers/disk-problem.ts'
import { downReasonOf, isPortClosed } from '../../subjects/brokers/brokers.ts'
import { unnamedOfflineDirs } from '../../questions/brokers/log-dirs.ts'
import { health as states } from '../../subjects/partitions/health.ts'
import type { Situation } from '../../situation.ts'
import { present, presentIf, type FaultContext, type Detection, ofDisk } from './fault.ts'
import type { Severity, FaultSubject } from '../../records/faults.ts'

/** A broker whose request threads are all blocked no longer responds to probes, but is degraded rather than down. */
export function isDegradedAndRunning({ judgement }: Situation, id: number): boolean {
  return judgement.degradation?.brokers.has(id) === true && !isPortClosed(downReasonOf(judgement, id))
}

function ofFollowers(faults: readonly { readonly follower: number }[] = []): readonly Detection[] {
  return faults.length === 0 ? [] : [{ ...present, brokers: [...new Set(faults.map(({ follower }) => follower))] }]
}

export function linkBroken({ judgement }: Situation): readonly Detection[] {
  return ofFollowers(judgement.degradation?.links)
}

export function isrNotExpanding({ judgement }: Situation): readonly Detection[] {
  return ofFollowers(judgement.degradation?.notAdmitted)
}

export function replicasStuck({ judgement }: Situation): readonly Detection[] {
  return ofFollowers(judgement.degradation?.replicas.toSorted((a, b) => a.follower - b.follower))
}

export function outOfSyncBrokers({ judgement: { replication, brokers } }: Situation): readonly number[] {
  return [...(replication?.perBroker ?? [])].flatMap(([id, { replicas, inSync = replicas }]) =>
    inSync < replicas && brokers.has(id) ? [id] : [],
  )
}

/** A throttle is no fault while it only slows down the replicas that a reassignment is adding. */
export function throttled(situation: Situation, { maintenance }: FaultContext): readonly Detection[] {
  const { degradation, underReplicated = 0 } = situation.judgement
  if (degradation?.throttle === undefined || underReplicated === 0) return []
  const brokers = outOfSyncBrokers(situation)
  const isExpected = degradation.throttle.isLeftOver !== true && brokers.every((id) => maintenance.brokers.has(id))
  return isExpected ? [] : [{ ...present, brokers }]
}

/** Partitions are under-replicated while every broker runs. `unlisted` brokers have not registered yet. */
export function catchingUp(situation: Situation): readonly Detection<{ readonly unlisted: readonly number[] }>[] {
  const { underReplicated = 0, registrations, brokers } = situation.judgement
  if (underReplicated === 0 || registrations.lost.length > 0) return []
  if ([...brokers.values()].some(({ state }) => state === 'down')) return []
  const unlisted = [...situation.history.registrations.unlistedSince.keys()]
  return [{ holds: true, brokers: outOfSyncBrokers(situation), detail: { unlisted } }]
}

/** Partitions are under min ISR although no replica is missing, and no change of a config caused that. */
export function neverWritable({ judgement: { health, replication }, conditions }: Situation): readonly Detection[] {
  if (health === undefined || (replication?.underMinIsr ?? 0) === 0) return []
  if (conditions.some(({ condition, holds }) => condition === 'under_min_isr' && holds === true)) return []
  return presentIf(health.state.includes(states.underMinIsr))
}

/**
 * Detects offline log directories. It leaves out a broker that is down, because the steps that start the broker already
 * repair its directory.
 */
export function logDirOffline({ judgement: { disks, brokers } }: Situation): readonly Detection<DiskProblem>[] {
  return disks.filter(({ broker, state }) => state !== 'filling' && brokers.get(broker)?.state !== 'down').map(ofDisk)
}

/**
 * Whether the metadata shows no offline replica on this broker. Until the controller learns of a failed directory, its
 * replicas stay in the ISR, and nothing shows which they are.
 */
export function listsNoOfflineReplica({ judgement }: Situation, broker: number): boolean {
  return judgement.partitions?.offline.values.includes(broker) !== true
}

export function replicasOffline(situation: Situation): readonly Detection<DiskProblem>[] {
  return unnamedOfflineDirs(situation).map(ofDisk)
}

/**
 * Whether the broker is registered and not fenced. Metadata omits a broker that lacks the exporter's listener
 * (`isHidden`), so such a broker counts as registered too.
 */
export function isRegisteredBroker({ judgement }: Situation, { broker }: FaultSubject): boolean {
  const details = judgement.brokers.get(Number(broker))
  return details !== undefined && (details.isListed === true || details.isHidden) && !details.isFenced
}

/** A degraded broker is an outage if writes fail on the partitions that it leads. */
export function severityOfDegraded(situation: Situation, ids: readonly number[]): Severity {
  const severities = ids.map((id) => severityOnBroker(situation, id))
  return (['critical', 'unknown'] as const).find((severity) => severities.includes(severity)) ?? 'warning'
}

function severityOnBroker(situation: Situation, id: number): Severity {
  const degraded = situation.judgement.brokers.get(id)?.degraded
  const roles = degraded && rolesOf(situation, id, degraded)
  if (roles === undefined || roles.leads === 0 || roles.leaderWrites === 'succeed') return 'warning'
  return roles.leaderWrites === 'fail' ? 'critical' : 'unknown'
}
