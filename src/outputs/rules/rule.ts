/** The rows of the table of Prometheus rules. Texts may be indented, and may contain placeholders.ts' placeholders. */

interface Common {
  /** For the reader of the rule file. */
  readonly comment?: string
  readonly expr: string
}

export interface Recording extends Common {
  readonly record: string
}

export interface Alerting extends Common {
  readonly alert: string
  /** `expr` without the lines by which another exporter can veto the alert, for `rules --plain`. */
  readonly plainExpr?: string
  readonly for?: string
  readonly severity: 'critical' | 'warning'
  readonly component: 'kafka' | 'quorum' | 'exporter'
  readonly summary: string
  /** Line breaks become spaces. */
  readonly description: string
  readonly moreAnnotations?: Readonly<Record<string, string>>
  /** The annotation `runbook_url` if the user sets no runbook. */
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
