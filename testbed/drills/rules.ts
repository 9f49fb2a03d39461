/** Invariants that must hold at every scrape of every drill: the exporter hides no outage and invents none. */
import { seriesKey } from './exposition.ts'
import { Lateness, MAX_LATE_S } from './retry.ts'
import type { Check, Moment } from './scenario.ts'
import { SCRAPE_DEADLINE_MS, type Scrape } from './scrape.ts'
import {
  answers,
  hasMajority,
  isDead,
  partitionsBy,
  unreachableIsrs,
  voterStates,
  type Named,
  type Truth,
} from './truth.ts'
import { stalledNow } from './writers.ts'

export interface Rule {
  readonly name: string
  /** The detection bound: `wrong` is checked only after `when` has held for this long without interruption. */
  readonly graceS: number
  readonly when: (moment: Moment) => boolean
  /** Describes the violation, or returns undefined if the rule holds. Called only for scrapes. */
  readonly wrong: (moment: Moment) => string | undefined
}

const always = (): boolean => true

function isAbove0(family: string): Rule['wrong'] {
  return ({ metrics }) => {
    const shown = metrics?.value(family)
    return shown !== undefined && shown > 0 ? undefined : `${family} is ${shown ?? 'absent'}`
  }
}

/**
 * Checks that a broker has a down reason exactly when it is down. A broker that appears only in replica lists may lack
 * the reason, because the exporter has no address to probe.
 */
function reasons(): Rule['wrong'] {
  const addressed = new Set<string>()
  return ({ metrics }) => {
    for (const name of ['kafka_ha_broker_registered', 'kafka_ha_broker_up'])
      for (const { labels, value } of metrics?.all(name) ?? []) if (value === 1) addressed.add(labels['broker'] ?? '')
    const wrong = (metrics?.all('kafka_ha_broker_up') ?? []).flatMap(({ labels: { broker = '' }, value }) => {
      const count = metrics?.all('kafka_ha_broker_down_reason', { broker }).length ?? 0
      const isRight = value === 1 ? count === 0 : count === 1 || (count === 0 && !addressed.has(broker))
      return isRight ? [] : [`broker ${broker}: up ${value} with ${count} reasons`]
    })
    return wrong[0]
  }
}

/** Checks that partition counts agree with the per-partition series of the same scrape. */
function countsWrong({ metrics }: Moment): string | undefined {
  const value = (name: string): number | undefined => metrics?.value(`kafka_ha_${name}_partitions`)
  const [leaderless, unreachable, union] = [value('leaderless'), value('unreachable_leader'), value('unavailable')]
  const leaders = metrics?.all('kafka_topic_partition_leader') ?? []
  // No client depends on the canary's partitions, so the counts omit them.
  const none = leaders.filter((one) => one.value === -1 && one.labels['topic'] !== 'canary').length
  if (leaders.length > 0 && leaderless !== none) return `${leaderless} leaderless, ${none} partitions with leader -1`
  if (leaderless === undefined || unreachable === undefined || union === leaderless + unreachable) return undefined
  return `${union} unavailable, ${leaderless} leaderless, ${unreachable} with an unreachable leader`
}

function marginWrong({ metrics, truth }: Moment, knowsControllers: boolean): string | undefined {
  const { kind } = truth.coordinators
  const value = (name: string): number | undefined => metrics?.value(`kafka_ha_quorum_${name}`, { kind })
  const [serving, majority, margin] = [value('serving_voters'), value('majority'), value('failure_margin')]
  if (serving === undefined || majority === undefined) return undefined
  const isAvailable = value('available') === 1
  // Accept a missing margin if the quorum is lost and the exporter knows only the brokers. Brokers cannot report how
  // many separate controllers are still running.
  if (!knowsControllers && !isAvailable && margin === undefined) return undefined
  if (isAvailable ? margin === serving - majority : (margin ?? 0) < 0 === (value('available') === 0)) return undefined
  return `margin ${margin}, ${serving} serving, majority ${majority}`
}

function statesWrong({ metrics }: Moment): string | undefined {
  const states = metrics?.all('kafka_ha_zookeeper_server_state') ?? []
  const current = states.filter(({ value }) => value === 1).map(({ labels }) => labels['server'])
  const servers = new Set(states.map(({ labels }) => labels['server']))
  const isRight = current.length === servers.size && new Set(current).size === servers.size
  return isRight ? undefined : `${servers.size} servers, in a state: ${current.join(', ')}`
}

