/** Checks the simulator's rules for Kafka against what real clusters did in the recordings. */
import { describe, expect, it } from 'vitest'
import { readRecording, recordingNames } from '../../../testbed/recordings/recording.ts'
import { checkRules, type Rule } from './recorded-rules.ts'

describe("the simulator's rules for Kafka", () => {
  const cases = recordingNames().flatMap((name) =>
    checkRules(readRecording(name)).map((checked) => ({ ...checked, text: `${name}: ${checked.text}` })),
  )

  it.each<Rule>(['election', 'offline', 'elr', 'session', 'shrink', 'write'])(
    'agree with the recordings: %s',
    (rule) => {
      const ofRule = cases.filter((each) => each.rule === rule)
      expect(ofRule.length).toBeGreaterThan(0)
      expect(ofRule.filter(({ holds }) => !holds).map(({ text }) => text)).toEqual([])
    },
  )
})
