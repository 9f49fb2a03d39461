import { expect, it } from 'vitest'
import { promtool } from '../../support/promtool.ts'
import { canarySloFile, lagExportersFile, plainRuleFile, plainRules, ruleFile, rules } from './rules.ts'

it.each([
  ['the rules', ruleFile, `${rules.length} rules found`],
  ['the plain rules', plainRuleFile, `${plainRules.length} rules found`],
  ['the burn-rate rules', canarySloFile, 'rules found'],
  ['the rules with the lag exporters’ names', lagExportersFile, 'rules found'],
])('promtool accepts %s', (_, file, found) => {
  const { isOk, text } = promtool(['check', 'rules', '--lint=all', '--lint-fatal', file])
  expect(text).toContain(found)
  expect(isOk).toBe(true)
})
