/** The rules as the `rules` command prints them, which is the content of the files in alerts/. */
import { runRules } from '../../src/commands/cli/rules.ts'

export interface Rule {
  readonly alert: string
  readonly expr: string
  readonly for?: string
  readonly keep_firing_for?: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

/** The output of the `rules` command. Throws its error message. */
export function printedRules(...flags: readonly string[]): string {
  let [output, error] = ['', '']
  const code = runRules(flags, { write: (text) => (output += text), warn: (text) => (error += text) })
  if (code !== 0) throw new Error(`exit ${code}, output ${JSON.stringify(output)}: ${error}`)
  return output
}

/**
 * Copies a rule's default severity into its labels. A rule whose severity can come from `group.limits` has that default
 * in its expression.
 */
export function withDefaultSeverity(rule: Rule): Rule {
  const severity = /, "severity", "(\w+)", "severity", ""\)/.exec(rule.expr)?.[1]
  return severity === undefined ? rule : { ...rule, labels: { ...rule.labels, severity } }
}
