import { describe, expect, it } from 'vitest'
import { actOf } from '../../../../testbed/drills/scenario.ts'
import { SCENARIOS } from '../../../../testbed/drills/scenarios/index.ts'
import { SETS } from './plan.ts'

describe('scenarios', () => {
  it('have unique names', () => expect(new Set(SCENARIOS.map(({ name }) => name)).size).toBe(SCENARIOS.length))

  it('all run in a step of .ci/run', () => {
    const planned = Object.values(SETS)
      .flat()
      .flatMap(({ drills }) => drills)
    expect(new Set(planned)).toEqual(new Set(SCENARIOS.map(({ name }) => name)))
  })

  it('refer only to acts that they perform', () => {
    for (const scenario of SCENARIOS) {
      const { name, steps, reactions = [], holds = [], announced = [], logs = [], failovers = [] } = scenario
      const acts = steps.flatMap((step) => actOf(step) ?? [])
      const used = [
        ...[...reactions, ...holds].map(({ since }) => since.act),
        ...announced.map(({ act }) => act),
        ...logs.map(({ since }) => since),
        ...[...holds, ...logs].flatMap(({ until }) => until ?? []),
        ...failovers.flatMap(({ brokers }) => Object.values(brokers).flatMap(({ between }) => between ?? [])),
      ]
      expect({ name, unknown: used.filter((act) => !acts.includes(act)) }).toEqual({ name, unknown: [] })
      expect(new Set(acts).size).toBe(acts.length)
    }
  })
})
