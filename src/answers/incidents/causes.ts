/**
 * Finds the causes of an incident. A suspect is a cause unless another one explains it: as its consequence, or as the
 * stop that repairs it.
 */
import { isSameInput, memoize } from '../../model/helpers/memoize.ts'
import { sources } from '../../model/sources.ts'
import { isSameServer } from '../../model/records/turns.ts'
import { minOutageMs, serverKey } from '../../engine/tracking/failovers/server-loss.ts'
import { isOfCertificate, type Cause } from './cause-kinds.ts'
import { evidenceRanks } from './cause-traits.ts'
import { isConfirmed, isPlanned, isSucceededBy } from './episodes.ts'
import { briefMs, lengthOf, type Loss, type Period, type RecordFacts } from './record.ts'
import { simultaneousWithinMs } from './story.ts'
import { distinct, isOfDisk, suspectsOf, traitsOf, type Suspect } from './suspects.ts'

export interface Diagnosis {
  readonly suspects: readonly Suspect[]
  /** The suspects that nothing explains, the earliest first. */
  readonly roots: readonly Suspect[]
  /** When clients began to suffer, if that was well before all of `roots`. */
  readonly unexplainedFrom: number | undefined
}

/** A broker hands over its partitions for up to this long before its port closes. */
const shutdownMs = 30_000
/** Disks and configs are polled rarely, so their faults show up to this long after their effects. */
const slowPollMs = sources.disks.pace.calmMs + sources.disks.pace.deadlineMs
/** A symptom sets the fast pace, so a failed disk that causes it shows within this time. */
const fastPollMs = sources.disks.pace.alertMs + simultaneousWithinMs

export const diagnose = memoize(diagnosisOf)

function diagnosisOf(record: RecordFacts): Diagnosis {
  const suspects = suspectsOf(record)
  const dated = suspects
    .map((suspect) =>
      suspect.degraded === undefined ? backdated(suspect, suspects, record) : postdated(suspect, suspects),
    )
    .sort((a, b) => a.from - b.from)
  const unexplained = preferring(
    preferring(dated, (b) => !dated.some((a) => a !== b && explains(a, b, record))),
    (suspect) => !isBystander(suspect, suspects, record),
  )
  const periods = record.impact.periods ?? []
  const roots = withoutFinishedWork(
    unexplained.filter((root) => !isRepairAttempt(root, dated, periods)),
    periods,
  )
  const [first] = roots
  const early = periods.find(({ from, until }) => Math.min(until, first?.from ?? until) - from >= briefMs)
  // Only the time of a loss is exact. Any other fault may be older than its first sign.
  const isLate = first === undefined || first.loss !== undefined || first.from - record.from > slowPollMs
  return { suspects, roots, unexplainedFrom: isLate ? early?.from : undefined }
}

function preferring<T>(items: readonly T[], test: (item: T) => boolean): readonly T[] {
  const preferred = items.filter(test)
  return preferred.length > 0 ? preferred : items
}

const isStop = ({ loss }: Suspect): boolean => loss !== undefined && isPlanned(loss)

/** The others are symptoms: the exporter infers them from how the cluster behaves. */
const isObserved = (suspect: Suspect): boolean => traitsOf(suspect).evidence === 'observed'

const shareServer = (a: Suspect, b: Suspect): boolean =>
  a.servers.some((server) => b.servers.some((other) => isSameServer(server, other)))

const haveSameServers = (a: Suspect, b: Suspect): boolean =>
  isSameInput(new Set(a.servers.map(serverKey)), new Set(b.servers.map(serverKey)))

/** Whether a suspect did no harm that anything shows. */
function isBystander(suspect: Suspect, all: readonly Suspect[], record: RecordFacts): boolean {
  const { kind, loss, fault } = suspect
  if (loss !== undefined) {
    const isLostProbe = !isConfirmed(loss) && lengthOf(suspect) < minOutageMs
    const isHarmlessRemoval = loss.isRemoved === true && isStop(suspect) && (loss.leaderless ?? 0) === 0
    return kind === 'unconfirmed' || isLostProbe || loss.isSpare === true || isHarmlessRemoval
  }
  if (fault?.isOlder !== true || !record.isStartSeen) return false
  // The cluster was seen healthy in spite of this fault, until a server was lost for another reason.
  const losses = all.filter((other) => other.loss !== undefined)
  return (
    losses.some(({ from }) => from - record.from < briefMs) &&
    !losses.some((other) => explainsLoss(suspect, other, record))
  )
}

/**
 * Two broken followers make their healthy leader look degraded. So if one link had failed alone for a while, that link
 * came first, and the leader is a suspect only from the time when it was named instead.
 */
