/** Reads from a night's record which faults and stops were injected, and by when the exporter had to see each. */
import type { Injection } from '../../judges/reports/truth.ts'
import { eventsOf, holdsThroughout, latest, MAJORITY, streamsOf, votersUp } from './history.ts'
import { absencesOf, failureRuns, proxyOutagesOf } from './outages.ts'
import { overlaps, widened } from '../../judges/periods.ts'
import { brokersAffectedBy, isBroker, nodeOf, TURN_SECONDS, votersOf, type Process } from './plan.ts'
import type { EventOf, NightRecord } from './record.ts'

/**
 * How soon the exporter must show each kind of fault: the bounds of docs/reference/bench.md, "Failover and detection
 * times", plus the 2 s within which the product treats faults as simultaneous.
 */
const SHOWN_MS = { exit: 4_000, silence: 7_000, stall: 12_000 }

export function injectionsOf(record: NightRecord): Injection[] {
  const latent = { shownBy: Infinity, hasTurn: false }
  const proxied = [`broker ${record.plan.setup.proxied ?? 0}`]
  const all = [
    ...eventsOf(record, 'act').flatMap((act) => ofAct(record, act)),
    ...eventsOf(record, 'impairment').flatMap((change) => (change.isActive ? [ofImpairment(record, change)] : [])),
    ...proxyOutagesOf(record).map((period): Injection => ({ ...period, ...latent, type: 'hidden', servers: proxied })),
  ]
  return all.map((each) => afterAbsence(record, each)).sort((a, b) => a.from - b.from)
}

/**
 * Postpones `shownBy` of a fault that overlaps exporter downtime, because a restarted exporter cannot order what
 * happened while it was down.
 */
function afterAbsence(record: NightRecord, injection: Injection): Injection {
  const { from, shownBy } = injection
  const absence = absencesOf(record).find((away) => overlaps(widened(away, SHOWN_MS.exit), { from, until: shownBy }))
  return absence === undefined ? injection : { ...injection, shownBy: Math.max(from, absence.until) + shownBy - from }
}

function ofAct(record: NightRecord, { verb, process, cause, at }: EventOf<'act'>): Injection[] {
  const { setup } = record.plan
  const isVoter = votersOf(setup).includes(process)
  const servers = [...(isBroker(process) ? ['broker'] : []), ...(isVoter ? ['voter'] : [])].map(
    (role) => `${role} ${nodeOf(process)}`,
  )
  const nextAt = (...verbs: string[]): number =>
    eventsOf(record, 'act', at).find((act) => act.process === process && verbs.includes(act.verb))?.at ?? Infinity
  const matters = isBroker(process) ? isVoter || hasReplicas(record, process, at) : setup.watchesQuorum
  // A process may answer the exporter at any time after its start.
  const shown = (by: number): number => (matters && by < nextAt('start', 'resume') ? by : Infinity)
  const common = { servers, from: at, until: nextAt('up', 'resume'), hasTurn: false }
  if (verb === 'pause') return [{ ...common, type: 'pause', shownBy: shown(at + SHOWN_MS.silence) }]
  if (verb === 'kill' || verb === 'died') return [{ ...common, type: 'kill', shownBy: shown(at + SHOWN_MS.exit) }]
  // A quorum misses a voter that has yet to be added.
  if (verb === 'absent' && isVoter) return [{ ...common, type: 'stop', shownBy: Infinity }]
  if (verb !== 'stop') return []
  const exitedAt = nextAt('exited', 'kill')
  const hadQuorum = holdsThroughout(record, at, exitedAt, (time) => votersUp(record, time).length >= MAJORITY)
  const hasTurn = cause === 'allowed' && nextAt('up', 'absent') - at < TURN_SECONDS * 1_000
  return [{ ...common, type: hadQuorum ? 'stop' : 'unclean stop', shownBy: shown(exitedAt + SHOWN_MS.exit), hasTurn }]
}

function hasReplicas(record: NightRecord, broker: Process, at: number): boolean {
  return Object.values(latest(record, 'view', at)?.partitions ?? {}).some(({ replicas }) =>
    replicas.includes(nodeOf(broker)),
  )
}

function ofImpairment(record: NightRecord, { impairment, at }: EventOf<'impairment'>): Injection {
  const type = impairment.type === 'frozen disk' ? 'hung disk' : impairment.type === 'slow' ? 'slow' : 'network'
  const shownBy = at + SHOWN_MS.stall
  const stalls = streamsOf(record)
    .flatMap((stream) => failureRuns(record, stream))
    .some(({ from, lastSentAt }) => from < at + SHOWN_MS.exit && lastSentAt > shownBy)
  return {
    type,
    servers: brokersAffectedBy(impairment).map((id) => `broker ${id}`),
    from: at,
    until: eventsOf(record, 'impairment', at).find(({ isActive }) => !isActive)?.at ?? Infinity,
    shownBy: stalls && type !== 'slow' ? shownBy : Infinity,
    hasTurn: false,
  }
}
