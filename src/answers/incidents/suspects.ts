/** Puts all that may have caused an incident into one form: lost servers, degraded brokers and the other faults. */
import { brokers, list } from '../../model/text/text.ts'
import { isFailedStart } from '../../engine/subjects/brokers/exit-causes.ts'
import { serverKey, wasStillNeeded } from '../../engine/tracking/failovers/server-loss.ts'
import { causeKinds, isOfCertificate, type CauseKind } from './cause-kinds.ts'
import type { Traits } from './cause-traits.ts'
import { isOwnFailure } from './confirmation.ts'
import { isConfirmed, isPlanned, isSucceededBy } from './episodes.ts'
import { exitCauseText } from './exit-cause-text.ts'
import { degradedLabels, lossVerbOf, lossVerbs, serverName, type NamedServer } from './loss-text.ts'
import { inBrackets, originKinds } from './origins.ts'
import { briefMs, type DegradedPeriod, type FaultPeriod, type Loss, type RecordFacts } from './record.ts'

export interface Suspect {
  readonly kind: CauseKind
  readonly servers: readonly NamedServer[]
  readonly from: number
  /** When the server answered again or the fault was gone. Infinity while it lasts. */
  readonly until: number
  /** The facts that the clause states, apart from the servers. Suspects with equal ones can share a clause. */
  readonly manner: readonly (string | number | boolean | undefined)[]
  /** The clause for these servers. */
  readonly textFor: (servers: readonly NamedServer[]) => string
  /** Exactly one of these three is set. */
  readonly loss?: Loss
  readonly degraded?: DegradedPeriod
  readonly fault?: FaultPeriod
}

/** The earliest first. */
export function suspectsOf(record: RecordFacts): readonly Suspect[] {
  return [
    ...record.losses.map((loss) => ofLoss(loss, record)),
    ...record.degraded.map((period) => ofDegraded(period, record)),
    ...(record.faults ?? []).map(ofFault),
  ].sort((a, b) => a.from - b.from)
}

export function distinct(servers: readonly NamedServer[]): readonly NamedServer[] {
  return [...new Map(servers.map((server) => [serverKey(server), server])).values()]
}

/** `brokers 1 and 2`, or `broker 1 and ZooKeeper zk1:2181`. */
export function serversByKindText(servers: readonly NamedServer[]): string {
  const all = distinct(servers)
  const ids = all.flatMap(({ kind, id }) => (kind === 'broker' ? [Number(id)] : [])).sort((a, b) => a - b)
  const others = (['zookeeper', 'controller'] as const).flatMap((kind) => {
    const same = all.filter((server) => server.kind === kind)
    const names = list(same.map(({ id, nodeId = id }) => nodeId).sort())
    return same.length > 1
      ? [`${kind === 'zookeeper' ? 'ZooKeeper servers' : 'controllers'} ${names}`]
      : same.map(serverName)
  })
  return list([...(ids.length > 0 ? [brokers(ids)] : []), ...others])
}

const were = (servers: readonly NamedServer[]) => (distinct(servers).length > 1 ? 'were' : 'was')

/** `broker 1 was`, `brokers 1 and 2 were`. */
export const serversWere = (servers: readonly NamedServer[]): string => `${serversByKindText(servers)} ${were(servers)}`

/** The servers of a quorum become unreachable a little before or after the brokers, as their probes time out. */
const probeTimeoutMs = 10_000

export function isUnconfirmed(loss: Loss, { unconfirmed, losses }: RecordFacts): boolean {
  if (loss.givenUpAt !== undefined) return false
  if (loss.kind === 'broker')
    return unconfirmed.some(
      ({ from, until }) => loss.lostAt < until && (loss.backAt ?? until) > from && !isOwnFailure(loss, from, losses),
    )
  return !loss.hasEnded && unconfirmed.some(({ from }) => Math.abs(loss.lostAt - from) <= probeTimeoutMs)
}

/** A process cannot exit while its disk hangs, so a kill looks like a hang. */
export function mayHaveBeenKilled({ kind, id, cause, lostAt }: Loss, { degraded }: RecordFacts): boolean {
  const wasDegraded = degraded.some(
    ({ from, until = Infinity, ...period }) => period.id === id && from <= lostAt && until >= lostAt,
  )
  return kind === 'broker' && cause === 'hung' && wasDegraded
}

/** A working controller would have dropped a dead broker, so a proxy or a firewall refused the probes. */
function hasKeptSession(loss: Loss, { faults, gaps, demotions = [] }: RecordFacts): boolean {
  const { cause, lostAt, givenUpAt, backAt = lostAt, overAt = Infinity } = loss
  if (cause !== 'crash' || givenUpAt !== undefined || backAt - lostAt < briefMs || faults === undefined) return false
  // Even a restart within the session timeout costs a broker its leaderships.
  if (demotions.some((at) => at >= lostAt && at <= overAt)) return false
  const blind = [...gaps, ...faults.filter(({ kind }) => kind === 'quorum_lost' || kind === 'controller_down')]
  return !blind.some(({ from, until = Infinity }) => from < backAt && until > lostAt)
}

/** A broker that Kafka still treats as alive, and whose port is not closed, may only be out of reach. */
const isFoundDown = (loss: Loss): boolean => loss.isFoundLost && (isConfirmed(loss) || loss.neededAt === undefined)