function postdated(suspect: Suspect, all: readonly Suspect[]): Suspect {
  if (suspect.kind !== 'not_fetched_from' && suspect.kind !== 'isolated') return suspect
  const link = all.find(
    (other) =>
      other.kind === 'link_broken' &&
      other.servers[1]?.id === suspect.degraded?.id &&
      lengthOf(other) >= briefMs &&
      other.from < suspect.from + simultaneousWithinMs &&
      other.until > suspect.from &&
      other.until < suspect.until,
  )
  return link === undefined ? suspect : { ...suspect, from: link.until }
}

/** A fault that is polled rarely began with the symptoms before it, unless something else accounts for those. */
function backdated(suspect: Suspect, all: readonly Suspect[], record: RecordFacts): Suspect {
  if (suspect.loss !== undefined || !isObserved(suspect) || isOfCertificate(suspect)) return suspect
  // The replicas on a failed disk leave their ISRs before the next poll of the disks.
  const recent = (isOfDisk(suspect) ? (record.demotions ?? []) : []).filter((at) => suspect.from - at <= fastPollMs)
  const demotions = recent.filter(
    (at) => !all.some(({ loss }) => Math.abs((loss?.givenUpAt ?? Infinity) - at) < minOutageMs),
  )
  const [demotedAt = -Infinity] = demotions
  // Even if each demotion may belong to a loss, the disk did not go offline before the first.
  const offlineFrom = demotions[0] ?? recent[0] ?? -Infinity
  const isEarlier = (other: Suspect): boolean =>
    other.from < suspect.from - fastPollMs ||
    (traitsOf(other).about === 'replication' && other.from < offlineFrom - minOutageMs)
  // A disk may hang before Kafka takes it offline. Replication also fails for other reasons.
  const isOwn = (other: Suspect): boolean =>
    !isObserved(other) && shareServer(suspect, other) && !(isEarlier(other) && traitsOf(other).about === 'replication')
  // This fault stops no replication between other brokers, and they wait for it only briefly.
  const isOfOthers = (other: Suspect): boolean =>
    traitsOf(other).about === 'replication' ||
    (other.degraded !== undefined && other.from < suspect.from - briefMs && other.until > suspect.from + briefMs)
  const isStartTaken = all.some((other) => {
    // A fault from before this other one would have shown sooner.
    if (
      other !== suspect &&
      isObserved(other) &&
      (isEarlier(other) || other.from < Math.min(demotedAt, suspect.from) - simultaneousWithinMs)
    )
      return true
    const isAtStart = other.from - record.from < (isStop(other) ? briefMs : minOutageMs)
    const isSeparate = other.until < suspect.from - briefMs || isEarlier(other) || isOfOthers(other)
    return other !== suspect && !isOwn(other) && isAtStart && (isObserved(other) || isSeparate)
  })
  // Writes through every leader wait for a lost follower, so a symptom that began with such a loss is no sign.
  const beganWithLoss = ({ from }: Suspect): boolean =>
    all.some(
      (other) => other.loss !== undefined && !shareServer(suspect, other) && Math.abs(other.from - from) < minOutageMs,
    )
  const symptoms = all.filter((other) => isOwn(other) && !beganWithLoss(other))
  // Kafka also shrinks an ISR when a follower has been stuck for a while.
  const isOfStuckFollower = (at: number): boolean =>
    all.some(
      (other) =>
        traitsOf(other).about === 'replication' &&
        other.from < at - minOutageMs &&
        other.until > at - simultaneousWithinMs,
    )
  const unexplained = demotions.filter((at) => !isOfStuckFollower(at))
  const signs = [...unexplained, ...symptoms.map(({ from }) => from), ...(isStartTaken ? [] : [record.from])]
  // What a broker showed until it had restarted belongs to that restart.
  const restart = all.findLast(
    (other) => other.loss !== undefined && shareServer(suspect, other) && other.from < suspect.from,
  )
  const earliest = Math.max(suspect.from - slowPollMs, (restart?.until ?? -Infinity) + simultaneousWithinMs)
  return { ...suspect, from: Math.min(suspect.from, ...signs.filter((at) => at >= earliest)) }
}

/** A broker that works out of the exporter's reach counts as lost again when any fault stalls its partitions. */
function wasOutOfReach({ kind, loss }: Suspect, { losses }: RecordFacts): boolean {
  if (kind === 'unconfirmed') return true
  if (loss?.isFoundLost !== true) return false
  return losses.some((other) => isSameServer(other, loss) && other.lostAt < loss.lostAt && !isConfirmed(other))
}

