/**
 * Follows the newest incident while it can still change. recorder.ts decides when an incident begins and ends, and this
 * file adds each sample to it.
 */
import { urgentParts } from '../../engine/tracking/faults/conditions.ts'
import type { Event } from '../../model/records/incident.ts'
import { serverListText, serverText, type ServerName } from '../../model/records/turns.ts'
import { isOwnHostAlone } from '../../engine/questions/servers/hosts.ts'
import { endBeforeVerdictOf } from '../../engine/tracking/failovers/ended-hang.ts'
import { quorumEventsBetween } from '../../engine/tracking/failovers/quorum-events.ts'
import { dataLossCheckOf } from '../../engine/tracking/failovers/recovery-proofs.ts'
import { certainImpactOf } from './certain-impact.ts'
import { ClientImpact, type ImpactTiming, type SavedImpact } from './client-impact.ts'
import { confirmationOf, type UnconfirmedFailure } from './confirmation.ts'
import { instabilityStart } from './repeats.ts'
import type { Confirmation, Failover } from '../../engine/records/failovers.ts'
import { isFinal, isPresumedReal, isStillDown } from '../../engine/tracking/failovers/confirmation.ts'
import { nextDegraded, nextFaults, nextServerFailures } from './episodes.ts'
import { dataLossBetween, dataLossEvents } from './events.ts'
import { fingerprintOf } from './fingerprint.ts'
import { OverlappingUnconfirmedFailure } from './overlapping-unconfirmed-failure.ts'
import {
  hasExplanation,
  keepEnds,
  lengthOf,
  maxItems,
  minImpactMs,
  noDataLossRecord,
  ofClients,
  sumOfDataLoss,
  worseCheck,
  type IncidentRecord,
  type DataLossCheck,
  type Period,
  type ImpactRun,
} from './record.ts'
import { affectsClients, type ObservedSituation, type ImpactSample } from './sample.ts'
import { minOutageMs, serverKey } from '../../engine/tracking/failovers/server-loss.ts'
import { isUncheckedReplacement } from '../../engine/tracking/transitions.ts'
import { unstableServers } from '../../engine/tracking/faults/unstable.ts'
import { episodesClause } from './episode-text.ts'

/** The parts of a draft that are plain data. */
export interface DraftFacts extends Omit<
  IncidentRecord,
  'aliases' | 'impact' | 'lanes' | 'isDisruptive' | 'seenUntil'
> {
  /**
   * The current state of the check for lost records. `dataLoss.check` holds only the obstacles that can no longer go
   * away.
   */
  readonly lossCheck: DataLossCheck
  /** A condition outlasted its waiting time, and was not exempt because of maintenance. */
  readonly wasOverdue: boolean
  /** When a server last failed, or the impact on clients last began or ended. */
  readonly changedAt: number
  /**
   * When the first episode of an unstable server began. All incidents since that time are joined into one. The key has its
   * name from the state files of earlier releases.
   */
  readonly crashLoopFrom?: number | undefined
  /** The hash of leaders, ISRs and exits (fingerprint.ts) in the last sample that knew the partitions. */
  readonly fingerprint?: number | undefined
  /**
   * Whether the draft appears in the list of incidents, which a blip does not. Once listed it stays, because a link to
   * its report may have been shared.
   */
  readonly isListed: boolean
}

export interface SavedDraft {
  readonly facts: DraftFacts
  readonly impact: SavedImpact
  readonly doubt?:
    (UnconfirmedFailure & { readonly impactBefore: SavedImpact; readonly isProbable: boolean }) | undefined
}

/**
 * A period whose impact was removed because the failure proved not to be real, and the runs of other faults that still
 * count in that period.
 */
interface Refuted {
  readonly period: Period
  readonly remainingRuns: readonly ImpactRun[]
}

/**
 * Any symptom that lasts this long is an incident. Replicas drop out of an ISR for a few seconds in a healthy cluster.
 * The value is a choice: less would list those drops, and more would hide real under-replication.
 */
