/** Keeps what Prometheus' rules read from the exporter: the decision on each alert, and the texts of those that fire. */
import { createHash } from 'node:crypto'
import { steadyAdviceOf } from '../../answers/advice/full-advice.ts'
import { nextSteps } from '../../answers/advice/next-steps.ts'
import { nextDecisions, noDecisions, type Decisions } from '../../engine/tracking/alert-lifecycle/decisions.ts'
import { deferralsOf, type AlertDeferral } from '../../engine/tracking/alert-lifecycle/deferrals.ts'
import {
  alertKeyOf,
  withInherited,
  type Alert,
  type InheritedAlert,
} from '../../engine/tracking/alert-lifecycle/alerts.ts'
import { HeldAlerts, type ReportedAlert } from '../../engine/tracking/alert-lifecycle/held.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { alertSection } from '../state-file/alerts-section.ts'
import type { State } from '../../engine/store.ts'
import { alertRules, isAboutGroup, type AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import { areProbesCurrent } from '../../engine/situation.ts'
import { alertTextOf, isFixedByNextSteps } from './alert-text.ts'
import { affectedOf, briefOf, type AlertBrief } from './brief.ts'
import { chatSafe } from './chat-safe.ts'
import { groupUrlOf, type RuleLinks } from './links.ts'
import type { Parts } from './outgoing-alerts.ts'

export interface RuleText extends AlertSubject, Parts {
  /**
   * Changes with the content: a series that ends while Prometheus restarts stays visible for 5 minutes, and its piece
   * must not become part of the next text.
   */
  readonly id: number
  readonly brief: AlertBrief
  readonly incidentUrl: string
  /** The page of the consumer group, or the one with the current steps. */
  readonly pageUrl: string
  /** The alert's section of the runbook. */
  readonly runbookUrl: string
  /** When the text was last true in every figure (Unix ms). */
  readonly trueAt: number
}

/** Steps other than those with which the alerts began. `id` is the same on every exporter. */
export interface NewSteps {
  readonly id: number
  readonly text: RuleText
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

/** As for direct alerts. A scrape decides too, so this only times the waits between scrapes. */
const intervalMs = 5_000
/** A rule may look up an id that another group of rules recorded an evaluation ago, so a text outlasts its use by this long. */
const keepReplacedMs = 60_000
const maxReplaced = 3

/**
 * Each new text starts new series, so a text is kept for a while if only its figures have changed: for a minute, which is
 * how often Prometheus resends an alert, and for up to 10 minutes if many alerts fire.
 */
const keepFiguresMs = (alerts: number): number => Math.min(Math.max(60_000, 3_000 * alerts), 600_000)
/** The worst partition of a slow group changes with every poll, so any change but of the advice counts as a figure for this long. */
const maxKeepGroupTextMs = 120_000

const stepsOf = memoize((state: State) => chatSafe(steadyAdviceOf(state)))

/** Leaves only the order of magnitude of counts and durations. The ids of servers, offsets and the digits in names stay. */
export function withoutFigures(text: string): string {
  return text.replaceAll(
    /((?:broker|controller|server|offset)s? (?:\d+|, | and )+|[a-z_][\w.:-]*)|\d[\d,]*(?:\.\d+)?/gi,
    (figure, name?: string) => name ?? '#'.repeat(figure.length),
  )
}

export class AlertsForRules {
  /**
   * Prometheus holds an alert until its subject is reported as inactive. Healthy groups have no such series, so a new
   * process must know which groups were alerting.
   */
  readonly section = alertSection(
    'ruleAlerts',
    () => [...this.#restored, ...this.#decisions.alerts.any.filter(({ name }) => isAboutGroup(name))],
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
  #deferrals: readonly AlertDeferral[] | undefined
  #texts: ReadonlyMap<string, Worded> = new Map()
  /** The texts of the alerts on which the decision is `firing`. The plain rules also hold others. */
  #firingTexts: readonly RuleText[] = []
  /** Those of the last scrape. Without a scrape, no text is needed. */
  #links: RuleLinks | undefined
  #ofResolved: readonly Retired[] = []
  #firstSteps: number | 'changed' | undefined
  #newSteps: NewSteps | undefined
  /** Weak, because an old state holds the offsets of all groups. */
  #worded: WeakRef<State> | undefined

  /** `salt` must differ between exporters and between clusters. */
  constructor(salt: string, waits: () => ReadonlyMap<string, number> = () => new Map()) {
    this.#salt = salt
    this.#waits = waits
  }

  /** For the status, which must not decide anew at each refresh of a page. */
  get latest(): Decisions {
    return this.#decisions
  }

  /** Called once a second. */
  tick(state: State): void {
    if (state.at.mono - (this.#decided?.at.mono ?? -Infinity) < intervalMs) return
    this.decisions(state)
    // A new alert's fault may be unknown again by the next scrape, as in a coordinator's failover. Its page needs a text.
    const isNew = (alert: ReportedAlert): boolean => alert.isFiring && !this.#texts.has(alertKeyOf(alert))
    if (this.#links !== undefined && this.held.reported.some(isNew)) this.#update(state, this.#links)
  }

  /** A slow scrape may still render an older state. It gets the newer decisions, because time must not run backwards. */
  decisions(state: State): Decisions {
    const isNewer = state !== this.#decided && state.at.mono >= (this.#decided?.at.mono ?? -Infinity)
    if (!isNewer) return this.#decisions
    if (this.#restored.length > 0) this.#setAlerts(withInherited(this.#decisions.alerts.any, this.#restored, state.at))
    this.#restored = []
    this.#decisions = areProbesCurrent(state)
      ? nextDecisions(this.#decisions, state, this.#waits())
      : { ...this.#decisions, known: noDecisions.known, unchecked: noDecisions.unchecked }
    this.#decided = state
    this.#deferrals = undefined
    this.held.take(this.#decisions, () => this.deferrals(state), state.at.mono)
    return this.#decisions
  }

  deferrals(state: State): readonly AlertDeferral[] {
    const decisions = this.decisions(state)
    const decided = this.#decided ?? state
    return (this.#deferrals ??= areProbesCurrent(decided) ? deferralsOf(decided, decisions, this.#waits()) : [])
  }

  /** The texts of the alerts on which the decision is `firing`. */
  texts(state: State, links: RuleLinks = {}): readonly RuleText[] {
    this.#update(state, links)
    return this.#firingTexts
  }

  /** The texts of all alerts that the plain rules hold, by `alertKeyOf`. They include those of `texts`. */
  heldTexts(state: State, links: RuleLinks = {}): ReadonlyMap<string, { readonly text: RuleText }> {
    this.#update(state, links)
    return this.#texts
  }

  /** As of the last call of `texts`. */
  get newSteps(): NewSteps | undefined {
    return this.#newSteps
  }

  /** As of the last call of `texts`. */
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
    const firing = firingAlerts(decisions)
    const alerts = [...keyed([...undecidedAlerts(this.held, decisions, decided), ...firing]).values()]
    const keepMs = keepFiguresMs(alerts.length)
    const before = this.#texts
    this.#texts = new Map(alerts.map((alert) => [alertKeyOf(alert), this.#word(alert, decided, links, keepMs)]))
    this.#retire(before, decided.at.mono)
    this.#firingTexts = [...keyed(firing).keys()].flatMap((key) => this.#texts.get(key)?.text ?? [])
    this.#newSteps = this.#compareSteps(decided)
    this.#worded = new WeakRef(decided)
  }

  /** Alertmanager's "resolved" has the annotations of the last evaluation, and needs its links. */
  #retire(before: ReadonlyMap<string, Worded>, now: number): void {
    const resolved = [...before].filter(([key]) => !this.#texts.has(key)).map(([, { text }]) => ({ text, at: now }))
    // An alert that fires again may get the same id, which must not have its series twice.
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

  /** Only actions count. A wait or a caution that changes is not worth a notification. */
  #compareSteps(state: State): NewSteps | undefined {
    const withSteps = this.#firingTexts.filter(({ todo }) => todo !== '')
    const text = withSteps.find(({ name }) => alertRules[name].isUrgent) ?? withSteps[0]
    if (text === undefined) {
      this.#firstSteps = undefined
      return undefined
    }
    const actions = nextSteps(state).filter(({ action }) => action !== 'wait')
    const id = idOf(actions.map((step) => [step.action, step.kind, step.targets.map((target) => target.id)]))
    this.#firstSteps = (this.#firstSteps ?? id) === id ? id : 'changed'
    return this.#firstSteps === 'changed' && actions.length > 0 ? { id, text } : undefined
  }
}

type Content = Omit<RuleText, keyof AlertSubject | 'id' | 'trueAt'>

/** `lastSeen` is the problem as it was, if it cannot be checked now. Its steps are not kept, because they may do harm by now. */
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
    todo: hasSteps ? stepsOf(state) : '',
    brief: briefOf(alert, words, state),
    incidentUrl: isFixedByNextSteps(name) ? incidentUrl : '',
    pageUrl: (isAboutGroup(name) ? groupUrlOf(clusterUrl, labels['consumergroup']) : statusUrl) ?? '',
    runbookUrl: runbookUrl === undefined ? '' : `${runbookUrl}#${name.toLowerCase()}`,
  }
}

/** What must be equal for one text to stand for another. */
function gistOf({ problem, brief, ...rest }: Content): string {
  return JSON.stringify([withoutFigures(problem), brief.first_steps, rest])
}

/** If two faults fire one alert, a fault that still holds has the better text, so it comes last. */
function holdingLast(alerts: readonly Alert[]): readonly Alert[] {
  return alerts.toSorted((a, b) => Number(a.holds === true) - Number(b.holds === true))
}

function firingAlerts({ known, alerts }: Decisions): readonly Alert[] {
  const byKey = { any: keyed(alerts.any), all: keyed(alerts.all) }
  const firing = known.filter(({ state }) => state === 'firing')
  return holdingLast(firing.flatMap((decision) => byKey[decision.agreement].get(alertKeyOf(decision)) ?? []))
}

/** The held alerts as they are known without a decision: a new process may see the fault, and still be in its wait. */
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

/** 12 digits, which every time series database keeps exactly. */
function idOf(content: unknown): number {
  return 1e11 + (createHash('sha256').update(JSON.stringify(content)).digest().readUIntBE(0, 6) % 9e11)
}

function keyed(alerts: readonly Alert[]): ReadonlyMap<string, Alert> {
  return new Map(alerts.map((alert) => [alertKeyOf(alert), alert]))
}