const isOnlySilent = (loss: Loss, record: RecordFacts): boolean =>
  (!isConfirmed(loss) && !isFoundDown(loss)) || mayHaveBeenKilled(loss, record)

/** The broker was out of reach while it still served, so its loss is older than its shutdown. */
const wasSilentBeforeStop = (loss: Loss): boolean =>
  loss.cause === 'clean_stop' && !loss.hasEnded && loss.isInTurn !== true && wasStillNeeded(loss)

export function howLost(
  loss: Loss,
  record: RecordFacts,
): { readonly cause: Loss['cause'] | 'unconfirmed'; readonly verb: string } {
  if (wasSilentBeforeStop(loss))
    return { cause: 'clean_stop', verb: `stopped responding and later ${lossVerbs.clean_stop}` }
  if (isPlanned(loss)) return { cause: 'clean_stop', verb: lossVerbs.clean_stop }
  if (isUnconfirmed(loss, record) || hasKeptSession(loss, record))
    return { cause: 'unconfirmed', verb: 'did not respond to the exporter' }
  return { cause: loss.cause, verb: isOnlySilent(loss, record) ? 'stopped responding' : lossVerbOf(loss) }
}

function ofLoss(loss: Loss, record: RecordFacts): Suspect {
  const { reason, lostAt, backAt, overAt } = loss
  const { cause, verb } = howLost(loss, record)
  const isFound = isFoundDown(loss) && (cause === 'unknown' || cause === 'crash')
  const textFor: Suspect['textFor'] = (servers) => {
    const how = isFound ? `${serversWere(servers)} found down` : `${serversByKindText(servers)} ${verb}`
    if (reason === undefined) return loss.isInTurn === true ? `${serversWere(servers)} stopped for maintenance` : how
    const later = isFound || loss.hasNeverServed === true ? '' : ' later'
    const what = isFailedStart(reason, loss)
      ? `${how} and${later} could not start`
      : `${serversByKindText(servers)} exited`
    return `${what} (${exitCauseText[reason](loss.startError)})`
  }
  const kind = reason === 'disk_failed' || reason === 'disk_full' ? reason : cause === 'unknown' ? 'down' : cause
  const manner = mannerOf(loss, isFound ? 'found_down' : cause, record)
  return { kind, servers: [loss], from: lostAt, until: backAt ?? overAt ?? Infinity, manner, textFor, loss }
}

function mannerOf(
  loss: Loss,
  cause: Loss['cause'] | 'unconfirmed' | 'found_down',
  record: RecordFacts,
): Suspect['manner'] {
  const { reason, isInTurn, isUnregistered, startError } = loss
  const isSilent = (cause === 'unknown' || cause === 'hung') && isOnlySilent(loss, record)
  const how = [cause, isSilent || wasSilentBeforeStop(loss), cause === 'unreachable' && isUnregistered === true]
  if (reason === undefined) return isInTurn === true ? ['in_turn'] : how
  return [reason, startError, ...(isFailedStart(reason, loss) ? how : [])]
}

function ofDegraded(degraded: DegradedPeriod, record: RecordFacts): Suspect {
  const { id, reason, from } = degraded
  const { until = Infinity } = record.degraded.find((next) => isSucceededBy(degraded, next)) ?? degraded
  const textFor: Suspect['textFor'] = (servers) => `${serversWere(servers)} ${degradedLabels[reason]}`
  return { kind: reason, servers: [{ kind: 'broker', id }], from, until, manner: [reason], textFor, degraded }
}

function ofFault(fault: FaultPeriod): Suspect {
  const { kind, subject, from, until = Infinity } = fault
  const { began, about } = originKinds[kind]
  const textFor: Suspect['textFor'] = (servers) => began(serversByKindText(servers), fault, were(servers))
  const suspect = { from, until, manner: [kind], textFor, fault }
  if (kind === 'voter_missing') return { ...suspect, kind: 'down', servers: [{ kind: 'controller', id: subject }] }
  if (isOfCertificate(fault)) {
    const [server, id] = subject.split(' ') as [NamedServer['kind'], string]
    const isBootstrap = server === 'broker' && id.includes(':')
    return isBootstrap
      ? {
          ...suspect,
          kind,
          servers: [],
          manner: [kind, id],
          textFor: () => began(`bootstrap server ${id}`, fault, 'was'),
        }
      : { ...suspect, kind, servers: [{ kind: server, id }] }
  }
  const ids = kind === 'quorum_lost' ? [] : fault.brokers
  // A link has a direction, and a disk's path is left to the chronology.
  const manner = kind === 'link_broken' ? [kind, ...ids] : about === 'disk' ? [kind] : [kind, subject]
  return { ...suspect, kind, servers: ids.map((id) => ({ kind: 'broker', id: String(id) })), manner }
}

export const traitsOf = ({ kind, fault }: Suspect): Traits => causeKinds[fault?.kind ?? kind]

export const isOfDisk = (suspect: Suspect): boolean => suspect.fault !== undefined && traitsOf(suspect).about === 'disk'

/** The clause for the chronology, which has room for a directory's path. */
export function eventTextOf(suspect: Suspect): string {
  const { servers, fault, textFor } = suspect
  if (!isOfDisk(suspect)) return textFor(servers)
  return `${serversByKindText(servers)} reported that a log directory is offline${inBrackets(fault?.subject ?? '')}`
}
