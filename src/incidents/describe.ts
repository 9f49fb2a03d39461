/** Turns a record into the incident that people read: its kind, title, worst moment and the other sentences. */
import { groupBy } from '../model/group-by.ts'
import type { Incident, IncidentDataLoss, ServerEpisode, Span } from '../model/incident.ts'
import { brokers, capitalize, count, durationText, list, records } from '../model/text.ts'
import { resolveAfterMs } from './alerts.ts'
import { maxBridgedGapMs } from './client-impact.ts'
import { hasImpact, isDataAtRisk } from './draft.ts'
import { isConfirmed, isPlanned } from './episodes.ts'
import { exitCauseText } from './exit-cause-text.ts'
import { degradedLabels, lossVerbs, memberEvents, serverName } from './loss-text.ts'
import {
  lengthOf,
  type DataLossRecord,
  type DegradedPeriod,
  type IncidentRecord,
  type Loss,
  type LossCheck,
  type Period,
  type Run,
  type Severity,
} from './record.ts'
import { ongoing, tellStory } from './story.ts'
import { hasOnlyRestarts, isMaintenance } from './rolling-restart.ts'
import { minOutageMs, serverKey } from '../verdicts/failovers/server-loss.ts'

/** `now` is the time of the last observation. Whatever an open record shows until then still lasts. */
export function describeIncident(record: IncidentRecord, now: number): Incident {
  const { id, from, until, impact, advice, alerts, lanes } = record
  const spanOf = (period: Period): Span => ({
    from: period.from,
    until: until === undefined && period.until >= now ? undefined : period.until,
  })
  const gaps = withoutOverlap([...record.gaps, ...record.unconfirmed])
  const worst = worstRun(impact.runs)
  const kind = kindOf(record, until ?? now)
  const servers = [...record.losses.map((loss) => lossEpisode(loss, record)), ...record.degraded.map(degradedEpisode)]
  return {
    id,
    origin: 'exporter',
    kind,
    ...tellStory({
      ...impact,
      groups: impact.groups,
      origin: 'exporter',
      kind,
      until,
      now,
      dataLoss: dataLossOf(record.dataLoss),
      isLowerBound: gaps.length > 0 || !record.isStartSeen,
      periods: impact.span ? [spanOf(impact.span)] : [],
      causes: [],
      ending: until === undefined ? ongoing : { kind: 'unknown', at: until, text: '' },
      symptom: titleWithoutServers(record),
    }),
    title: titleOf(record, kind, until ?? now),
    isProvisional: until === undefined,
    from,
    until,
    impact: impact.span && spanOf(impact.span),
    worst: worst && { ...spanOf(worst), text: worstText(worst, record) },
    topics: impact.topics,
    moreTopics: impact.moreTopics,
    groups: impact.groups,
    moreGroups: impact.moreGroups,
    dataLoss: dataLossOf(record.dataLoss),
    servers: servers.sort((a, b) => a.from - b.from),
    events: impact.events,
    advice,
    alerts,
    gaps: gaps.map(spanOf),
    isLowerBound: gaps.length > 0 || !record.isStartSeen,
    lanes,
    notes: notesOf(record),
  }
}

function withoutOverlap(periods: readonly Period[]): readonly Period[] {
  const result: Period[] = []
  for (const period of periods.toSorted((a, b) => a.from - b.from)) {
    const last = result.at(-1)
    if (last === undefined || period.from > last.until) result.push(period)
    else result[result.length - 1] = { from: last.from, until: Math.max(last.until, period.until) }
  }
  return result
}

/** The exporter's metadata is up to a second old, so a shorter impact may be an orderly leader change. */
export const minImpactMs = 1_000

export function kindOf(record: IncidentRecord, now: number): Incident['kind'] {
  const { impact, dataLoss, unconfirmed, losses, degraded } = record
  if (isMaintenance(record, now)) return 'maintenance'
  if (hasImpact(impact.runs, minImpactMs) || record.isDisruptive || isDataAtRisk(dataLoss)) return 'outage'
  const isOnlyUnreachable = degraded.length === 0 && losses.every((loss) => isUnconfirmed(loss, record))
  return unconfirmed.length > 0 && isOnlyUnreachable ? 'unconfirmed' : 'reduced_redundancy'
}

