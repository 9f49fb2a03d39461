/** Generates the manual's lists of alerts from the Prometheus rules and the table of faults. */
import { expect, it } from 'vitest'
import { parseDuration } from '../../../src/model/time/instant.ts'
import { alertNames } from '../../../src/engine/tracking/faults/alerts.ts'
import { waitOf, waitText } from '../../../src/outputs/rules/waits.ts'
import { optionalRules, rules, type Rule } from '../../outputs/rules/rules.ts'
import { expectParts, table } from './generated.ts'

const all = [...rules, ...optionalRules]
/** Outages that clients see, lost records, and the loss of failover or of monitoring. */
const pageFirst = new Set([
  'KafkaHaClusterUnreachable',
  'KafkaQuorumLost',
  'KafkaPartitionsLeaderless',
  'KafkaPartitionLeadersUnreachable',
  'KafkaAcksAllWritesStalled',
  'KafkaPartitionsUnderMinIsr',
  'KafkaRecordsTruncated',
  'KafkaHaNoExporter',
])

/** The rule of an alert that the exporter decides has no `for`, because the exporter has done the waiting. */
function ruleWait(rule: Rule): string | undefined {
  return rule.for === undefined ? directWait(rule) : waitText((parseDuration(rule.for) ?? Number.NaN) / 1_000)
}

function directWait({ alert }: Rule): string | undefined {
  const name = alertNames.find((each) => each === alert)
  return name && waitOf(name).replace('longer', '[longer](#thresholds-and-exceptions)')
}

const linkOf = ({ alert }: Rule): string => `[${alert}](../runbooks.md#${alert.toLowerCase()})`

function tableOf(listed: readonly Rule[]): string {
  const rows = listed.map((rule) => [
    linkOf(rule),
    rule.annotations['summary'] ?? '',
    rule.labels['severity'] ?? '',
    ruleWait(rule) ?? 'none',
    directWait(rule) === undefined ? 'no' : 'yes',
  ])
  return table(['alert', 'meaning', 'severity', 'wait', 'direct'], rows)
}

it('a direct alert waits as long as its rule', () => {
  for (const rule of all) expect([undefined, ruleWait(rule)], rule.alert).toContain(directWait(rule))
})

it('docs/reference/alerts.md has the meaning, severity and wait of every alert', async () => {
  const critical = all.filter(({ labels }) => labels['severity'] === 'critical')
  const first = critical.filter(({ alert }) => pageFirst.has(alert))
  expect(first).toHaveLength(pageFirst.size)
  await expectParts('reference/alerts.md', {
    first: tableOf(first),
    critical: tableOf(critical.filter((rule) => !first.includes(rule))),
    warning: tableOf(all.filter((rule) => !critical.includes(rule))),
  })
})
