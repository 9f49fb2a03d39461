/** Runs Prometheus' promtool from tests. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { stringify } from 'yaml'

/** Runs promtool, and returns its output and whether it succeeded. */
export function promtool(args: readonly string[], input?: string): { readonly isOk: boolean; readonly text: string } {
  const { status, stdout, stderr, error } = spawnSync('promtool', args, { input, encoding: 'utf8' })
  if (error !== undefined && status === null) throw new Error(`promtool, which .ci/install installs: ${error.message}`)
  return { isOk: status === 0, text: `${stdout}${stderr}` }
}

/** Runs `promtool test rules` on this test file content. If `rules` are given, they replace its rule files and are evaluated in order. */
export function promtoolTest(content: object, rules?: readonly object[]): ReturnType<typeof promtool> {
  const folder = mkdtempSync(join(tmpdir(), 'promtool-'))
  const file = join(folder, 'test.yaml')
  const ruleFile = join(folder, 'rules.yaml')
  if (rules) writeFileSync(ruleFile, stringify({ groups: [{ name: 'all', rules }] }, { lineWidth: 0 }))
  writeFileSync(file, stringify({ ...content, ...(rules && { rule_files: [ruleFile] }) }, { lineWidth: 0 }))
  try {
    return promtool(['test', 'rules', file])
  } finally {
    rmSync(folder, { recursive: true })
  }
}
