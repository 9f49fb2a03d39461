/** Invariants that must hold at every scrape of every drill: the exporter hides no outage and invents none. */
import type { Check, Moment, Watch } from './scenario.ts'
import type { Scrape } from './scrape.ts'
import { Settling } from './settling.ts'
import { answers, hasMajority, leadingNode, partitionsBy, unreachableIsrs, voterStates } from './truth.ts'
import { stalledNow } from './writers.ts'

export interface Rule {
  readonly name: string
  /** The state of the cluster in which the rule applies, once the exporter has caught up with it. Default: always. */
  readonly when?: (moment: Moment) => boolean
  /**
   * The rule applies from the first scrape. It forbids an alarm, which a new exporter has no reason to show even before
   * it has caught up.
   */
  readonly holdsFromStart?: true
  /** Describes the violation, or returns undefined if the rule holds. Called only for scrapes. */
  readonly wrong: (moment: Moment) => string | undefined
}

type When = NonNullable<Rule['when']>

function isAbove0(family: string): Rule['wrong'] {
  return ({ metrics }) => {
    const shown = metrics?.value(family)
    return shown !== undefined && shown > 0 ? undefined : `${family} is ${shown ?? 'absent'}`
  }
}

/**
 * Returns a function that reports whether a scrape comes from a new process, which need not know what the old one did.
 */
function restarts(): (metrics: Moment['metrics']) => boolean {
  let startedAt: number | undefined
  return (metrics) => {
    const before = startedAt
    startedAt = metrics?.value('process_start_time_seconds') ?? before
    return startedAt !== before
  }
}

/**
 * Checks that a broker has a down reason exactly when it is down. A broker that appears only in replica lists may lack
 * the reason, because the exporter has no address to probe.
 */
