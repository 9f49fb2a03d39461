/** Keeps what Prometheus' rules read from the exporter: the decision on each alert, and the texts of those that fire. */
import { createHash } from 'node:crypto'
import { steadyAdviceOf } from '../advice/full-advice.ts'
import { nextSteps } from '../advice/next-steps.ts'
import { nextDecisions, noDecisions, type Decisions } from '../alert-lifecycle/decisions.ts'
import { deferralsOf, type Deferral } from '../alert-lifecycle/deferrals.ts'
import { alertKeyOf, withInherited, type Alert, type InheritedAlert } from '../alert-lifecycle/alerts.ts'
import { HeldAlerts } from '../alert-lifecycle/held.ts'
import { memoize } from '../model/memoize.ts'
import { alertSection } from '../state/alerts-section.ts'
import type { State } from '../state/store.ts'
import { alertRules, isAboutGroup, type AlertSubject } from '../verdicts/faults/alerts.ts'
import { areProbesCurrent } from '../verdicts/situation.ts'
import { alertTextOf, isFixedByNextSteps } from './alert-text.ts'
import { groupUrlOf } from './links.ts'
import { affectedOf, chatSafe, type Parts } from './outgoing-alerts.ts'

/** Both need an external URL, because a container's host name would give a dead link. */
export interface Links {
  readonly clusterUrl?: string | undefined
  /** The report of the incident that is open now. */
  readonly incidentUrl?: string | undefined
}

export interface RuleText extends AlertSubject, Parts {
  /**
   * Changes with the content: a series that ends while Prometheus restarts stays visible for 5 minutes, and its piece
   * must not become part of the next text.
   */
  readonly id: number
  readonly incidentUrl: string
  /** The page of the consumer group, or the one with the current steps. */
  readonly pageUrl: string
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
  readonly replaced: readonly { readonly text: RuleText; readonly at: number }[]
}

/** As for direct alerts. A scrape decides too, so this only times the waits between scrapes. */
const intervalMs = 5_000
/** Each new text is a new series, so a text whose figures alone have changed is kept for this long. */
const keepFiguresMs = 600_000
/** The worst partition of a slow group changes with every poll. Its text is kept for this long, unless the advice changes. */
const keepGroupTextMs = 120_000
/** A rule may look up an id that another group of rules recorded an evaluation ago, so a replaced text stays for this long. */
const keepReplacedMs = 60_000
const maxReplaced = 3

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
  #deferrals: readonly Deferral[] | undefined
  #texts: ReadonlyMap<string, Worded> = new Map()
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
    if (state.at.mono - (this.#decided?.at.mono ?? -Infinity) >= intervalMs) this.decisions(state)
  }

  /** A slow scrape may still render an older state. It gets the newer decisions, because time must not run backwards. */
  decisions(state: State): Decisions {
    const isNewer = state !== this.#decided && state.at.mono >= (this.#decided?.at.mono ?? -Infinity)
    if (!isNewer) return this.#decisions
    if (this.#restored.length > 0) this.#setAlerts(withInherited(this.#decisions.alerts.any, this.#restored, state.at))
    this.#restored = []
    this.#decisions = areProbesCurrent(state)
      ? nextDecisions(this.#decisions, state, this.#waits())
      : { ...noDecisions, alerts: this.#decisions.alerts }
    this.#decided = state
    this.#deferrals = undefined
    this.held.take(this.#decisions, () => this.deferrals(state), state.at.mono)
    return this.#decisions
  }

  deferrals(state: State): readonly Deferral[] {
    const decisions = this.decisions(state)
    const decided = this.#decided ?? state
    return (this.#deferrals ??= areProbesCurrent(decided) ? deferralsOf(decided, decisions, this.#waits()) : [])
  }

  texts(state: State, links: Links = {}): readonly RuleText[] {
    const decisions = this.decisions(state)
    const decided = this.#decided ?? state
    if (decided !== this.#worded?.deref()) {
      const firing = decisions.known.filter(({ state }) => state === 'firing')
      const byKey = { any: keyed(decisions.alerts.any), all: keyed(decisions.alerts.all) }
      const alerts = firing.flatMap((decision) => byKey[decision.agreement].get(alertKeyOf(decision)) ?? [])
      // If two faults fire one alert, a fault that still holds has the better text.
      alerts.sort((a, b) => Number(a.holds === true) - Number(b.holds === true))
      this.#texts = new Map(alerts.map((alert) => [alertKeyOf(alert), this.#word(alert, decided, links)]))
      this.#newSteps = this.#compareSteps(decided)
      this.#worded = new WeakRef(decided)
    }
    return [...this.#texts.values()].map(({ text }) => text)
  }

  /** As of the last call of `texts`. */
  get newSteps(): NewSteps | undefined {
    return this.#newSteps
  }

  /** As of the last call of `texts`. */
  replacedTexts({ at: now }: State): readonly RuleText[] {
    const replaced = [...this.#texts.values()].flatMap((worded) => worded.replaced)
    return replaced.filter(({ at }) => now.mono - at < keepReplacedMs).map(({ text }) => text)
  }

  #setAlerts(any: readonly Alert[]): void {
    this.#decisions = { ...this.#decisions, alerts: { ...this.#decisions.alerts, any } }
  }

  #word(alert: Alert, state: State, { clusterUrl, incidentUrl = '' }: Links): Worded {
    const { name, labels, holds } = alert
    const key = alertKeyOf(alert)
    const { text, advice } = alertTextOf(alert, state)
    const hasSteps = holds === true && isFixedByNextSteps(name)
    const parts = {
      problem: chatSafe(text),
      advice: chatSafe(advice),
      affected: hasSteps ? affectedOf(state) : '',
      todo: hasSteps ? stepsOf(state) : '',
    }
    const links = {
      incidentUrl: isFixedByNextSteps(name) ? incidentUrl : '',
      pageUrl:
        !isAboutGroup(name) && clusterUrl !== undefined
          ? `${clusterUrl}/`
          : (groupUrlOf(clusterUrl, labels['consumergroup']) ?? ''),
    }
    const gist = JSON.stringify({ ...parts, ...links, problem: withoutFigures(parts.problem) })
    const [kept, at] = [this.#texts.get(key), state.at.mono]
    if (kept?.gist === gist && at - kept.at < keepFiguresMs) return kept
    if (isAboutGroup(name) && kept?.text.advice === parts.advice && at - kept.at < keepGroupTextMs) return kept
    const id = idOf([this.#salt, key, parts, links])
    const earlier = kept === undefined ? [] : [{ text: kept.text, at }, ...kept.replaced]
    const replaced = earlier.filter((each) => each.text.id !== id).slice(0, maxReplaced)
    return { text: { name, labels, id, ...parts, ...links }, gist, at, replaced }
  }

  /** Only actions count. A wait or a caution that changes is not worth a notification. */
  #compareSteps(state: State): NewSteps | undefined {
    const withSteps = [...this.#texts.values()].map(({ text }) => text).filter(({ todo }) => todo !== '')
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

/** 12 digits, which every time series database keeps exactly. */
function idOf(content: unknown): number {
  return 1e11 + (createHash('sha256').update(JSON.stringify(content)).digest().readUIntBE(0, 6) % 9e11)
}

function keyed(alerts: readonly Alert[]): ReadonlyMap<string, Alert> {
  return new Map(alerts.map((alert) => [alertKeyOf(alert), alert]))
}