const minSymptomMs = 30_000

const maxUnstableNotes = 5

const lateIsrNote =
  'Before Kafka 2.7, Metadata shows a grown ISR late. A time under min ISR ends when the followers had caught up, which is an estimate.'

const ownHostNote =
  "For a time, only the exporter's own host responded. If that host was the one that was cut off, Kafka has failed over without it, and the exporter did not see how long that took."

const partlyRefutedNote =
  'For a time, no server responded to the exporter, but the quorum kept its leader and not every broker had failed. All of that time is counted as impact, so clients may have been affected less.'

const overlapNote =
  'While the exporter could not reach a working broker, only the effects of other faults were counted.'

/** Whether clients were affected for at least `minMs` at a stretch. */
export function hasImpact(runs: readonly ImpactRun[], minMs: number): boolean {
  return runs.some((run) => ofClients.has(run.severity) && lengthOf(run) >= minMs)
}

/** Whether only some of the brokers had really failed in a period in which no server responded. */
function isPartlyRefuted({ totalSilence, members }: Failover): boolean {
  const verdicts = members.filter(({ kind }) => kind === 'broker').map(({ confirmation }) => confirmation)
  return totalSilence?.outcome === 'same_epoch' && verdicts.includes('confirmed') && verdicts.includes('refuted')
}

function isRejectingWrites({ conditions, at }: ObservedSituation): boolean {
  return conditions.some(
    ({ condition, holds, since = at.mono }) =>
      condition === 'under_min_isr' && holds === true && at.mono - since > minImpactMs,
  )
}

/** Whether a leader stalls or rejects writes. No orderly leader change looks like either. */
function failsAtLeader({ conditions, judgement }: ObservedSituation): boolean {
  const isRejecting = conditions.some(({ condition, holds }) => condition === 'under_min_isr' && holds === true)
  return isRejecting || (judgement.stalls?.rows.length ?? 0) > 0
}

export class IncidentDraft {
  #facts: DraftFacts
  #impact: ClientImpact
  #unconfirmed: SavedDraft['doubt']
  #overlap: OverlappingUnconfirmedFailure | undefined
  #confirmation: Confirmation | undefined
  #last: ImpactSample | undefined
  #hasChangedSinceGap = false

  constructor({ facts, impact, doubt }: Pick<SavedDraft, 'facts'> & Partial<SavedDraft>) {
    this.#facts = facts
    this.#impact = new ClientImpact(impact)
    this.#unconfirmed = doubt
  }

  static open(start: Pick<DraftFacts, 'id' | 'from' | 'isStartSeen' | 'gaps' | 'notes' | 'warnings'>): IncidentDraft {
    const lists = { losses: [], degraded: [], advice: [], alerts: [], unconfirmed: [] }
    const dataLoss = { ...noDataLossRecord, check: start.isStartSeen ? 'passed' : 'start_not_seen' } as const
    const flags = { wasOverdue: false, isListed: false }
    return new IncidentDraft({
      facts: { ...start, ...lists, ...flags, dataLoss, lossCheck: 'pending', changedAt: start.from },
    })
  }

  get facts(): DraftFacts {
    return this.#facts
  }

  /** The start of the current unconfirmed failure, if that failure is probably not real. */
  get unconfirmedSince(): number | undefined {
    return this.#unconfirmed?.isProbable === false ? this.#unconfirmed.from : undefined
  }

