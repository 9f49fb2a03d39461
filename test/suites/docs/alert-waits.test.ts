/** docs/reference/alerts.md gives one wait for each alert, whether a rule or the exporter sends it. */
import { expect, it } from 'vitest'
import { directWait, ruleWait } from '../../../scripts/docs/alerts.ts'
import { optionalRules, rules } from '../../outputs/rules/rules.ts'

it('a direct alert waits as long as its rule', () => {
  for (const rule of [...rules, ...optionalRules])
    expect([undefined, ruleWait(rule)], rule.alert).toContain(directWait(rule))
})
