/** Runs the promtool tests in alerts/tests. */
import { expect, it } from 'vitest'
import { describeWithPromtool, promtoolTest } from '../support/promtool.ts'
import { rulesFor, ruleTests } from './rules.ts'

describeWithPromtool('promtool', () => {
  it.each(ruleTests.map((ruleTest) => [ruleTest.file, ruleTest.test.name, ruleTest] as const))(
    '%s: %s',
    (_file, _name, { interval, all, test }) => {
      const { isOk, text } = promtoolTest({ evaluation_interval: interval, tests: [test] }, rulesFor(test, all))
      expect(text).toContain('SUCCESS')
      expect(isOk).toBe(true)
    },
  )
})