  /** Whether the newest failure of brokers is real. undefined if there was none. */
  get confirmation(): Confirmation | undefined {
    if (this.#unconfirmed === undefined) return this.#confirmation
    return this.#unconfirmed.isProbable ? 'probable' : 'improbable'
  }

  /** The topics that take no writes whether or not the current unconfirmed failure proves real. */
  get confirmedTopics(): ImpactSample['unwritable'] | undefined {
    return this.#overlap?.certainTopics
  }

  get latestRuns(): readonly ImpactRun[] {
    return this.#impact.latestRuns
  }

  /** Whether partitions were without writes at any time after `changedAt`. */
  get isStillUnwritable(): boolean {
    return (this.#impact.latestRun('unwritable')?.until ?? 0) > this.#facts.changedAt
  }

  /** The end of an incident that is found recovered at `now`. It leaves out a final wait for the verdict on a hang. */
  endOf(now: number): number {
    const { losses, degraded, faults = [], gaps, test } = this.#facts
    const others = [...this.latestRuns, ...degraded, ...faults, ...gaps, ...(test ? [test] : [])]
    return Math.min(now, Math.max(endBeforeVerdictOf(losses) ?? now, ...others.map(({ until = now }) => until)))
  }

  change(changes: Partial<DraftFacts>): void {
    this.#facts = { ...this.#facts, ...changes }
  }

  /** Adds or extends a period that was not observed. */
  addGap(gap: Period): void {
    const earlier = this.#facts.gaps.filter(({ from }) => from !== gap.from)
    this.change({ gaps: keepEnds([...earlier, gap], maxItems.gaps) })
    this.#hasChangedSinceGap = false
    this.#impact.interrupt()
    this.#overlap?.impactIfRefuted.interrupt()
  }

  addNote(note: string): void {
    if (!this.#facts.notes.includes(note)) this.change({ notes: [...this.#facts.notes, note] })
  }

  /** Adds or extends the period of a failover test. */
  addTest(servers: readonly ServerName[], period: Period): void {
    this.change({ test: { ...period, servers: servers.map(serverKey) } })
    // A report shows this note as an event (`testNote`).
    this.addNote(`A failover test of ${serverListText(servers)} was running.`)
  }

  /** Records new advice. An empty text ends the current advice, because there is nothing to do any more. */
  addAdvice({ at, text }: Event): void {
    const { advice } = this.#facts
    const current = advice.at(-1)?.until === undefined ? advice.at(-1) : undefined
    if (text === (current?.text ?? '')) return
    const next =
      current !== undefined && text === '' ? advice.with(-1, { ...current, until: at }) : [...advice, { at, text }]
    this.change({ advice: keepEnds(next, maxItems.advice) })
  }

  /** Whether this state shows a server failure, or an impact on clients, that the previous one did not. */
  hasNewFault(sample: ImpactSample, state: ObservedSituation): boolean {
    const isNewImpact = affectsClients(sample) && this.#last !== undefined && !affectsClients(this.#last)
    const down = new Set(this.#facts.losses.filter(isStillDown).map(serverKey))
    return (
      isNewImpact ||
      nextServerFailures(this.#facts.losses, state).some(
        (failure) => isStillDown(failure) && !down.has(serverKey(failure)),
      )
    )
  }

  /** Returns the period whose impact was taken back, if this sample refutes one. */
  observe(sample: ImpactSample, state: ObservedSituation, before: ObservedSituation): Refuted | undefined {
    const { from, gaps, unconfirmed, faults, losses: known } = this.#facts
    const failures = nextServerFailures(known, state)
    const added = failures.filter(
      (failure) => !known.some((k) => k.lostAt === failure.lostAt && serverKey(k) === serverKey(failure)),
    )
    const brokers = added.filter(({ kind }) => kind === 'broker')
    const lostAt = brokers.length > 0 ? Math.min(...brokers.map((failure) => failure.lostAt)) : undefined
    const wasAffected = this.#last !== undefined && affectsClients(this.#last)
    const isChanged = added.length > 0 || (sample.isKnown && affectsClients(sample) !== wasAffected)
    this.change({
      losses: failures,
      degraded: nextDegraded(this.#facts.degraded, state, from),
      faults: nextFaults(faults ?? [], state, from, faults === undefined ? before : undefined),
      crashLoopFrom: instabilityStart(state, this.#facts.crashLoopFrom),
      // Skip the conditions in `urgentParts`. Each of them also makes its general condition overdue, and only the
      // general condition takes maintenance into account.
      wasOverdue:
        this.#facts.wasOverdue ||
        state.conditions.some(({ condition, isOverdue }) => isOverdue === true && !urgentParts.has(condition)),
      changedAt: isChanged ? sample.at : this.#facts.changedAt,
    })
    if (this.#facts.wasUnderMinIsr !== true && isRejectingWrites(state))
      this.change({ wasUnderMinIsr: true, underMinIsrAt: sample.at - minImpactMs })
    this.#noteInstabilities(state)
    if (isOwnHostAlone(state)) this.addNote(ownHostNote)
    if (state.failovers.records.some((record) => record.until === undefined && isPartlyRefuted(record)))
      this.addNote(partlyRefutedNote)
    this.#followDemotions(state, before)
    if (lostAt !== undefined) this.#beginUnconfirmed(lostAt)
    if (sample.isKnown) {
      const lastGap = gaps.at(-1)
      this.#followChanges(state, lastGap)
      const earliest = unconfirmed.at(-1)?.until ?? from
      const { unwritable, groups, lateIsr } = state.ledger
      const closed = { unwritable: unwritable.closed, groups: groups?.closed }
      const timing = { from: earliest, lastGap, hasClusterChanged: this.#hasChangedSinceGap, lostAt, closed }
      this.#impact.observe(sample, timing)
      this.#followCertainImpact(sample, state, timing)
      if (lateIsr?.hasUnderMinIsr === true) this.addNote(lateIsrNote)
      this.#last = sample
    }
    this.observeAftermath(state, before)
    const refuted = this.#followOverlap(sample) ?? this.#followUnconfirmed(sample)
    if (!this.#facts.isListed && this.#isWorthListing(state, before)) this.change({ isListed: true })
    return refuted
  }

  /** Adds what may come to light only after the recovery, above all lost records. */
  observeAftermath(state: ObservedSituation, before: ObservedSituation): void {
    const { until, lossCheck, dataLoss } = this.#facts
    for (const impact of [this.#impact, this.#overlap?.impactIfRefuted]) {
      for (const event of quorumEventsBetween(before, state, impact?.lostQuorums))
        impact?.addQuorumEvent(event, state.at.wall)
      impact?.addEvents(dataLossEvents(before, state))
    }
    if (until === undefined || lossCheck === 'pending') this.change({ lossCheck: dataLossCheckOf(state) })
    if (isUncheckedReplacement(before, state)) {
      this.change({ dataLoss: { ...dataLoss, check: worseCheck(dataLoss.check, 'pending') } })
      this.addNote(replacedNote)
    }
    const found = dataLossBetween(before, state)
    if (found === undefined) return
    this.change({ dataLoss: sumOfDataLoss(this.#facts.dataLoss, found) })
    if (found.check === 'unclean_election') this.change({ uncleanAt: state.at.wall })
    if (isDataAtRisk(found)) this.change({ isListed: true })
  }

  /** The record as of `now`, without timeline rows. */
  record(now: number): Omit<IncidentRecord, 'lanes'> {
    const { id, from, until, losses, degraded, advice, alerts, gaps, isStartSeen, notes } = this.#facts
    const { dataLoss, lossCheck, wasOverdue, unconfirmed, faults, test, demotions, uncleanAt, wasUnderMinIsr } =
      this.#facts
    const unconfirmedFailure = this.#unconfirmed?.isProbable === false ? this.#unconfirmed : undefined
    const impact = (unconfirmedFailure ? new ClientImpact(unconfirmedFailure.impactBefore) : this.#impact).record()
    const isAccepted = losses.length > 0 && losses.every(({ isInTurn }) => isInTurn === true) && !wasOverdue
    return {
      id,
      aliases: [],
      from,
      until,
      losses,
      degraded,
      faults,
      test,
      demotions,
      uncleanAt,
      wasUnderMinIsr,
      underMinIsrAt: this.#facts.underMinIsrAt,
      seenUntil: until === undefined ? now : undefined,
      impact,
      dataLoss: { ...dataLoss, check: worseCheck(dataLoss.check, lossCheck) },
      advice,
      alerts,
      warnings: this.#facts.warnings,
      gaps,
      unconfirmed: unconfirmedFailure
        ? [...unconfirmed, { from: Math.max(from, unconfirmedFailure.from), until: until ?? now }]
        : unconfirmed,
      isStartSeen,
      isDisruptive: hasImpact(impact.runs, wasUnderMinIsr === true ? minImpactMs : minOutageMs) && !isAccepted,
      notes,
    }
  }

  save(): SavedDraft {
    return { facts: this.#facts, impact: this.#impact.save(), doubt: this.#unconfirmed }
  }

  /**
   * Notes whether a leader, an ISR or a server has changed since the last gap began. Such changes end outages, so the
   * outage after the gap may then be a new one: see `startOf` in client-impact.ts.
   */
  #followChanges({ judgement: { partitions } }: ObservedSituation, gap: Period | undefined): void {
    const { losses, fingerprint: before } = this.#facts
    const fingerprint = partitions === undefined ? before : fingerprintOf(partitions, losses)
    this.change({ fingerprint })
    if (gap === undefined) return
    const haveServersChanged = losses.some(({ lostAt, backAt = lostAt }) => backAt > gap.from)
    this.#hasChangedSinceGap ||= haveServersChanged || (before !== undefined && before !== fingerprint)
  }

  /** Keeps one note for each unstable server, with the figures that the status last gave. */
  #noteInstabilities(state: ObservedSituation): void {
    for (const server of unstableServers(state).slice(0, maxUnstableNotes)) {
      const opening = `At the last count, ${serverText(server)} `
      const others = this.#facts.notes.filter((note) => !note.startsWith(opening))
      this.change({ notes: [...others, `${opening}${episodesClause(state, server)}.`] })
    }
  }

  #followDemotions(
    { at, judgement: { replication } }: ObservedSituation,
    { judgement: { replication: previous } }: ObservedSituation,
  ): void {
    if (replication === undefined || replication === previous) return
    const isDemoted = [...replication.perBroker].some(([id, { leaders, inSync = Infinity }]) => {
      const share = previous?.perBroker.get(id)
      return inSync < (share?.inSync ?? 0) || leaders < (share?.leaders ?? 0)
    })
    if (isDemoted) this.change({ demotions: keepEnds([...(this.#facts.demotions ?? []), at.wall], maxItems.events) })
  }

  /**
   * Saves the impact so far, to return to it if the unreachable brokers prove to have been working: see
   * confirmation.ts.
   */
  #beginUnconfirmed(from: number): void {
    if (this.#unconfirmed !== undefined || this.#overlap !== undefined) return
    const impactBefore = this.#impact.save()
    if (this.#last !== undefined && affectsClients(this.#last))
      this.#overlap = new OverlappingUnconfirmedFailure({ from }, impactBefore, this.#last.groups)
    else this.#unconfirmed = { from, isProbable: true, impactBefore }
  }

  /**
   * Tracks the impact of other faults during an unconfirmed failure. That impact does not confirm the failure, and
   * still counts if the failure is refuted.
   */
  #followCertainImpact(sample: ImpactSample, state: ObservedSituation, timing: ImpactTiming): void {
    const unconfirmed = this.#overlap?.doubt ?? this.#unconfirmed
    if (unconfirmed === undefined) return
    const certain = certainImpactOf(unconfirmed, this.#facts.losses, sample, state)
    if (this.#unconfirmed !== undefined && certain.unwritable.count > 0) {
      this.#overlap = new OverlappingUnconfirmedFailure(unconfirmed, this.#unconfirmed.impactBefore)
      this.#unconfirmed = undefined
    }
    this.#overlap?.observe(sample, certain, timing)
  }

  #followOverlap(sample: ImpactSample): Refuted | undefined {
    const overlap = this.#overlap
    if (overlap === undefined) return undefined
    this.#confirmation = overlap.judge(this.#facts.losses)
    if (this.#confirmation !== 'probable') this.#overlap = undefined
    if (this.#confirmation !== 'refuted') return undefined
    this.addNote(overlapNote)
    return {
      period: this.#takeBack(overlap.doubt.from, sample.at, overlap.impactIfRefuted),
      remainingRuns: overlap.runs,
    }
  }

  #followUnconfirmed(sample: ImpactSample): Refuted | undefined {
    const unconfirmed = this.#unconfirmed
    if (unconfirmed === undefined) return undefined
    const confirmation = confirmationOf(unconfirmed, this.#facts.losses)
    this.#confirmation = confirmation
    const isProbable = isPresumedReal({ confirmation })
    this.#unconfirmed = isFinal({ confirmation }) ? undefined : { ...unconfirmed, isProbable }
    if (confirmation !== 'refuted') return undefined
    return {
      period: this.#takeBack(unconfirmed.from, sample.at, new ClientImpact(unconfirmed.impactBefore)),
      remainingRuns: [],
    }
  }

  #takeBack(since: number, until: number, remaining: ClientImpact): Period {
    const { from, unconfirmed } = this.#facts
    const period = { from: Math.max(from, since), until }
    this.#impact = remaining
    this.change({ unconfirmed: keepEnds([...unconfirmed, period], maxItems.gaps) })
    return period
  }

  /**
   * Whether the draft is listed as an incident. The normal work of a healthy cluster is not listed, such as electing
   * the leaders of a new topic. An impact must last 5 s, so partitions that are leaderless for 3 s do not count. With a
   * confirmed broker failure, or a leader that stalls or rejects writes, 1 s is enough. Under-replication alone must
   * last 30 s.
   */
  #isWorthListing(state: ObservedSituation, before: ObservedSituation): boolean {
    const now = state.at.wall
    const { from, losses, degraded, gaps } = this.#facts
    // Wait up to 5 s for the cause of a failure before listing it, so that the next stop of a rolling restart is never
    // listed as an incident of its own.
    const isDown = losses.some(
      (failure) =>
        hasExplanation(failure) &&
        (failure.cause !== 'unknown' || failure.overAt !== undefined || now - failure.lostAt >= minOutageMs),
    )
    const observedMs = now - from - gaps.reduce((sum, gap) => sum + lengthOf(gap), 0)
    const isLasting =
      this.#last?.hasSymptom !== false &&
      (observedMs >= minSymptomMs ||
        losses.some((failure) => isStillDown(failure) && now - failure.lostAt >= minSymptomMs))
    const { runs } = this.#impact
    const hasLostQuorum = runs.some((run) => run.severity === 'quorum_lost' && lengthOf(run) >= minOutageMs)
    // The metrics count even a brief fault, so the list must show it too. `before` is needed because the sample that
    // takes the impact over 1 s may be the one in which the fault is gone.
    const isFault = this.#confirmation === 'confirmed' || [before, state].some(failsAtLeader)
    const minMs = isFault ? minImpactMs : minOutageMs
    const isSerious = this.unconfirmedSince === undefined && (hasImpact(runs, minMs) || hasLostQuorum)
    return isDown || isLasting || isSerious || degraded.length > 0 || this.#facts.crashLoopFrom !== undefined
  }
}

/** Whether records were lost, or may have been. */
export function isDataAtRisk({ records, canaryRecords, check }: IncidentRecord['dataLoss']): boolean {
  return records > 0 || canaryRecords > 0 || check === 'unclean_election'
}

const replacedNote =
  'The cluster id or the metadata log changed. Either the addresses now lead to another cluster, or the brokers started on empty disks and the earlier records are lost.'
