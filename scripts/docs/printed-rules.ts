/** The rules as the `rules` command prints them, which is the content of the files in alerts/. */
import { runRules } from '../../src/commands/cli/rules.ts'
import { replicaMissing } from '../../src/outputs/rules/targets.ts'

export interface Rule {
  readonly alert: string
  readonly expr: string
  readonly for?: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

const { severity, component, summary, description, ...rest } = replicaMissing
/** The one rule that only the Helm chart has. */
export const chartRule: Rule = { ...rest, labels: { severity, component }, annotations: { summary, description } }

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
  const ofExpr = /, "severity", "(\w+)", "severity", ""\)/.exec(rule.expr)?.[1]
  return ofExpr === undefined ? rule : { ...rule, labels: { ...rule.labels, severity: ofExpr } }
}
