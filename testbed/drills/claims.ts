/**
 * Checks a scenario's claims about /metrics at every scrape:
 * - bounds: values that must appear within a time limit
 * - holds: values that must stay throughout a period
 * - log events
 * - the predicted session expiry
 */
import { parseSelector, type Metrics } from './exposition.ts'
import { Lateness } from './retry.ts'
import type { Announced, Bound, Check, Claim, Hold, InLogs, Moment, Shown, Since } from './scenario.ts'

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

/** Returns one line for each claim that does not hold. `side` selects the exporter that runs inside that node. */
export function unmet(shows: Shown, moment: Moment, side?: number): string[] {
  const metrics = side === undefined ? moment.metrics : moment.sides.get(side)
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

function isScrapeOf(side: number | undefined, { cause }: Moment): boolean {
  return cause === (side === undefined ? 'scrape' : 'side')
}

export class BoundWatch {
  readonly #bound: Bound
  readonly #beginning: (moment: Moment) => number | undefined
  #begun: number | undefined
  #shownAt: number | undefined
  /** Of the scrape that came closest. The last one is from after the repair, when every value differs. */
  #unmet: readonly string[] | undefined
  #isActDone = false

  constructor(bound: Bound) {
    this.#bound = bound
    this.#beginning = beginningOf(bound.since)
  }

  step(moment: Moment): void {
    this.#begun = this.#beginning(moment)
    this.#isActDone = moment.acts.get(this.#bound.since.act)?.endedAt !== undefined
    if (this.#begun === undefined || this.#shownAt !== undefined) return
    // Ignore scrapes that completed before the time limit started.
    const { side, shows } = this.#bound
    if (!isScrapeOf(side, moment) || moment.at < this.#begun) return
    const lines = unmet(shows, moment, side)
    const hasFailed = side === undefined && moment.metrics === undefined
    if (!hasFailed && lines.length < (this.#unmet?.length ?? Infinity)) this.#unmet = lines
    if (lines.length === 0) this.#shownAt = moment.at
  }

  checks(): readonly Check[] {
    const { name, withinS } = this.#bound
    const measured = { begun: this.#begun, shownAt: this.#shownAt, isActDone: this.#isActDone }
    return [{ kind: 'bound', name, withinS, ...inTime(measured, withinS, this.#unmet ?? ['never scraped']) }]
  }
}

interface Measured {
  readonly begun: number | undefined
  readonly shownAt: number | undefined
  /** False if the act itself failed, for example because a broker did not start. */
  readonly isActDone: boolean
}

function inTime(
  { begun, shownAt, isActDone }: Measured,
  withinS: number,
  wrong: readonly string[],
): Pick<Check, 'ok' | 'failure' | 'seconds' | 'detail'> {
  if (begun === undefined) return { ok: false, failure: 'setup', detail: 'the start of the bound never occurred' }
  if (shownAt === undefined)
    return { ok: false, ...(!isActDone && { failure: 'setup' }), detail: `never shown: ${wrong.join('; ')}` }
  const seconds = (shownAt - begun) / 1000
  return seconds <= withinS ? { ok: true, seconds } : { ok: false, failure: 'late', seconds }
}

export class HoldWatch {
  readonly #hold: Hold
  readonly #beginning: (moment: Moment) => number | undefined
  #scrapes = 0
  readonly #violations: string[] = []
  readonly #lateness: Lateness

  constructor(hold: Hold) {
    this.#hold = hold
    this.#lateness = new Lateness(hold.afterS)
    this.#beginning = beginningOf(hold.since)
  }

  step(moment: Moment): void {
    const begun = this.#beginning(moment)
    const { side, given, shows, keeps, until, afterS, since } = this.#hold
    if (begun === undefined || !isScrapeOf(side, moment)) return
    // Failed scrapes are reported by `ScrapeWatch`.
    if ((until !== undefined && moment.acts.has(until)) || (side === undefined && moment.metrics === undefined)) return
    if (given !== undefined && unmet(given, moment, side).length > 0) return
    const before = moment.acts.get(since.act)?.metrics
    const lines = [
      ...unmet(shows, moment, side),
      ...(keeps === undefined ? [] : changed(keeps, before, moment.metrics)),
    ]
    const seconds = (moment.at - begun) / 1000
    const sample = this.#lateness.sample(seconds, lines.length === 0)
    if (seconds < afterS) return
    this.#scrapes++
    if (lines.length === 0) return
    this.#lateness.violated(sample)
    this.#violations.push(`+${seconds.toFixed(1)} s: ${lines.join('; ')}`)
  }

  checks(): readonly Check[] {
    const base = { kind: 'hold', name: this.#hold.name } as const
    if (this.#scrapes === 0) return [{ ...base, ok: false, failure: 'setup', detail: 'was never checked' }]
    const [first] = this.#violations
    if (first === undefined) return [{ ...base, ok: true, detail: `${this.#scrapes} scrapes` }]
    const detail = `${this.#violations.length} of ${this.#scrapes} scrapes, first ${first}`
    return [{ ...base, ok: false, ...this.#lateness.failure, detail }]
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

/**
 * Added to the session timeout. ZooKeeper rounds the expiry up to a tick (3 s), and the exporter then has to read the
 * log line.
 */
const EXPIRY_SLACK_S = 6

export class InLogsWatch {
  readonly #expected: InLogs
  readonly #sessionS: number
  readonly #shownAt = new Map<string, number>()
  readonly #wrong = new Map<string, string>()
  #begun: number | undefined
  #isActDone = false

  constructor(expected: InLogs, sessionTimeoutMs: number) {
    this.#expected = expected
    this.#sessionS = sessionTimeoutMs / 1000
  }

  step({ cause, at, acts, metrics }: Moment): void {
    const { since, until, shows = {}, never = [], nothingBut } = this.#expected
    const act = acts.get(since)
    this.#isActDone = act?.endedAt !== undefined
    if (cause !== 'scrape' || act === undefined || metrics === undefined) return
    if (until !== undefined && acts.has(until)) return
    this.#begun = act.startedAt
    const [before, now] = [eventsOf(act.metrics), eventsOf(metrics)]
    for (const [event, count] of now) {
      if (count <= (before.get(event) ?? 0)) continue
      if (event in shows && !this.#shownAt.has(event)) this.#shownAt.set(event, at)
      const isForbidden = nothingBut === undefined ? never.includes(event) : !nothingBut.includes(event)
      if (isForbidden && !this.#wrong.has(event))
        this.#wrong.set(event, `${event} counted at +${((at - act.startedAt) / 1000).toFixed(1)} s`)
    }
  }

  checks(): readonly Check[] {
    const { since, shows = {}, never = [], nothingBut } = this.#expected
    const seen = Object.entries(shows).map(([event, within]): Check => {
      const withinS = within === 'expiry' ? this.#sessionS + EXPIRY_SLACK_S : within
      const name = `${since} -> ${event} is counted`
      const measured = { begun: this.#begun, shownAt: this.#shownAt.get(event), isActDone: this.#isActDone }
      return { kind: 'logs', name, withinS, ...inTime(measured, withinS, [event]) }
    })
    if (never.length === 0 && nothingBut === undefined) return seen
    const which = nothingBut === undefined ? `no ${never.join(', ')}` : `only ${nothingBut.join(', ')}`
    const base = { kind: 'logs', name: `${since}: ${which}` } as const
    if (this.#begun === undefined)
      return [...seen, { ...base, ok: false, failure: 'setup', detail: 'was never checked' }]
    return [...seen, { ...base, ok: this.#wrong.size === 0, detail: [...this.#wrong.values()].join('\n') }]
  }
}

/**
 * The predicted expiry may still change for this long. A broker's last heartbeat reaches the ZooKeeper leader only with
 * a follower's next ping, and the exporter sees it one poll later.
 */
const STABLE_AFTER_MS = 3500
const GONE_WITHIN_S = 2
/** The delay to record if the broker was never unregistered. It exceeds every time limit. */
const NEVER = Infinity
/** ZooKeeper's leader rounds the expiry up to a tick, and an estimate cannot know by how much. */
const TICK_S = 3
const EXPIRY = 'kafka_ha_broker_session_expiry_timestamp_seconds'

export class AnnouncedWatch {
  readonly #announced: Announced
  #expiry: { readonly at: number; readonly basis: string } | undefined
  #moved: string | undefined
  #goneAt: number | undefined
  #hasBegun = false

  constructor(announced: Announced) {
    this.#announced = announced
  }

  step({ at, unix, cause, acts, metrics }: Moment): void {
    const begun = acts.get(this.#announced.act)?.startedAt
    if (begun === undefined || cause !== 'scrape' || metrics === undefined || this.#goneAt !== undefined) return
    if (at - begun < STABLE_AFTER_MS) return
    this.#hasBegun = true
    const broker = String(this.#announced.broker)
    const [shown] = metrics.all(EXPIRY, { broker })
    if (shown !== undefined) {
      // A cut shows late, and an estimate stands in until the next dump. That dump is then held to the tighter bound.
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
    const stableName = `${act}: the session of broker ${broker} has a stable predicted expiry`
    if (!this.#hasBegun)
      return [{ kind: 'rule', name: stableName, ok: false, failure: 'setup', detail: 'was never checked' }]
    if (this.#expiry === undefined) return [{ kind: 'rule', name: stableName, ok: false, detail: 'none was shown' }]
    const { at, basis } = this.#expiry
    const isEstimate = basis === 'estimate'
    const withinS = GONE_WITHIN_S + (isEstimate ? TICK_S : 0)
    const seconds = this.#goneAt === undefined ? NEVER : this.#goneAt - at
    // An estimate may be late by the time since the broker's last heartbeat, which is up to a third of the session
    // timeout.
    const isInTime = seconds <= withinS && (isEstimate || seconds >= -GONE_WITHIN_S)
    const isLate = this.#goneAt !== undefined && seconds > withinS
    const name = `${act}: the predicted expiry -> broker ${broker} is unregistered`
    return [
      { kind: 'rule', name: stableName, ok: this.#moved === undefined, detail: this.#moved ?? '' },
      { kind: 'bound', name, withinS, ok: isInTime, ...(isLate && { failure: 'late' }), seconds },
    ]
  }
}
