/** The rows of the table of Prometheus rules. Texts may be indented, and may contain placeholders.ts' placeholders. */

interface Common {
  /** For the reader of the rule file. */
  readonly comment?: string
  readonly expr: string
  /** Set if the rule compares series of which only some have the labels of a target. */
  readonly ignoresSelector?: true
}

export interface Recording extends Common {
  readonly record: string
  readonly labels?: Readonly<Record<string, string>>
}

export interface Alerting extends Common {
  readonly alert: string
  readonly for?: string
  readonly keepFiringFor?: string
  readonly severity: 'critical' | 'warning'
  readonly component: 'kafka' | 'quorum' | 'exporter'
  readonly summary: string
  /** Line breaks become spaces. */
  readonly description: string
  readonly moreAnnotations?: Readonly<Record<string, string>>
  /** The annotation `runbook_url` if the user sets no runbook. Empty for none. By default it has a placeholder URL. */
  readonly defaultRunbookUrl?: string
}

export type PrometheusRule = Recording | Alerting

export interface RuleGroup {
  readonly name: string
  readonly comment?: string
  /** By default, the ruler's own interval applies. */
  readonly interval?: string
  readonly rules: readonly PrometheusRule[]
}