function explains(a: Suspect, b: Suspect, record: RecordFacts): boolean {
  if (b.loss !== undefined) return explainsLoss(a, b, record)
  if (isObserved(b) || (a.loss !== undefined && explainsLoss(b, a, record))) return false
  // A server that may only be out of the exporter's reach explains nothing that began while it still responded.
  if (a.loss !== undefined && !isConfirmed(a.loss) && !a.loss.isFoundLost && b.from < a.from - simultaneousWithinMs)
    return false
  if (wasOutOfReach(a, record) && traitsOf(b).about === 'replication') return false
  // A symptom that ended in the loss of its own broker did not come from a later stop.
  const isLostBetween = (loss: Loss): boolean =>
    loss.lostAt > b.from && loss.lostAt < a.from && b.servers.some((server) => isSameServer(server, loss))
  if (isStop(a) && record.losses.some(isLostBetween)) return false
  if (a.loss !== undefined && traitsOf(b).about === 'replication' && precedesLoss(b, a, record)) return false
  const soFar = { ...b, until: Math.min(b.until, record.until ?? record.seenUntil ?? Infinity) }
  const isOfQuorum = b.kind === 'quorum_lost' || b.fault?.kind === 'voter_missing'
  return isOfQuorum ? explainsQuorumFault(a, soFar) : explainsSymptom(a, soFar)
}

function hasHarmedBefore(symptom: Suspect, loss: Suspect, { impact: { periods = [] } }: RecordFacts): boolean {
  return periods.some(({ from, until }) => Math.min(until, loss.from) - Math.max(from, symptom.from) >= minOutageMs)
}

/** Whether clients suffered from a symptom well before a server's loss began. A shutdown begins with the handover. */
function precedesLoss(symptom: Suspect, loss: Suspect, record: RecordFacts): boolean {
  const beganAt = isStop(loss) ? (record.demotions?.[0] ?? -Infinity) : loss.from
  return beganAt - symptom.from >= minOutageMs && hasHarmedBefore(symptom, loss, record)
}

/** The server had a fault, and then died of it or was stopped because of it. */
function explainsLoss(a: Suspect, b: Suspect, record: RecordFacts): boolean {
  if (
    a.loss !== undefined ||
    !shareServer(a, b) ||
    a.from > b.from + simultaneousWithinMs ||
    a.until < b.from - briefMs
  )
    return false
  if (isOfDisk(a)) return true
  // A certificate makes a server fail its probes, and a restart renews it. It crashes no server.
  if (isOfCertificate(a)) return b.kind !== 'crash'
  // A broker that Kafka has dropped counts as lost, although it still answers.
  if (a.kind === 'session_expired' && a.from <= b.from && a.until > b.from + simultaneousWithinMs) return true
  const lastedMs = Math.min(a.until, b.from) - a.from
  if (!isStop(b)) return lastedMs >= briefMs && traitsOf(a).isSurvivable !== true
  // A broker that shuts down stops replicating too, but it has left the ISRs before.
  const hasHarmed = hasHarmedBefore(a, b, record)
  // The broker stalled clients and then had to be killed, so its turn was no routine restart.
  if (hasHarmed && b.loss?.cause === 'crash') return true
  if (precedesLoss(a, b, record)) return true
  const mayBeShutdown = !hasHarmed && (a.kind === 'not_replicating' || a.kind === 'session_expired')
  return lastedMs >= (mayBeShutdown ? shutdownMs : briefMs)
}

function explainsQuorumFault(a: Suspect, b: Suspect): boolean {
  if (a.from > b.from + briefMs || a.until < b.from - briefMs) return false
  if (a.kind === 'unconfirmed' && b.until <= a.until + briefMs) return true
  if (b.kind === 'quorum_lost') {
    const isVoter = a.servers.some(
      ({ kind, id }) => kind !== 'broker' || b.fault?.brokers.includes(Number(id)) === true,
    )
    return isVoter && (a.loss !== undefined || a.from < b.from)
  }
  if (a.kind === 'quorum_lost') return a.from <= b.from
  // A new leader of the quorum briefly reports every voter as missing.
  if (a.loss !== undefined && (a.loss.kind === 'controller' || lengthOf(b) < minOutageMs)) return true
  return a.servers.some(({ kind, id }) => kind === 'broker' && id === b.fault?.subject) && a.kind !== 'session_expired'
}

const rankOf = (suspect: Suspect): number => evidenceRanks.indexOf(traitsOf(suspect).evidence)

