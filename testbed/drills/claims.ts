/**
 * Checks a scenario's claims about /metrics at every scrape:
 * - reactions: values that must appear
 * - holds: values that must stay throughout a period
 * - log events
 * - the predicted session expiry
 */
import { parseSelector, type Metrics } from './exposition.ts'
import type { Announced, Check, Claim, Hold, InLogs, Moment, Reaction, Shown, Since, Watch } from './scenario.ts'
import { polledAt, Settling } from './settling.ts'

function satisfies(value: number, claim: Exclude<Claim, 'absent'>, { unix, at }: Moment): boolean {
  switch (claim) {
    case 'present':
      return true
    case 'a time in this drill':
      return value >= unix - at / 1000 - 1 && value <= unix + 1
    case '> 0':
      return value > 0
    case '< 0':
      return value < 0
    case '<= 0':
      return value <= 0
    case '>= 0':
      return value >= 0
    default:
      return value === claim
  }
}

/** Returns one line for each claim that does not hold. */
export function unmet(shows: Shown, moment: Moment): string[] {
  const { metrics } = moment
  if (metrics === undefined) return ['no scrape']
  return Object.entries(shows).flatMap(([text, expected]) => {
    const claim = typeof expected === 'function' ? expected(moment) : expected
    const named = text.replace(/\$(\w+)/g, (whole, name: string) => String(moment.names.get(name) ?? whole))
    const selector = parseSelector(named)
    if (typeof selector === 'string') throw new Error(`claim ${named}: ${selector}`)
    const found = metrics.all(selector.name, selector.labels)
    const [only] = found
    if (claim === 'absent')
      return only === undefined ? [] : [`${named} is ${found.map(({ value }) => value).join(', ')}, expected absent`]
    if (only === undefined || found.length > 1) return [`${named} has ${found.length} series, expected ${claim}`]
    return satisfies(only.value, claim, moment) ? [] : [`${named} is ${only.value}, expected ${claim}`]
  })
}

/** Returns a function that gives the time at which `since` first became true. */
function beginningOf(since: Since): (moment: Moment) => number | undefined {
  let begun: number | undefined
  return (moment) => {
    const act = moment.acts.get(since.act)
    const from = since.edge === 'end' ? act?.endedAt : act?.startedAt
    if (begun !== undefined || from === undefined) return begun
    if (since.truth === undefined) begun = from
    else if (since.truth.holds(moment)) begun = moment.at
    return begun
  }
}

/** The moment as it would be if the second exporter were the only one. */
export function ofSecond(moment: Moment): Moment {
  return { ...moment, metrics: moment.second, cause: moment.cause === 'second' ? 'scrape' : 'truth' }
}

const labelled = (name: string): string => `second exporter: ${name}`
export const asSecond = (check: Check): Check => ({ ...check, name: labelled(check.name) })

/** Applies a watch to the second exporter instead of the main one. */
export function onSecond(watch: Watch): Watch {
  return {
    step: (moment) => watch.step(ofSecond(moment)),
    awaited: (act) => watch.awaited?.(act).map(labelled) ?? [],
    checks: () => watch.checks().map(asSecond),
  }
}

const NEVER_CHECKED = { ok: false, isSetup: true, detail: 'was never checked' } as const

export class ReactionWatch implements Watch {
  readonly #reaction: Reaction
  readonly #beginning: (moment: Moment) => number | undefined
  #begun: number | undefined
  #shownAt: number | undefined
  #wasOvertaken = false
  /**
   * The unmet claims of the scrape that came closest. The last scrape would mislead: it may be from after a failover,
   * when every value differs.
   */
  #unmet: readonly string[] | undefined
  #isActDone = false

  constructor(reaction: Reaction) {
    this.#reaction = reaction
    this.#beginning = beginningOf(reaction.since)
  }

