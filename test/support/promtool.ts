/** Runs Prometheus' promtool from tests. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { maySkip, optionalTools } from './optional-tools.ts'

const { isMissing } = optionalTools.promtool

/** A suite that needs promtool. If promtool is missing, the suite is skipped locally and fails in CI. */
export function describeWithPromtool(what: string, tests: () => void): void {
  describe.skipIf(isMissing && maySkip)(isMissing ? 'promtool is missing' : what, () => {
    it('has promtool; on Debian: apt-get install --no-install-recommends prometheus', () => {
      expect(isMissing).toBe(false)
    })
    tests()
  })
}

/** Runs promtool, and returns its output and whether it succeeded. */
export function promtool(args: readonly string[], input?: string): { readonly isOk: boolean; readonly text: string } {
  const { status, stdout, stderr } = spawnSync('promtool', args, { input, encoding: 'utf8' })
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