function explainsSymptom(a: Suspect, b: Suspect): boolean {
  if (a.degraded !== undefined && b.degraded !== undefined && isSucceededBy(a.degraded, b.degraded)) return false
  const isBrief = lengthOf(b) < briefMs
  const leadMs =
    isStop(a) && (isBrief || shareServer(a, b))
      ? shutdownMs
      : shareServer(a, b) || a.kind === 'quorum_lost'
        ? briefMs
        : minOutageMs
  const isFirst =
    Math.abs(a.from - b.from) <= leadMs && rankOf(a) !== rankOf(b) ? rankOf(a) > rankOf(b) : a.from < b.from
  const recoveredAt = a.loss === undefined ? a.until : (a.loss.overAt ?? Infinity)
  if (!isFirst || b.from > recoveredAt + briefMs || a.kind === 'throttled') return false
  if (isBrief && (isObserved(a) || lengthOf(a) >= briefMs)) return true
  if (traitsOf(b).evidence === 'unspecific') return true
  // No ISR can change without a controller, so every broker that waits for one looks broken.
  if (a.kind === 'quorum_lost' || a.kind === 'controller_down')
    return b.from <= a.until + simultaneousWithinMs && b.until <= a.until + shutdownMs
  // The servers connect to each other too.
  if (isOfCertificate(a)) return a.kind !== 'exporter_certificate' && a.servers.length > 0
  // Every start and stop leaves a broker unlisted for a moment.
  if (a.kind === 'session_expired' && lengthOf(a) < minOutageMs && !isBrief) return false
  if (a.loss === undefined) return shareServer(a, b) || (isOfDisk(a) && b.until <= (a.fault?.from ?? 0) + briefMs)
  // A broker that has started is not listed until it has caught up with the metadata.
  if (shareServer(a, b) && b.kind === 'session_expired') return true
  // A lasting symptom that began after the broker was in sync again is a new fault.
  if (shareServer(a, b)) return b.kind !== 'address_wrong' && b.from <= recoveredAt && b.until <= a.until + 2 * briefMs
  // Other brokers wait for a lost one until Kafka drops it.
  return a.loss.kind === 'broker' && b.until <= (a.loss.givenUpAt ?? a.until) + minOutageMs
}

/** A clean stop during an outage that no lost server has caused. */
function isRepairAttempt(suspect: Suspect, all: readonly Suspect[], periods: readonly Period[]): boolean {
  if (!isStop(suspect)) return false
  const period = periods.find(
    ({ from, until }) => suspect.from - from >= briefMs && until >= suspect.from - minOutageMs,
  )
  return (
    period !== undefined &&
    !all.some(
      ({ loss, from }) => loss !== undefined && from < period.from + briefMs && (loss.overAt ?? Infinity) > period.from,
    )
  )
}

/** A harmless restart that was over before a failure shares the incident only because the two were close in time. */
function withoutFinishedWork(roots: readonly Suspect[], periods: readonly Period[]): readonly Suspect[] {
  const failure = roots.find((root) => !isStop(root))
  // The exit of a quorum server may be the next step of the work.
  if (failure === undefined || (failure.loss?.kind ?? 'broker') !== 'broker') return roots
  const harmFrom = Math.min(failure.from, periods.find((period) => lengthOf(period) >= minOutageMs)?.from ?? Infinity)
  return roots.filter((root) => !isStop(root) || (root.loss?.overAt ?? Infinity) >= harmFrom)
}

/** Servers that fail alike at the same time are one cause, and so is a fault that recurs. */
export function causesOf(record: RecordFacts): readonly Cause[] {
  const { roots, unexplainedFrom } = diagnose(record)
  const groups: (readonly [Suspect, ...Suspect[]])[] = []
  for (const root of roots) {
    const index = groups.findIndex(
      ([first, ...others], position) =>
        (first.kind === root.kind || (first.loss?.isFoundLost === true && root.loss?.isFoundLost === true)) &&
        isSameInput(first.manner, root.manner) &&
        (root.from - first.from < simultaneousWithinMs ||
          ((root.loss === undefined || position === groups.length - 1) &&
            [first, ...others].every((other) => haveSameServers(other, root)))),
    )
    const group = groups[index]
    if (group === undefined) groups.push([root])
    else groups[index] = [...group, root]
  }
  const causes = groups.map((group): Cause => {
    const [{ kind, from, textFor, loss }] = group
    const servers = distinct(group.flatMap((root) => root.servers))
    const times = loss !== undefined && servers.length === 1 && group.length > 1 ? ` ${group.length} times` : ''
    const isStartUnseen = loss?.isFoundLost ?? (!record.isStartSeen && from - record.from < briefMs)
    return {
      kind: group.every((root) => root.kind === kind) ? kind : 'down',
      at: from,
      servers: servers.map((server) => ({ kind: server.kind, id: server.id })),
      text: `${textFor(servers)}${times}`,
      ...(times !== '' && { isRepeated: true }),
      ...(isStartUnseen && { isStartUnseen }),
    }
  })
  // A node's broker and its ZooKeeper server fail together, and clients notice the broker.
  const orderOf = ({ at, servers }: Cause): number =>
    servers.some(({ kind }) => kind !== 'broker') ? at + simultaneousWithinMs : at
  causes.sort((a, b) => orderOf(a) - orderOf(b))
  if (unexplainedFrom === undefined || causes.length === 0) return causes
  return [{ kind: 'unknown', at: unexplainedFrom, servers: [], text: 'writes stopped (cause not known)' }, ...causes]
}
