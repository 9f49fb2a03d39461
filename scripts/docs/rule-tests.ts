/** Generates `group_eval_order` in the promtool tests. Without it, promtool evaluates the groups in a random order. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'

const folder = join(import.meta.dirname, '../../alerts/tests')

function groupNamesIn(ruleFile: string): readonly string[] {
  const text = readFileSync(join(folder, ruleFile), 'utf8')
  return [...text.matchAll(/^ *- name: (\S+)$/gm)].map(([, name = '']) => name)
}

function withGroupOrder(current: string): string {
  const head = current.slice(0, current.search(/^tests:/m))
  const { rule_files: ruleFiles } = parse(head) as { readonly rule_files: readonly string[] }
  const lines = ruleFiles.flatMap(groupNamesIn).map((name) => `  - ${name}\n`)
  return current.replace(/^group_eval_order:.*\n(?: .*\n)*/m, `group_eval_order:\n${lines.join('')}`)
}

/** By path in the repository. They read the rule files, so generate those first. */
export const ruleTests = Object.fromEntries(
  readdirSync(folder)
    .filter((name) => name.endsWith('.test.yaml'))
    .map((name) => [`alerts/tests/${name}`, withGroupOrder]),
)
