/** Keeps what Prometheus' rules read from the exporter: the decision on each alert, and the texts of those that fire. */
import { createHash } from 'node:crypto'
import type { Decisions } from '../../engine/tracking/alert-lifecycle/alert-decision.ts'
import { nextDecisions, noDecisions } from '../../engine/tracking/alert-lifecycle/decisions.ts'
import { limited } from '../../engine/tracking/alert-lifecycle/limits.ts'
import {
  alertKeyOf,
  withInherited,
  type Alert,
  type InheritedAlert,
} from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { HeldAlerts, type ReportedAlert } from '../../engine/tracking/alert-lifecycle/held.ts'
import { alertSection } from '../state-file/alerts-section.ts'
import type { State } from '../../engine/store.ts'
import { isAboutGroup, isRouted, type AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import { areProbesCurrent } from '../../engine/situation.ts'
import { alertTextOf, isFixedByNextSteps } from './alert-text.ts'
import { affectedOf, briefOf, type AlertBrief } from './brief.ts'
import { chatSafe } from './chat-safe.ts'
import { groupUrlOf, type RuleLinks } from './links.ts'

export interface RuleText extends AlertSubject {
  /**
   * Identifies this version of the text, and changes with the content. The id keeps the pieces of two versions apart: a
   * series that ends while Prometheus restarts stays visible for 5 minutes, and its piece of the old text would
   * otherwise become part of the new one.
   */
  readonly id: number
  /** The parts of the description whose change gives the text a new version. */
  readonly problem: string
  readonly advice: string
  readonly affected: string
  readonly brief: AlertBrief
  readonly incidentUrl: string
  /** The page of the consumer group, or the one with the current steps. */
  readonly pageUrl: string
  /** The alert's section of the runbook. */
  readonly runbookUrl: string
  /** When all figures in the text were last accurate (Unix ms). */
  readonly trueAt: number
}

interface Worded {
  readonly text: RuleText
  readonly gist: string
  readonly at: number
  /** The newest text of the fault while it was known to hold. */
  readonly lastSeen: RuleText | undefined
  readonly replaced: readonly Retired[]
}

/** A text that was replaced, or whose alert resolved, at this time (monotonic ms). */
interface Retired {
  readonly text: RuleText
  readonly at: number
}

/**
 * How often the alerts are decided, as for direct alerts. Each scrape decides them too, so this interval matters only
 * between scrapes.
 */
const intervalMs = 5_000
/**
 * How long a replaced text is still exported. An alert's annotations may be looked up after the scrape that replaced
 * its id.
 */
const keepReplacedMs = 60_000
const maxReplaced = 3

/**
 * How long a text is kept if only its figures have changed. Keeping it limits the number of series, because each new
 * text starts new ones. The time is a minute, which is how often Prometheus resends an alert, and grows to 10 minutes
 * if many alerts fire.
 */
const keepFiguresMs = (alerts: number): number => Math.min(Math.max(60_000, 3_000 * alerts), 600_000)
/**
 * How long the text of a group's alert may be kept as long as its advice stays the same. Other changes are ignored for
 * this time, because the worst partition of a slow group changes with every poll.
 */
const maxKeepGroupTextMs = 120_000

/**
 * Masks the counts and durations in a text, so that only their number of digits remains. The ids of servers, offsets
 * and the digits in names stay.
 */
export function withoutFigures(text: string): string {
  return text.replaceAll(
    /((?:broker|controller|server|offset)s? (?:\d+|, | and )+|[a-z_][\w.:-]*)|\d[\d,]*(?:\.\d+)?/gi,
    (figure, name?: string) => name ?? '#'.repeat(figure.length),
  )
}

export class AlertsForRules {
  /**
   * The state file's section with the firing alerts of consumer groups and silent topics. Prometheus keeps an alert
   * firing until its subject is reported as inactive. Healthy groups and topics have no such series, so a new process
   * must know which of them were alerting.
   */
  readonly section = alertSection(
    'ruleAlerts',
    () => [...this.#restored, ...this.#decisions.alerts.any.filter(({ name }) => isRouted(name))],
    (restored) => {
      this.#restored = restored
      this.#setAlerts(this.#decisions.alerts.any.filter(({ isInherited }) => isInherited !== true))
    },
  )
  readonly held = new HeldAlerts()
  #restored: readonly InheritedAlert[] = []
  readonly #salt: string
  readonly #waits: () => ReadonlyMap<string, number>
  #decisions = noDecisions
  #decided: State | undefined
  #texts: ReadonlyMap<string, Worded> = new Map()
  /** The alerts that fired when the texts were last built, including those without a text. */
  #firingKeys: ReadonlySet<string> = new Set()
  /** The links that the last scrape used. Undefined before the first scrape, when no text is needed. */
  #links: RuleLinks | undefined
  #ofResolved: readonly Retired[] = []
  /**
   * The state for which the texts were last built. The reference is weak, because an old state holds the offsets of all
   * groups.
   */
  #worded: WeakRef<State> | undefined

  /** `salt` must differ between exporters and between clusters. */
  constructor(salt: string, waits: () => ReadonlyMap<string, number> = () => new Map()) {
    this.#salt = salt
    this.#waits = waits
  }

  /**
   * The latest decisions, without making new ones. The status uses this, because refreshing a page must not cause a
   * decision.
   */
  get latest(): Decisions {
    return this.#decisions
  }

  /** Called once a second. */
  tick(state: State): void {
    if (state.at.mono - (this.#decided?.at.mono ?? -Infinity) < intervalMs) return
    this.decisions(state)
    // Build the text of a new alert now, because its notification needs one. By the next scrape its fault may be
    // unknown again, as in a coordinator's failover.
    const isNew = (alert: ReportedAlert): boolean => alert.isFiring && !this.#firingKeys.has(alertKeyOf(alert))
    if (this.#links !== undefined && this.held.reported.some(isNew)) this.#update(state, this.#links)
  }

  /**
   * Decides the alerts for `state`, if it is newer than the last one. A slow scrape may still render an older state. It
   * gets the newer decisions, because time must not run backwards.
   */
  decisions(state: State): Decisions {
    const isNewer = state !== this.#decided && state.at.mono >= (this.#decided?.at.mono ?? -Infinity)
    if (!isNewer) return this.#decisions
    if (this.#restored.length > 0) this.#setAlerts(withInherited(this.#decisions.alerts.any, this.#restored, state.at))
    this.#restored = []
    this.#decisions = areProbesCurrent(state)
      ? nextDecisions(this.#decisions, state, this.#waits())
      : { ...this.#decisions, known: noDecisions.known, unchecked: noDecisions.unchecked }
    this.#decided = state
    this.held.take(this.#decisions, state.at.mono)
    return this.#decisions
  }

  /** The texts of the firing alerts, by `alertKeyOf`. An alert beyond the limit of limits.ts has none. */
  texts(state: State, links: RuleLinks = {}): ReadonlyMap<string, { readonly text: RuleText }> {
    this.#update(state, links)
    return this.#texts
  }

  /** The texts that were replaced or resolved within `keepReplacedMs`, as of the last call of `texts`. */
  replacedTexts({ at: now }: State): readonly RuleText[] {
    const replaced = [...[...this.#texts.values()].flatMap((worded) => worded.replaced), ...this.#ofResolved]
    return replaced.filter(({ at }) => now.mono - at < keepReplacedMs).map(({ text }) => text)
  }

  #setAlerts(any: readonly Alert[]): void {
    this.#decisions = { ...this.#decisions, alerts: { ...this.#decisions.alerts, any } }
  }

  #update(state: State, links: RuleLinks): void {
    this.#links = links
    const decisions = this.decisions(state)
    const decided = this.#decided ?? state
    if (decided === this.#worded?.deref()) return
    const firing = keyed([...undecidedAlerts(this.held, decisions, decided), ...firingAlerts(decisions)])
    const alerts = limited(
      [...firing.values()],
      [...this.#texts.values()].map(({ text }) => text),
    )
    this.#firingKeys = new Set(firing.keys())
    const keepMs = keepFiguresMs(alerts.length)
    const before = this.#texts
    this.#texts = new Map(alerts.map((alert) => [alertKeyOf(alert), this.#word(alert, decided, links, keepMs)]))
    this.#retire(before, decided.at.mono)
    this.#worded = new WeakRef(decided)
  }

  /**
   * Keeps the texts of resolved alerts for a while. Alertmanager's "resolved" notification has the annotations of the
   * last evaluation, and needs the links of these texts.
   */
  #retire(before: ReadonlyMap<string, Worded>, now: number): void {
    const resolved = [...before].filter(([key]) => !this.#texts.has(key)).map(([, { text }]) => ({ text, at: now }))
    // Drop the old text of an alert that fires again. The new text may get the same id, which would duplicate its
    // series.
    const isKept = ({ text, at }: Retired): boolean => now - at < keepReplacedMs && !this.#texts.has(alertKeyOf(text))
    this.#ofResolved = [...this.#ofResolved, ...resolved].filter(isKept)
  }

  #word(alert: Alert, state: State, links: RuleLinks, keepMs: number): Worded {
    const { name, labels } = alert
    const key = alertKeyOf(alert)
    const [kept, at] = [this.#texts.get(key), state.at.mono]
    const earlierText = alert.holds === undefined ? kept?.lastSeen : undefined
    const content = contentOf(alert, state, links, earlierText?.problem)
    const id = idOf([this.#salt, key, content])
    const text = { name, labels, id, ...content, trueAt: earlierText?.trueAt ?? state.at.wall }
    const lastSeen = alert.holds === true ? text : earlierText
    if (kept?.text.id === id) return { ...kept, text, lastSeen }

    const gist = gistOf(content)
    if (kept !== undefined && at - kept.at < keepMs) {
      const isSameForGroup =
        isAboutGroup(name) && kept.text.advice === content.advice && at - kept.at < maxKeepGroupTextMs
      if (kept.gist === gist || (isSameForGroup && kept.text.brief.ended === content.brief.ended))
        return { ...kept, lastSeen }
    }
    const earlier = kept === undefined ? [] : [{ text: kept.text, at }, ...kept.replaced]
    const replaced = earlier.filter((each) => each.text.id !== id).slice(0, maxReplaced)
    return { text, gist, at, lastSeen, replaced }
  }
}

type Content = Omit<RuleText, keyof AlertSubject | 'id' | 'trueAt'>

/**
 * Builds the content of an alert's text. `lastSeen` is the earlier description of a problem that cannot be checked now.
 * The earlier steps are not kept, because they may do harm by now.
 */
function contentOf(alert: Alert, state: State, links: RuleLinks, lastSeen?: string): Content {
  const { clusterUrl, incidentUrl = '', runbookUrl } = links
  const { name, labels, holds } = alert
  const current = alertTextOf(alert, state)
  const words = lastSeen === undefined ? current : { ...current, text: `${lastSeen} This cannot be checked now.` }
  const hasSteps = holds === true && isFixedByNextSteps(name)
  const statusUrl = clusterUrl && `${clusterUrl}/`
  return {
    problem: chatSafe(words.text),
    advice: chatSafe(words.advice),
    affected: hasSteps ? affectedOf(state) : '',
    brief: briefOf(alert, words, state),
    incidentUrl: isFixedByNextSteps(name) ? incidentUrl : '',
    pageUrl: (isAboutGroup(name) ? groupUrlOf(clusterUrl, labels['consumergroup']) : statusUrl) ?? '',
    runbookUrl: runbookUrl === undefined ? '' : `${runbookUrl}#${name.toLowerCase()}`,
  }
}

/** The content without the figures of the problem. One text can stand for another if their gists are equal. */
function gistOf({ problem, brief, ...rest }: Content): string {
  return JSON.stringify([withoutFigures(problem), brief.first_steps, rest])
}

/** Sorts the alerts whose fault still holds last, so that their text wins if two faults fire one alert. */
function holdingLast(alerts: readonly Alert[]): readonly Alert[] {
  return alerts.toSorted((a, b) => Number(a.holds === true) - Number(b.holds === true))
}

function firingAlerts({ known, alerts }: Decisions): readonly Alert[] {
  const byKey = { any: keyed(alerts.any), all: keyed(alerts.all) }
  const firing = known.filter(({ state }) => state === 'firing')
  return holdingLast(firing.flatMap((decision) => byKey[decision.agreement].get(alertKeyOf(decision)) ?? []))
}

/**
 * Builds an `Alert` for each alert that the rules keep firing, even if this process has not decided on `firing`.
 * A new process may already see the fault while its own wait is still running.
 */
function undecidedAlerts(held: HeldAlerts, { known, alerts }: Decisions, { at }: State): readonly Alert[] {
  const pending = new Set(known.filter(({ state }) => state === 'pending').map(alertKeyOf))
  const seen = keyed([...alerts.any, ...alerts.all].filter((alert) => alert.holds === true))
  return held.reported
    .filter(({ isFiring }) => isFiring)
    .map(({ name, labels }) => {
      const key = alertKeyOf({ name, labels })
      const unknown = { name, labels, holds: undefined, since: at.mono, startsAt: undefined }
      return (pending.has(key) ? seen.get(key) : undefined) ?? unknown
    })
}

/** Hashes content to a number of 12 digits, which every time series database stores exactly. */
function idOf(content: unknown): number {
  return 1e11 + (createHash('sha256').update(JSON.stringify(content)).digest().readUIntBE(0, 6) % 9e11)
}

function keyed(alerts: readonly Alert[]): ReadonlyMap<string, Alert> {
  return new Map(alerts.map((alert) => [alertKeyOf(alert), alert]))
}
