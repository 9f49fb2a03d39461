import { expect, it } from 'vitest'
import { isUncompactedOrExpiring } from '../../../src/model/facts/compacted-topics.ts'
import { LongWatch, minute, watchedTopic } from '../../support/long-watch.ts'

it.each([
  ['_schemas', 'delete', true],
  ['connect-offsets', 'compact,delete', true],
  ['mirrormaker2-cluster-offsets', 'delete', true],
  ['mirrormaker2-cluster-offsets', 'compact', false],
  ['mm2-configs.eu.internal', 'delete', true],
  ['__consumer_offsets', 'delete', true],
  ['_schemas', 'compact', false],
  ['_schemas', undefined, false],
  ['device-connect-status', 'delete', false],
  ['__share_group_state', 'delete', false],
])('%s with cleanup.policy=%s is a risk: %s', async (name, policy, isRisk) => {
  const config = policy === undefined ? {} : { 'cleanup.policy': policy }
  const cluster = new LongWatch({ [name]: watchedTopic({ config }) })
  await cluster.pass(2 * minute)
  const { risks, steps } = cluster.risks
  const found = risks?.flatMap(({ risk, names }) => (risk === 'not_compacted' ? names : []))
  const commands = steps.flatMap((step) => step.commands).filter((command) => command.includes('cleanup.policy'))
  const fix = `kafka-configs.sh --bootstrap-server kafka1:9092 --alter --entity-type topics --entity-name ${name} --add-config cleanup.policy=compact`
  expect([found, commands]).toEqual(isRisk ? [[name], [fix]] : [[], []])
})

it.each([
  ['connect-offsets', Infinity, true],
  ['__consumer_offsets', Infinity, false],
  ['__consumer_offsets', 604_800_000, true],
])('%s with cleanup.policy=compact,delete and a retention of %s ms is a risk: %s', (name, retentionMs, isRisk) => {
  expect(
    isUncompactedOrExpiring(
      { minInsyncReplicas: 2, observedAt: 0, uncleanElection: false, isCompacted: true, retentionMs },
      name,
    ),
  ).toBe(isRisk)
})