/** The servers of a quorum become unreachable a little before or after the brokers, as their probes time out. */
const probeTimeoutMs = 10_000

function isUnconfirmed(loss: Loss, { unconfirmed }: IncidentRecord): boolean {
  if (loss.givenUpAt !== undefined) return false
  if (loss.kind === 'broker')
    return unconfirmed.some(({ from, until }) => loss.lostAt < until && (loss.backAt ?? until) > from)
  return !loss.hasEnded && unconfirmed.some(({ from }) => Math.abs(loss.lostAt - from) <= probeTimeoutMs)
}

// Servers

/** A process cannot exit while its disk hangs, so a kill looks like a hang. */
function mayHaveBeenKilled({ kind, id, cause, lostAt }: Loss, { degraded }: IncidentRecord): boolean {
  const wasDegraded = degraded.some(
    ({ from, until = Infinity, ...period }) => period.id === id && from <= lostAt && until >= lostAt,
  )
  return kind === 'broker' && cause === 'hung' && wasDegraded
}

function causeOf(loss: Loss, record: IncidentRecord): { readonly cause: string; readonly verb: string } {
  if (isPlanned(loss)) return { cause: 'clean_stop', verb: lossVerbs.clean_stop }
  if (isUnconfirmed(loss, record)) return { cause: 'unconfirmed', verb: 'did not respond to the exporter' }
  const isOnlySilent = (!isConfirmed(loss) && !loss.isFoundLost) || mayHaveBeenKilled(loss, record)
  return { cause: loss.cause, verb: isOnlySilent ? 'stopped responding' : lossVerbs[loss.cause] }
}

function lossEpisode(loss: Loss, record: IncidentRecord): ServerEpisode {
  const { kind, id, lostAt, overAt, reason, isInTurn, isLostAgain } = loss
  const { cause, verb } = causeOf(loss, record)
  const events = memberEvents({ ...loss, overAt: isLostAgain === true ? undefined : overAt })
  const why = reason === undefined ? '' : `: ${exitCauseText[reason]()}`
  return {
    kind,
    id,
    name: serverName(loss),
    from: lostAt,
    until: overAt,
    cause,
    causeText: `${verb}${why}${isInTurn === true ? ' during its turn' : ''}`,
    phases: events
      .flatMap(([at, text]) => (at === undefined ? [] : [{ at, text: capitalize(text) }]))
      .sort((a, b) => a.at - b.at),
  }
}

function degradedEpisode({ id, reason, from, until }: DegradedPeriod): ServerEpisode {
  const name = serverName({ kind: 'broker', id })
  const phases = [
    { at: from, text: `${capitalize(name)} responds, but is ${degradedLabels[reason]}` },
    ...(until === undefined ? [] : [{ at: until, text: `${capitalize(name)} no longer shows this symptom` }]),
  ]
  return { kind: 'broker', id, name, from, until, cause: reason, causeText: `was ${degradedLabels[reason]}`, phases }
}

/** `brokers 1 and 2`, or `broker 1 and ZooKeeper zk1:2181`. */
function serversText(losses: readonly Loss[]): string {
  const distinct = [...new Map(losses.map((loss) => [serverKey(loss), loss])).values()]
  const ids = distinct.flatMap(({ kind, id }) => (kind === 'broker' ? [Number(id)] : [])).sort((a, b) => a - b)
  const others = distinct.filter(({ kind }) => kind !== 'broker').map(serverName)
  return list([...(ids.length > 0 ? [brokers(ids)] : []), ...others])
}

// Title

const maxClauses = 3