function quorumIs(wanted: number): Rule['wrong'] {
  return ({ metrics, truth }) => {
    const shown = metrics?.value('kafka_ha_quorum_available', { kind: truth.coordinators.kind })
    return shown === wanted ? undefined : `kafka_ha_quorum_available is ${shown ?? 'absent'}`
  }
}

/** Applies a rule only after the quorum series has appeared: an exporter that starts after the voters died reports no quorum state. */
function onceKnown(when: Rule['when']): Rule['when'] {
  let wasKnown = false
  return (moment) => {
    const { metrics, truth } = moment
    wasKnown ||= metrics?.value('kafka_ha_quorum_available', { kind: truth.coordinators.kind }) !== undefined
    return wasKnown && when(moment)
  }
}

/** The time that a restarted voter may need to rejoin the quorum. */
const REJOIN_MS = 15_000

/** An election or the loss of one voter must not be reported as a lost quorum while a majority keeps running. */
function neverLostInBetween(): Rule {
  let unsureUntil = REJOIN_MS
  return {
    name: 'never a lost quorum while a majority of its voters runs (0 s)',
    graceS: 0,
    when: ({ truth, at }) => {
      const isComing = voterStates(truth).some((state) => state === 'starting' || state === 'stopping')
      if (isComing || !hasMajority(truth, 'stopped', 'paused', 'cut')) unsureUntil = at + REJOIN_MS
      return at > unsureUntil
    },
    wrong: (moment) => (quorumIs(0)(moment) === undefined ? 'kafka_ha_quorum_available is 0' : undefined),
  }
}

/** Returns new rules for each drill, because some keep state. `knowsControllers`: the exporter has the controllers' addresses. */
export const rules = (knowsControllers = true): readonly Rule[] => [
  {
    name: 'never 0 unavailable while a partition is leaderless or its leader has died (1 s)',
    graceS: 1,
    when: ({ truth }) => partitionsBy(truth, 'leaderless', 'stopped') > 0,
    wrong: isAbove0('kafka_ha_unavailable_partitions'),
  },
  {
    name: 'never 0 unavailable while a leader is paused or cut off (5 s)',
    graceS: 5,
    when: ({ truth }) => partitionsBy(truth, 'silent') > 0,
    wrong: isAbove0('kafka_ha_unavailable_partitions'),
  },
  {
    name: 'no false outage: 0 unavailable while every partition has a live leader (2 s)',
    graceS: 2,
    when: ({ truth }) => truth.named.size > 0 && partitionsBy(truth, 'live') === truth.named.size,
    wrong: ({ metrics }) => {
      const shown = metrics?.value('kafka_ha_unavailable_partitions') ?? 0
      return shown === 0 ? undefined : `kafka_ha_unavailable_partitions is ${shown}`
    },
  },
  {
    name: 'no false alarm: every answering broker is up (2 s)',
    graceS: 2,
    when: ({ truth }) => truth.brokerIds.every((id) => answers(truth, id)),
    wrong: ({ metrics }) => {
      const down = metrics?.all('kafka_ha_broker_up').filter(({ value }) => value === 0) ?? []
      return down.length === 0
        ? undefined
        : `kafka_ha_broker_up is 0 for ${down.map(({ labels }) => labels['broker']).join()}`
    },
  },
  {
    name: 'exactly one reason while a broker is down, none while it is up',
    graceS: 0,
    when: always,
    wrong: reasons(),
  },
  {
    name: 'never 0 unreachable ISRs while an acks=all write waits for a broker that does not answer (5 s)',
    graceS: 5,
    when: (moment) => stalledNow(moment).length > 0 && unreachableIsrs(moment.truth) > 0,
    wrong: isAbove0('kafka_ha_unreachable_isr_partitions'),
  },
  {
    name: 'leaderless = partitions with leader -1; unavailable = leaderless + unreachable leader',
    graceS: 0,
    when: always,
    wrong: countsWrong,
  },
  {
    name: 'never a quorum while a majority of ZooKeeper servers has died (2 s)',
    graceS: 2,
    when: onceKnown(({ truth }) => truth.coordinators.kind === 'zookeeper' && !hasMajority(truth, 'stopped')),
    wrong: quorumIs(0),
  },
  {
    name: 'never a quorum while a majority of its voters has died, is paused or cut off (8 s)',
    graceS: 8,
    when: onceKnown(({ truth }) => knowsControllers && !hasMajority(truth, 'stopped', 'paused', 'cut')),
    wrong: quorumIs(0),
  },
  neverLostInBetween(),
  {
    name: 'margin = serving voters - majority; below 0 only when the quorum is lost',
    graceS: 0,
    when: always,
    wrong: (moment) => marginWrong(moment, knowsControllers),
  },
  { name: 'every ZooKeeper server is in exactly one state', graceS: 0, when: always, wrong: statesWrong },
]

