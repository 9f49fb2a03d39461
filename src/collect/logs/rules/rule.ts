/** Defines a log rule, and the helper with which the rule tables are written. */
import { eventClasses } from '../../../model/facts/log-event.ts'
import type { EventClass, EventFields, LogComponent, LogSeverity } from '../../../model/facts/log-event.ts'
import { wordingOf, type LineSpec, type CompiledLine } from './line-pattern.ts'

/** One kind of event, with the line patterns that match it across Kafka and ZooKeeper versions. */
export interface LogRule {
  /** `zk_session_expired` */
  readonly event: string
  readonly component: LogComponent
  readonly class: EventClass
  readonly severity: LogSeverity
  /** A one-sentence description, shown in docs/reference/log-events.md and in the report of `analyze`. */
  readonly meaning: string
  readonly wordings: readonly CompiledLine[]
  /** Merges repeated lines into one event. */
  readonly once?: Once
}

/** A line repeats an earlier one if the fields in `by` are equal. */
export interface Once {
  readonly by: readonly (keyof EventFields)[]
  /**
   * Only lines whose timestamps are at most this far apart are merged. If undefined, lines are merged until the fields
   * change.
   */
  readonly withinMs?: number
}

/** Rules by event name. */
export type RuleTable = Readonly<Record<string, Omit<LogRule, 'event'>>>

type MakeRule = (meaning: string, lines: readonly LineSpec[], once?: Once) => Omit<LogRule, 'event'>
type RulesOfClass = Readonly<Record<LogSeverity, MakeRule>>

/**
 * Returns the rule constructors of a component: `rulesOf('kafka').failover.major('Description.', ['Line pattern'])`.
 */
export function rulesOf(component: LogComponent): Readonly<Record<EventClass, RulesOfClass>> {
  const make =
    (kind: EventClass, severity: LogSeverity): MakeRule =>
    (meaning, lines, once) => ({
      component,
      class: kind,
      severity,
      meaning,
      wordings: lines.map(wordingOf),
      ...(once && { once }),
    })
  const ofClass = (kind: EventClass): RulesOfClass => ({
    critical: make(kind, 'critical'),
    major: make(kind, 'major'),
    minor: make(kind, 'minor'),
    info: make(kind, 'info'),
    noise: make(kind, 'noise'),
  })
  return Object.fromEntries(eventClasses.map((kind) => [kind, ofClass(kind)])) as Record<EventClass, RulesOfClass>
}
