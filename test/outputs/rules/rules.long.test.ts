/** Runs the promtool tests in alerts/tests unchanged, as users do. */
import { describe, expect, it } from 'vitest'
import { promtool } from '../../support/promtool.ts'
import { groupsIn, testFiles } from './rules.ts'

// Promtool evaluates the groups that are not listed in a random order, and rules read what other groups record.
describe('group_eval_order', () => {
  it.each(testFiles)('of $name lists all groups of its rule files, in their order', ({ ruleFiles, groupOrder }) => {
    const groups = ruleFiles.flatMap((file) => groupsIn(file))
    expect(groupOrder).toEqual(groups.map(({ name }) => name))
  })
})

describe('promtool test rules', () => {
  // The longest file takes about 20 s on an idle machine.
  it.each(testFiles)('passes $name', { timeout: 600_000 }, ({ path }) => {
    const { isOk, text } = promtool(['test', 'rules', path])
    expect(text).toContain('SUCCESS')
    expect(isOk).toBe(true)
  })
})
