import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { highRiskSentence } from '../../../src/answers/risks/risk-text.ts'
import { riskReportOf } from '../../../src/answers/risks/report.ts'
import { riskKinds } from '../../../src/engine/tracking/risks/kinds.ts'
import { highRisk } from '../../../src/engine/tracking/risks/risks.ts'
import type { PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { rf3, running, type Settings } from '../../support/outages.ts'
import { healthy, totalOutage } from '../../../testbed/scenes/scenes.ts'

describe('risks', () => {
  it.each<[string, readonly PartitionSpec[], Settings, readonly string[]]>([
    ['three replicas with min ISR 2', [rf3(1)], { minIsr: 2 }, []],
    ['min ISR 1', [rf3(1)], { minIsr: 1 }, ['min_isr_one']],
    ['two replicas with min ISR 1', [{ leader: 1, replicas: [1, 2] }], { minIsr: 1 }, ['min_isr_one']],
    ['min ISR 3', [rf3(1)], { minIsr: 3 }, ['min_isr_equals_rf']],
    ['the worst comes first', [rf3(1)], { unclean: true }, ['unclean_election_enabled', 'min_isr_one']],
    ['one replica', [{ leader: 1, replicas: [1] }], {}, ['rf_one']],
  ])('%s', (_, partitions, settings, risks) => {
    expect(riskReportOf(running(partitions, settings).state).risks?.map(({ risk }) => risk)).toEqual(risks)
  })

  it.each<[readonly PartitionSpec[], Settings, string | undefined]>([
    [[rf3(1)], { minIsr: 1 }, undefined],
    [[rf3(1)], { minIsr: 3 }, 'High risk: one broker failure would stop writes with acks=all.'],
    [[{ leader: 1, replicas: [1] }], { unclean: true }, 'High risk: Topics allow unclean leader elections.'],
  ])('have a sentence for the first one, if it is high (%#)', (partitions, settings, sentence) => {
    const risk = highRisk(running(partitions, settings).state)
    expect(risk && highRiskSentence(risk)).toBe(sentence)
  })

  it('are unknown, not absent, in a total outage', () => {
    expect(riskReportOf(totalOutage().state)).toMatchObject({ risks: undefined, losses: undefined })
  })

  it('say what was not checked', () => {
    const { unchecked } = riskReportOf(running([rf3(1)], { minIsr: 2 }).state)
    expect(unchecked.join(' ')).toMatch(/configs of 3 brokers.*quorum.*broker\.rack/)
  })

  it("count what each broker's failure would cost", () => {
    expect(riskReportOf(healthy().state).losses).toEqual([{ broker: 3, leaderless: 1, unwritable: 1 }])
  })

  it('that are series of kafka_ha_config_risk are those that the manual lists', () => {
    const manual = readFileSync(new URL('../../../docs/reference/metrics.md', import.meta.url), 'utf8')
    const documented = [...manual.matchAll(/^\| (topic|broker|cluster) +\|[^|]*\|(.*)$/gm)].flatMap(
      ([, scope, risks = '']) => [...risks.matchAll(/`([a-z_]+)`/g)].map(([, risk]) => `${scope} ${risk}`),
    )
    const exported = Object.entries(riskKinds).flatMap(([kind, row]) => ('inSetup' in row ? [kind] : []))
    expect(exported.sort()).toEqual(documented.sort())
  })
})