function titleOf(record: IncidentRecord, kind: Incident['kind'], now: number): string {
  const { losses, degraded, aliases } = record
  const isRolling = new Set(losses.map(serverKey)).size > 1 && (aliases.length > 0 || isOneAtATime(losses))
  if (isRolling && hasOnlyRestarts(record, now)) return `Rolling restart of ${serversText(losses)}`
  if (kind === 'maintenance' && losses.every(({ backAt }) => backAt !== undefined))
    return `Restart of ${serversText(losses)}`
  const ofLosses = [...groupBy(losses, (loss) => causeOf(loss, record).verb)].map(([verb, same]) => {
    const servers = new Set(same.map(serverKey)).size
    const times = servers === 1 && same.length > 1 ? ` ${same.length} times` : ''
    const reason = same.find((loss) => loss.reason !== undefined)?.reason
    const isShared = reason !== undefined && (servers === 1 || same.every((loss) => loss.reason === reason))
    return {
      at: same[0]?.lostAt ?? 0,
      text: `${serversText(same)} ${verb}${times}${isShared ? `: ${exitCauseText[reason]()}` : ''}`,
    }
  })
  const ofDegraded = [
    ...groupBy(
      degraded.filter((period) => !isEffectOfLoss(period, losses)),
      ({ reason }) => reason,
    ),
  ].map(([reason, same]) => {
    const ids = [...new Set(same.map(({ id }) => Number(id)))]
    return {
      at: same[0]?.from ?? 0,
      text: `${brokers(ids)} ${ids.length === 1 ? 'was' : 'were'} ${degradedLabels[reason]}`,
    }
  })
  const clauses = [...ofLosses, ...ofDegraded].sort((a, b) => a.at - b.at).map(({ text }) => text)
  if (clauses.length === 0) return titleWithoutServers(record)
  return capitalize([...clauses.slice(0, maxClauses), ...(clauses.length > maxClauses ? ['and more'] : [])].join('; '))
}

/** A broker that waits for a lost server can look degraded for a few seconds. */
const maxEffectMs = 10_000

function isEffectOfLoss({ id, from, until = Infinity }: DegradedPeriod, losses: readonly Loss[]): boolean {
  const overlaps = (loss: Loss): boolean => loss.id !== id && loss.lostAt < until && (loss.backAt ?? Infinity) > from
  return until - from < maxEffectMs && losses.some(overlaps)
}

function isOneAtATime(losses: readonly Loss[]): boolean {
  return losses.slice(1).every(({ lostAt }, i) => (losses[i]?.backAt ?? Infinity) <= lostAt)
}

const titles: Readonly<Record<Severity, string>> = {
  all_brokers_down: 'All brokers were down',
  unreadable: 'Partitions were offline',
  unwritable: 'Partitions took no writes',
  quorum_lost: 'The quorum was lost',
  stalled_groups: 'Consumer groups were stalled',
  servers_down: 'Servers were down',
  degraded: 'Brokers were degraded',
  under_replicated: 'Partitions were under-replicated',
}

function titleWithoutServers({ dataLoss, impact }: IncidentRecord): string {
  if (dataLoss.records + dataLoss.canaryRecords > 0) return 'Committed records were lost'
  if (dataLoss.check === 'unclean_election') return 'Unclean leader election'
  const worst = worstRun(impact.runs)
  return worst === undefined ? 'A voter was missing from the quorum' : titles[worst.severity]
}

// The worst moment

/** `runs` are sorted worst first. A second offline must not hide minutes without writes. */
function worstRun(runs: readonly Run[]): Run | undefined {
  const [worst] = runs.filter((run) => lengthOf(run) >= minImpactMs)
  const lasting = runs.find((run) => lengthOf(run) >= minOutageMs)
  const hidesImpact = lasting !== undefined && worst !== undefined && hasImpact([worst], 0) && !hasImpact([lasting], 0)
  return hidesImpact ? worst : (lasting ?? worst)
}

const worstTexts: Readonly<Record<Severity, (number: number) => string>> = {
  all_brokers_down: (number) => (number === 1 ? 'the only broker down' : `all ${number} brokers down`),
  unreadable: (number) => `${count(number, 'partition')} offline`,
  unwritable: (number) => `${count(number, 'partition')} without writes`,
  quorum_lost: () => 'no quorum',
  stalled_groups: (number) => `${count(number, 'consumer group')} stalled`,
  servers_down: (number) => `${count(number, 'server')} down`,
  degraded: (number) => `${count(number, 'broker')} degraded`,
  under_replicated: (number) => `${count(number, 'partition')} under-replicated`,
}