  step(moment: Moment): void {
    const { since, shows, before } = this.#reaction
    this.#begun = this.#beginning(moment)
    this.#isActDone = moment.acts.get(since.act)?.endedAt !== undefined
    if (!this.#isOpen) return
    if (moment.cause === 'scrape' && moment.metrics !== undefined) {
      const lines = unmet(shows, moment)
      if (lines.length < (this.#unmet?.length ?? Infinity)) this.#unmet = lines
      if (lines.length === 0) this.#shownAt = moment.at
    }
    this.#wasOvertaken = this.#shownAt === undefined && before?.holds(moment) === true
  }

  get #isOpen(): boolean {
    return this.#begun !== undefined && this.#shownAt === undefined && !this.#wasOvertaken
  }

  awaited(): readonly string[] {
    return this.#isOpen ? [this.#reaction.name] : []
  }

  checks(): readonly Check[] {
    const { name, before, notBeforeS = 0 } = this.#reaction
    const base = { kind: 'shown', name } as const
    if (this.#begun === undefined) return [{ ...base, ...NEVER_CHECKED }]
    if (this.#shownAt === undefined) {
      const when = this.#wasOvertaken ? `not shown before "${before?.name}"` : 'never shown'
      const detail = `${when}: ${this.#unmet?.join('; ') ?? 'never scraped'}`
      return [{ ...base, ok: false, ...(!this.#isActDone && { isSetup: true }), detail }]
    }
    const seconds = (this.#shownAt - this.#begun) / 1000
    if (seconds < notBeforeS) return [{ ...base, ok: false, seconds, detail: `must wait for ${notBeforeS} s` }]
    return [{ ...base, ok: true, seconds }]
  }
}

export class HoldWatch implements Watch {
  readonly #hold: Hold
  readonly #beginning: (moment: Moment) => number | undefined
  #settling: Settling | undefined
  #scrapes = 0
  readonly #violations: string[] = []

  constructor(hold: Hold) {
    this.#hold = hold
    this.#beginning = beginningOf(hold.since)
  }

  step(moment: Moment): void {
    const begun = this.#beginning(moment)
    const { given, shows, keeps, until, onceShown, since } = this.#hold
    if (begun === undefined || (until !== undefined && moment.acts.has(until))) return
    if (onceShown) this.#settling ??= new Settling(begun)
    // Failed scrapes are reported by `ScrapeWatch`.
    if (moment.cause !== 'scrape' || moment.metrics === undefined) return
    if (given !== undefined && unmet(given, moment).length > 0) return
    const before = moment.acts.get(since.act)?.metrics
    const lines = [...unmet(shows, moment), ...(keeps === undefined ? [] : changed(keeps, before, moment.metrics))]
    const isWrong = this.#settling?.isWrong(moment, lines.length === 0) ?? lines.length > 0
    if (this.#settling?.isBehind !== true) this.#scrapes++
    if (isWrong) this.#violations.push(`+${((moment.at - begun) / 1000).toFixed(1)} s: ${lines.join('; ')}`)
  }

  awaited(): readonly string[] {
    return this.#settling?.isBehind === true ? [this.#hold.name] : []
  }

  checks(): readonly Check[] {
    const base = { kind: 'hold', name: this.#hold.name } as const
    if (this.#settling?.isBehind === true) return [{ ...base, ok: false, detail: 'never shown' }]
    if (this.#scrapes === 0) return [{ ...base, ...NEVER_CHECKED }]
    const [first] = this.#violations
    if (first === undefined) return [{ ...base, ok: true, detail: `${this.#scrapes} scrapes` }]
    return [{ ...base, ok: false, detail: `${this.#violations.length} of ${this.#scrapes} scrapes, first ${first}` }]
  }
}

/** Lists the series of these families that have changed or disappeared. */
function changed(families: RegExp, before: Metrics | undefined, now: Metrics | undefined): string[] {
  return [...(before?.exposition.series ?? [])].flatMap(([key, { family, value }]) => {
    const current = now?.exposition.series.get(key)?.value
    return current === value || !families.test(family) ? [] : [`${key} was ${value} and is ${current ?? 'absent'}`]
  })
}

/** Event -> its count, summed over all components. */
export function eventsOf(metrics: Metrics | undefined): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const { labels, value } of metrics?.all('kafka_ha_log_events_total') ?? []) {
    const event = labels['event'] ?? ''
    counts.set(event, (counts.get(event) ?? 0) + value)
  }
  return counts
}

export class InLogsWatch implements Watch {
  readonly #expected: InLogs
  readonly #shownAfterS = new Map<string, number>()
  readonly #wrong = new Map<string, string>()
  #hasBegun = false
  #isActDone = false

  constructor(expected: InLogs) {
    this.#expected = expected
  }

  step({ cause, at, acts, metrics }: Moment): void {
    const { since, until, never = [], nothingBut } = this.#expected
    const act = acts.get(since)
    this.#isActDone = act?.endedAt !== undefined
    if (cause !== 'scrape' || act === undefined || metrics === undefined) return
    if (until !== undefined && acts.has(until)) return
    this.#hasBegun = true
    const seconds = (at - act.startedAt) / 1000
    const before = eventsOf(act.metrics)
    for (const [event, count] of eventsOf(metrics)) {
      if (count <= (before.get(event) ?? 0) || this.#shownAfterS.has(event)) continue
      this.#shownAfterS.set(event, seconds)
      const isForbidden = nothingBut === undefined ? never.includes(event) : !nothingBut.includes(event)
      if (isForbidden) this.#wrong.set(event, `${event} counted at +${seconds.toFixed(1)} s`)
    }
  }

  /**
   * The expected events that have not shown yet. Only the act that ends the period waits for them, because an event may
   * need further acts within the period.
   */
  awaited(act: string | undefined): readonly string[] {
    const { until, shows = [] } = this.#expected
    return act === until && this.#isActDone ? shows.filter((event) => !this.#shownAfterS.has(event)) : []
  }

  checks(): readonly Check[] {
    const { since, shows = [], never = [], nothingBut } = this.#expected
    const seen = shows.map((event): Check => {
      const base = { kind: 'logs', name: `${since} -> ${event} is counted` } as const
      const seconds = this.#shownAfterS.get(event)
      if (seconds !== undefined) return { ...base, ok: true, seconds }
      return { ...base, ...(this.#isActDone ? { ok: false, detail: 'never counted' } : NEVER_CHECKED) }
    })
    if (never.length === 0 && nothingBut === undefined) return seen
    const which = nothingBut === undefined ? `no ${never.join(', ')}` : `only ${nothingBut.join(', ')}`
    const base = { kind: 'logs', name: `${since}: ${which}` } as const
    if (!this.#hasBegun) return [...seen, { ...base, ...NEVER_CHECKED }]
    return [...seen, { ...base, ok: this.#wrong.size === 0, detail: [...this.#wrong.values()].join('\n') }]
  }
}

/**
 * The predicted expiry may change until a poll begins this long after the act. A broker's last heartbeat reaches the
 * ZooKeeper leader only with a follower's next ping.
 */
const STABLE_AFTER_MS = 3500
/** ZooKeeper prints the expiry in whole seconds. */
const ACCURACY_S = 2
const EXPIRY = 'kafka_ha_broker_session_expiry_timestamp_seconds'

/**
 * Checks the predicted expiry of a broker's session. ZooKeeper may expire a session late on a busy machine, but never
 * early. So the unregistration shows whether a prediction is too late, and the session timeout whether it is too early.
 */
export class AnnouncedWatch implements Watch {
  readonly #announced: Announced
  readonly #sessionS: number
  #expiry: { readonly at: number; readonly basis: string } | undefined
  #moved: string | undefined
  /** Both in Unix seconds. */
  #actAt: number | undefined
  #goneAt: number | undefined

  constructor(announced: Announced, sessionTimeoutMs: number) {
    this.#announced = announced
    this.#sessionS = sessionTimeoutMs / 1000
  }

  step(moment: Moment): void {
    const { at, unix, cause, acts, metrics } = moment
    const begun = acts.get(this.#announced.act)?.startedAt
    if (begun === undefined || cause !== 'scrape' || metrics === undefined || this.#goneAt !== undefined) return
    if (polledAt(moment) - begun < STABLE_AFTER_MS) return
    this.#actAt ??= unix - (at - begun) / 1000
    const broker = String(this.#announced.broker)
    const [shown] = metrics.all(EXPIRY, { broker })
    if (shown !== undefined) {
      // A network cut is detected late, so the exporter shows an estimate until the next `dump`. The value from the
      // `dump` may replace it.
      if (this.#expiry?.basis === 'estimate' && shown.labels['basis'] === 'dump') this.#expiry = undefined
      this.#expiry ??= { at: shown.value, basis: shown.labels['basis'] ?? '' }
      if (Math.abs(shown.value - this.#expiry.at) > 0.5)
        this.#moved ??= `from ${this.#expiry.at} to ${shown.value} at +${((at - begun) / 1000).toFixed(1)} s`
    }
    const registered = metrics.value('kafka_ha_broker_registered', { broker })
    if (registered === 0 && metrics.all('kafka_ha_broker_session', { broker }).length === 0) this.#goneAt = unix
  }

  checks(): readonly Check[] {
    const { broker, act } = this.#announced
    const stable = {
      kind: 'rule',
      name: `${act}: the session of broker ${broker} has a stable predicted expiry`,
    } as const
    if (this.#actAt === undefined) return [{ ...stable, ...NEVER_CHECKED }]
    if (this.#expiry === undefined) return [{ ...stable, ok: false, detail: 'none was shown' }]
    const { at, basis } = this.#expiry
    const [predictedS, goneS] = [at - this.#actAt, (this.#goneAt ?? NaN) - this.#actAt]
    // A broker sends a heartbeat after a third of its session timeout. An estimate may be late by that third.
    const isEarly = predictedS < (this.#sessionS * 2) / 3 - ACCURACY_S
    const isLate = predictedS > goneS + ACCURACY_S + (basis === 'estimate' ? this.#sessionS / 3 : 0)
    return [
      { ...stable, ok: this.#moved === undefined, detail: this.#moved ?? '' },
      {
        kind: 'rule',
        name: `${act}: the predicted expiry agrees with the unregistration of broker ${broker}`,
        ok: this.#goneAt !== undefined && !isEarly && !isLate,
        detail: `predicted for +${predictedS.toFixed(1)} s, unregistered at +${goneS.toFixed(1)} s`,
      },
    ]
  }
}