/**
 * A violation is recorded only if the rule still applies this much later, when the drill has polled every broker again.
 * The exporter may see a change before the drill does.
 */
const CONFIRM_MS = 500

export class RuleWatch {
  readonly #rule: Rule
  #since: number | undefined
  #suspects: { readonly at: number; readonly wrong: string; readonly lateS: number | undefined }[] = []
  #scrapes = 0
  readonly #violations: string[] = []
  readonly #lateness: Lateness

  constructor(rule: Rule) {
    this.#rule = rule
    this.#lateness = new Lateness(rule.graceS)
  }

  step(moment: Moment): void {
    const { at, cause, metrics } = moment
    if (metrics === undefined || !this.#rule.when(moment)) {
      this.#since = undefined
      this.#suspects = []
      this.#lateness.beginAgain()
      return
    }
    this.#since ??= at
    const confirmed = this.#suspects.filter((one) => at - one.at >= CONFIRM_MS)
    this.#suspects = this.#suspects.slice(confirmed.length)
    this.#violations.push(...confirmed.map((one) => `at +${(one.at / 1000).toFixed(1)} s ${one.wrong}`))
    for (const { lateS } of confirmed) this.#lateness.violated(lateS)
    if (cause !== 'scrape') return
    const seconds = (at - this.#since) / 1000
    const wrong = this.#rule.wrong(moment)
    const lateS = this.#lateness.sample(seconds, wrong === undefined)
    if (seconds < this.#rule.graceS) return
    this.#scrapes++
    if (wrong !== undefined) this.#suspects.push({ at, wrong, lateS })
  }

  /** False while a violation awaits its confirmation. */
  get isSettled(): boolean {
    return this.#suspects.length === 0
  }

  checks(): readonly Check[] {
    const [first] = this.#violations
    const found = `${this.#violations.length} of ${this.#scrapes} scrapes, first ${first}`
    const detail = first === undefined ? `${this.#scrapes} scrapes` : found
    return [{ kind: 'rule', name: this.#rule.name, ok: first === undefined, ...this.#lateness.failure, detail }]
  }
}

const areAllDead = (truth: Truth): boolean => truth.brokerIds.every((id) => isDead(truth, `kafka${id}`))

/** The exporter may see a change one sampling round before the drill does. Starting brokers can stretch a round to this long. */
const AHEAD_MS = 1500

/**
 * How long a new leader may take to reach all brokers. The exporter may learn the leader from the first broker that
 * knows it, such as a broker that exits right after its controlled shutdown. The other brokers report that leader only
 * after processing LeaderAndIsr, which waits for the disk.
 */
const PROPAGATION_MS = 10_000

/** The bound for seeing that a broker is back. Before that, the exporter has no broker from which to read the leaders. */
const BACK_MS = 1_500

/** The calm interval of the metadata poll. It applies until a socket closes, and a controlled shutdown moves leaders first. */
const CALM_POLL_MS = 5_000

/** A scrape that showed another leader than the one Kafka reported. */
interface LeaderMismatch {
  readonly key: string
  readonly at: number
  readonly shown: number
  readonly named: number
  /** Whether `shown` may be the result of an election that the drill has not seen yet. False for -1 and for the previous leader. */
  readonly mayBeNext: boolean
}

const describeMismatch = ({ at, key, shown, named, mayBeNext }: LeaderMismatch): string =>
  `at +${(at / 1000).toFixed(1)} s ${key} showed ${mayBeNext || shown < 0 ? '' : 'the previous '}leader ${shown}, Kafka names ${named}`

/**
 * Checks for every partition that /metrics shows each new leader in time, and then no other leader until Kafka elects one, even if a
 * broker that is cut off or has just restarted reports stale metadata.
 */
export class LeaderWatch {
  readonly #withinS: number
  /** `topic/partition` -> the newest leader that Kafka reported and the exporter showed. */
  readonly #known = new Map<string, number>()
  /** `topic/partition` -> the leader before the one in `#known`. */
  readonly #previous = new Map<string, number>()
  /** `topic/partition` -> the leader that the exporter has not shown yet, and since when the exporter is behind. */
  readonly #late = new Map<string, Pick<Named, 'leader' | 'since'>>()
  /** `topic/partition` -> a new leader that Kafka reported after the last scrape. It may be gone before the next one. */
  readonly #sinceScrape = new Map<string, Pick<Named, 'leader' | 'since'>>()
  /**
   * `topic/partition` -> a leader that Kafka replaced by the previous one before the exporter had to show it. The
   * exporter may miss it, or show it until the previous leader is due again.
   */
  readonly #transient = new Map<string, { readonly leader: number; readonly until: number; wasShown?: true }>()
  /** Mismatches that are too recent to judge. */
  #suspects: LeaderMismatch[] = []
  /**
   * Mismatches that are judged at the next election. The exporter was right only if Kafka elects the leader it showed.
   */
  #awaitingElection: LeaderMismatch[] = []
  readonly #wrong: LeaderMismatch[] = []
  #changes = 0
  #worst = { seconds: 0, text: 'no change' }
  #isFirst = true
  /** The last time at which brokers were starting and none of them responded to the drill. */
  #blindAt = -Infinity
  /** The last time at which a broker was shutting down and still responded. */
  #handingOverAt = -Infinity

  constructor(withinS: number) {
    this.#withinS = withinS
  }

  step({ at, cause, truth, metrics }: Moment): void {
    if (cause !== 'scrape')
      for (const [key, { leader, since }] of truth.named)
        if (leader !== this.#known.get(key)) this.#sinceScrape.set(key, { leader, since })
    if (cause !== 'scrape' || metrics === undefined) return
    // The leaders at the exporter's start do not count as changes.
    if (this.#isFirst) for (const [key, { leader }] of truth.named) this.#known.set(key, leader)
    this.#isFirst = false
    this.#judge(at, truth)
    // After a total outage the exporter sees fenced leaders and elections before the drill samples the brokers again.
    if (truth.brokers.size === 0 && !areAllDead(truth)) {
      this.#known.clear()
      this.#blindAt = at
      return
    }
    if ([...truth.brokers.keys()].some((id) => truth.states.get(`kafka${id}`) === 'stopping')) this.#handingOverAt = at
    for (const key of this.#late.keys()) if (!truth.named.has(key)) this.#late.delete(key)
    for (const [key, { leader, since }] of truth.named) {
      const [, topic = '', partition = ''] = /^(.*)\/(\d+)$/.exec(key) ?? []
      const series = seriesKey('kafka_topic_partition_leader', { topic, partition })
      const shown = metrics.exposition.series.get(series)?.value
      const text = `${key} leader ${leader}`
      const known = this.#known.get(key)
      if (known === leader) {
        this.#noteReturn(key, since)
        if (shown === undefined || this.#acceptTransient(key, shown, at) || shown === leader) continue
        const mayBeNext = shown >= 0 && shown !== this.#previous.get(key)
        this.#suspects.push({ key, at, shown, named: leader, mayBeNext })
      } else if (shown === leader) {
        const dueFrom = Math.max(since, this.#blindAt + BACK_MS, Math.min(this.#handingOverAt, since + CALM_POLL_MS))
        this.#measure(text, (at - dueFrom) / 1000)
        if (known !== undefined && known >= 0) this.#previous.set(key, known)
        this.#known.set(key, leader)
        this.#late.delete(key)
        this.#transient.delete(key)
      } else this.#late.set(key, { leader, since: this.#late.get(key)?.since ?? since })
    }
    this.#sinceScrape.clear()
  }

  /** False while the exporter is behind Kafka, or may be ahead of the drill. Only later scrapes can show whether it is right. */
  get isSettled(): boolean {
    return this.#late.size === 0 && this.#suspects.length === 0 && this.#awaitingElection.length === 0
  }

  /** Handles a leader that Kafka has reported again since `returnedAt`, such as a broker that was fenced briefly. */
  #noteReturn(key: string, returnedAt: number): void {
    const missed = this.#late.get(key) ?? this.#sinceScrape.get(key)
    const withinMs = this.#withinS * 1000
    if (missed === undefined || returnedAt - missed.since > withinMs) return
    this.#late.delete(key)
    this.#transient.set(key, { leader: missed.leader, until: returnedAt + withinMs })
  }

  /** Whether `shown` is a transient leader that may still be shown. Once the exporter has moved on, it is stale. */
  #acceptTransient(key: string, shown: number, at: number): boolean {
    const transient = this.#transient.get(key)
    if (transient === undefined || at > transient.until) return false
    if (shown === transient.leader) transient.wasShown = true
    else if (transient.wasShown) this.#transient.delete(key)
    return shown === transient.leader
  }

  /** Drops the mismatches in which the exporter was only ahead of the drill, and records the others as wrong values. */
  #judge(at: number, truth: Truth): void {
    this.#suspects = this.#suspects.filter((mismatch) => {
      if (truth.named.get(mismatch.key)?.leader !== mismatch.named) return false
      const wasSampledSince = truth.answeredAt >= mismatch.at + AHEAD_MS / 2 || areAllDead(truth)
      if (at - mismatch.at < AHEAD_MS || !wasSampledSince) return true
      if (mismatch.mayBeNext) this.#awaitingElection.push(mismatch)
      else this.#wrong.push(mismatch)
      return false
    })
    this.#awaitingElection = this.#awaitingElection.filter((mismatch) => {
      const leader = truth.named.get(mismatch.key)?.leader
      if (leader === mismatch.shown) return false
      // A broker reports -1 while the old leader has left its broker list and the election's result has not arrived.
      const isUndecided = leader === mismatch.named || leader === -1
      if (isUndecided && at - mismatch.at < PROPAGATION_MS) return true
      this.#wrong.push(mismatch)
      return false
    })
  }

  #measure(text: string, seconds: number): void {
    this.#changes++
    if (seconds > this.#worst.seconds) this.#worst = { seconds, text }
  }

  checks(): readonly Check[] {
    const [{ seconds, text }, withinS] = [this.#worst, this.#withinS]
    const late = [...this.#late].map(([key, { leader }]) => `${key} leader ${leader}`)
    const name = 'Kafka names a new leader -> kafka_topic_partition_leader'
    const detail = late.length > 0 ? `never shown: ${late.join(', ')}` : `worst of ${this.#changes}: ${text}`
    const isLate = late.length === 0 && seconds > withinS
    const mayRetry = seconds <= withinS + MAX_LATE_S
    const wrong = [...this.#wrong, ...this.#awaitingElection].sort((a, b) => a.at - b.at).map(describeMismatch)
    return [
      {
        kind: 'rule',
        name,
        withinS,
        ok: late.length === 0 && !isLate,
        ...(isLate && mayRetry && { failure: 'late' }),
        seconds,
        detail,
      },
      {
        kind: 'rule',
        name: 'no other leader is shown than the one Kafka names',
        ok: wrong.length === 0,
        ...(wrong.length === 0 ? {} : { detail: `${wrong.length} times, first ${wrong[0]}` }),
      },
    ]
  }
}

/** Checks that every scrape returns a well-formed exposition in time, and that no counter decreases. */
export class ScrapeWatch {
  #count = 0
  readonly #failures: string[] = []
  #timeouts = 0
  #worstMs = 0
  readonly #counters = new Map<string, number>()
  readonly #fallen: string[] = []

  hear({ error, tookMs, metrics }: Scrape, at: number): void {
    const when = `at +${(at / 1000).toFixed(1)} s`
    this.#count++
    if (metrics === undefined) this.#failures.push(`${when}, after ${tookMs.toFixed(0)} ms: ${error}`)
    else this.#worstMs = Math.max(this.#worstMs, tookMs)
    if (/^(Abort|Timeout)Error/.test(error ?? '')) this.#timeouts++
    for (const [key, { family, value }] of metrics?.exposition.series ?? []) {
      if (metrics?.exposition.types.get(family) !== 'counter') continue
      const before = this.#counters.get(key) ?? 0
      if (value < before) this.#fallen.push(`${when} ${key} fell from ${before} to ${value}`)
      this.#counters.set(key, value)
    }
  }

  /** The counters of a new process begin at 0. */
  restarted(): void {
    this.#counters.clear()
  }

  checks(): readonly Check[] {
    const [failure, fallen] = [this.#failures[0], this.#fallen[0]]
    const failed = `${this.#failures.length} of ${this.#count} scrapes failed, first ${failure}`
    return [
      {
        kind: 'rule',
        name: 'every scrape answers, well-formed',
        ok: failure === undefined && this.#count > 0,
        ...(failure !== undefined && this.#timeouts === this.#failures.length && { failure: 'late' }),
        // No scrape at all is a set-up failure; a separate step fails if a started exporter never responds.
        ...(this.#count === 0 && { failure: 'setup' }),
        ...(failure === undefined && { seconds: this.#worstMs / 1000 }),
        withinS: SCRAPE_DEADLINE_MS / 1000,
        detail: failure === undefined ? `${this.#count} scrapes` : failed,
      },
      { kind: 'rule', name: 'no counter falls', ok: fallen === undefined, detail: fallen ?? '' },
    ]
  }
}