function reasons(): Rule['wrong'] {
  const addressed = new Set<string>()
  const hasRestarted = restarts()
  return ({ metrics }) => {
    if (hasRestarted(metrics)) addressed.clear()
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
function onceKnown(when: When): When {
  let wasKnown = false
  const hasRestarted = restarts()
  return (moment) => {
    const { metrics, truth } = moment
    if (hasRestarted(metrics)) wasKnown = false
    wasKnown ||= metrics?.value('kafka_ha_quorum_available', { kind: truth.coordinators.kind }) !== undefined
    return wasKnown && when(moment)
  }
}

/** An election or the loss of one voter must not be reported as a lost quorum while a majority keeps running. */
function neverLostInBetween(): Rule {
  let hasFormed = false
  return {
    name: 'never a lost quorum while a majority of its voters runs',
    when: ({ truth }) => {
      const states = voterStates(truth)
      const isChanging = states.some((state) => state === 'starting' || state === 'stopping')
      const serving = [...truth.members.values()].filter((part) => part !== 'not serving').length
      // A voter that has just started needs a while to join.
      const haveAllJoined = serving === states.filter((state) => state === 'up').length
      if (isChanging || !hasMajority(truth, 'stopped', 'paused', 'cut')) hasFormed = false
      else hasFormed ||= haveAllJoined && leadingNode(truth) !== undefined
      return hasFormed
    },
    wrong: (moment) => (quorumIs(0)(moment) === undefined ? 'kafka_ha_quorum_available is 0' : undefined),
  }
}

/** Returns new rules for each drill, because some keep state. `knowsControllers`: the exporter has the controllers' addresses. */
export const rules = (knowsControllers = true): readonly Rule[] => [
  {
    name: 'never 0 unavailable while a partition is leaderless or its leader has died',
    when: ({ truth }) => partitionsBy(truth, 'leaderless', 'stopped') > 0,
    wrong: isAbove0('kafka_ha_unavailable_partitions'),
  },
  {
    name: 'never 0 unavailable while a leader is paused or cut off',
    when: ({ truth }) => partitionsBy(truth, 'silent') > 0,
    wrong: isAbove0('kafka_ha_unavailable_partitions'),
  },
  {
    name: 'no false outage: 0 unavailable while every partition has a live leader',
    holdsFromStart: true,
    when: ({ truth }) => truth.named.size > 0 && partitionsBy(truth, 'live') === truth.named.size,
    wrong: ({ metrics }) => {
      const shown = metrics?.value('kafka_ha_unavailable_partitions') ?? 0
      return shown === 0 ? undefined : `kafka_ha_unavailable_partitions is ${shown}`
    },
  },
  {
    name: 'no false alarm: every answering broker is up',
    holdsFromStart: true,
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
    wrong: reasons(),
  },
  {
    name: 'never 0 unreachable ISRs while an acks=all write waits for a broker that does not answer',
    when: (moment) => stalledNow(moment).length > 0 && unreachableIsrs(moment.truth) > 0,
    wrong: isAbove0('kafka_ha_unreachable_isr_partitions'),
  },
  {
    name: 'leaderless = partitions with leader -1; unavailable = leaderless + unreachable leader',
    wrong: countsWrong,
  },
  {
    name: 'never a quorum while a majority of ZooKeeper servers has died',
    when: onceKnown(({ truth }) => truth.coordinators.kind === 'zookeeper' && !hasMajority(truth, 'stopped')),
    wrong: quorumIs(0),
  },
  {
    name: 'never a quorum while a majority of its voters has died, is paused or cut off',
    when: onceKnown(({ truth }) => knowsControllers && !hasMajority(truth, 'stopped', 'paused', 'cut')),
    wrong: quorumIs(0),
  },
  neverLostInBetween(),
  {
    name: 'margin = serving voters - majority; below 0 only when the quorum is lost',
    wrong: (moment) => marginWrong(moment, knowsControllers),
  },
  { name: 'every ZooKeeper server is in exactly one state', wrong: statesWrong },
]

/**
 * The exporter may see a change before the drill does. So a violation is recorded only if the rule still applies after
 * the drill has asked every server again, at least this much later.
 */
const CONFIRM_MS = 500

export class RuleWatch implements Watch {
  readonly #rule: Rule
  #settling: Settling | undefined
  /** The state in which the rule applies began after the exporter's first scrape. */
  #hasChanged = false
  #suspects: { readonly at: number; readonly wrong: string }[] = []
  #scrapes = 0
  readonly #violations: string[] = []

  constructor(rule: Rule) {
    this.#rule = rule
  }

  step(moment: Moment): void {
    const { at, sampledAt, cause, metrics } = moment
    const { when, holdsFromStart } = this.#rule
    if (when?.(moment) === false || metrics === undefined) {
      this.#hasChanged ||= metrics !== undefined
      this.#settling = undefined
      this.#suspects = []
      return
    }
    if (when !== undefined && (this.#hasChanged || !holdsFromStart)) this.#settling ??= new Settling(at)
    const confirmed = this.#suspects.filter((one) => sampledAt - one.at >= CONFIRM_MS)
    this.#suspects = this.#suspects.slice(confirmed.length)
    this.#violations.push(...confirmed.map((one) => `at +${(one.at / 1000).toFixed(1)} s ${one.wrong}`))
    if (cause !== 'scrape') return
    this.#scrapes++
    const wrong = this.#rule.wrong(moment)
    const counts = this.#settling?.isWrong(moment, wrong === undefined) ?? true
    if (counts && wrong !== undefined) this.#suspects.push({ at, wrong })
  }

  awaited(): readonly string[] {
    const isOpen = this.#settling?.isBehind === true || this.#suspects.length > 0
    return isOpen && this.#violations.length === 0 ? [this.#rule.name] : []
  }

  checks(): readonly Check[] {
    const [first] = this.#violations
    const found = `${this.#violations.length} of ${this.#scrapes} scrapes, first ${first}`
    const detail = first === undefined ? `${this.#scrapes} scrapes` : found
    return [{ kind: 'rule', name: this.#rule.name, ok: first === undefined, detail }]
  }
}

/** Checks that every scrape returns a well-formed exposition, and that no counter decreases. */
export class ScrapeWatch {
  #count = 0
  readonly #failures: string[] = []
  #worstMs = 0
  readonly #counters = new Map<string, number>()
  readonly #fallen: string[] = []

  hear({ error, tookMs, metrics }: Scrape, at: number): void {
    const when = `at +${(at / 1000).toFixed(1)} s`
    this.#count++
    if (metrics === undefined) this.#failures.push(`${when}, after ${tookMs.toFixed(0)} ms: ${error}`)
    else this.#worstMs = Math.max(this.#worstMs, tookMs)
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
        // No scrape at all is a set-up failure; a separate step fails if a started exporter never responds.
        ...(this.#count === 0 && { isSetup: true }),
        ...(failure === undefined && { seconds: this.#worstMs / 1000 }),
        detail: failure === undefined ? `${this.#count} scrapes` : failed,
      },
      { kind: 'rule', name: 'no counter falls', ok: fallen === undefined, detail: fallen ?? '' },
    ]
  }
}