function worstText(run: Run, { from, gaps, isStartSeen }: IncidentRecord): string {
  const isVarying = run.min < run.max && run.severity !== 'quorum_lost' && run.severity !== 'all_brokers_down'
  const touchesGap = gaps.some((gap) => gap.from <= run.until && gap.until >= run.from)
  const isLowerBound = touchesGap || (!isStartSeen && run.from - from < minOutageMs)
  const duration = `${isLowerBound ? 'at least ' : ''}${durationText(Math.round(lengthOf(run) / 1_000))}`
  return capitalize(`${isVarying ? 'up to ' : ''}${worstTexts[run.severity](run.max)} for ${duration}`)
}

// Data loss

const checkTexts: Readonly<Record<LossCheck, string>> = {
  passed:
    'Every leader still has the records up to the last high watermark that the exporter read before each leader change. Records committed after that poll were not checked.',
  pending: 'The leaders have not all been checked for the records that were committed before the incident.',
  off: 'The check for lost records is off: it needs the sources offsets and epochs.',
  incomplete: 'Some leaders did not report where their leader epochs end, so only log end offsets were compared.',
  start_not_seen:
    'The exporter did not see the incident begin, so it may not know which records were committed before.',
  unclean_election: 'A replica that was not in sync became leader, so acknowledged records may be lost.',
}

function dataLossOf({ check, records: lost, topics, canaryRecords }: DataLossRecord): IncidentDataLoss {
  if (lost > 0) {
    const basis = "A new leader's log ends below a high watermark that an earlier leader had reported."
    return { state: 'lost', basis, records: lost, topics }
  }
  if (canaryRecords > 0) {
    const basis = `The canary lost ${records(canaryRecords)} that Kafka had acknowledged. Other topics may have lost records too.`
    return { state: 'lost', basis, records: undefined, topics }
  }
  return { state: check === 'passed' ? 'none_seen' : 'unknown', basis: checkTexts[check], records: undefined, topics }
}

// What is not known

function notesOf(record: IncidentRecord): readonly string[] {
  const { notes, gaps, unconfirmed, isStartSeen, losses, alerts } = record
  const totalOf = (periods: readonly Period[]): string =>
    durationText(Math.max(1, Math.round(periods.reduce((sum, period) => sum + lengthOf(period), 0) / 1_000)))
  const candidates: readonly (readonly [applies: boolean, text: string])[] = [
    [!isStartSeen, 'The incident had already begun when the exporter first saw it.'],
    [
      gaps.length > 0,
      `For ${totalOf(gaps)} the exporter was not running, was paused or got no metadata. ` +
        `A gap of up to ${maxBridgedGapMs / 1_000} s is counted for a topic that was affected before and after it, if no server failed or returned in it.`,
    ],
    [
      unconfirmed.length > 0,
      `For ${totalOf(unconfirmed)} the exporter could not reach brokers, and Kafka showed no sign of a failure. ` +
        'This time is not counted: the fault may have been in the network of the exporter.',
    ],
    [
      losses.some((loss) => loss.kind !== 'broker' && loss.hasEnded && !isPlanned(loss) && loss.cause === 'unknown'),
      'A ZooKeeper server or controller does not show whether it stopped cleanly or crashed.',
    ],
    [
      losses.some((loss) => loss.kind === 'broker' && isPlanned(loss)),
      'A broker still responds while it hands over its partitions. Writes that failed briefly during these leader changes are not counted.',
    ],
    [
      losses.some((loss) => mayHaveBeenKilled(loss, record)),
      'A broker that is killed while its disk hangs keeps its port open, so the exporter cannot distinguish that from a hang.',
    ],
    [
      alerts.some(({ state }) => state === 'resolved'),
      `An alert normally resolves ${resolveAfterMs / 1_000} s after its condition has ended.`,
    ],
  ]
  return [...notes, ...candidates.flatMap(([applies, text]) => (applies ? [text] : []))]
}
