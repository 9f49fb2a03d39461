import { expect, it } from 'vitest'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { adviceOf } from '../../../src/answers/advice/step-text.ts'
import { roomSentences } from '../../../src/answers/advice/room-text.ts'
import type { Tiering, TopicConfig } from '../../../src/model/facts/configs.ts'
import type { TopicOnDisk } from '../../../src/model/facts/disks.ts'
import { configs } from '../../../testbed/scenes/facts.ts'
import { onlyAnswering, rf3, running, statusIn } from '../../support/outages.ts'
import { brokerStep } from '../../../src/wording/step.ts'

function filling(config: Partial<TopicConfig>, more: Partial<TopicOnDisk> = {}) {
  const here = { broker: 3, path: '/a', topic: 't', bytes: 900, ...more }
  const directory = { path: '/a', isOnline: true, sizeBytes: here.bytes, totalBytes: 1_000, usableBytes: 20 }
  const topics = new Map([['t', { minInsyncReplicas: 1, uncleanElection: false, observedAt: Infinity, ...config }]])
  const others = [{ bytes: 1 }, { path: '/b' }, { broker: 2 }].map((other) => ({ ...here, topic: 'other', ...other }))
  return running([rf3(1)])
    .receives('configs', configs({}, { topics }))
    .receives('disks', { brokers: new Map([[3, [directory]]]), largest: [here, ...others] })
}

const tiered = (more: Partial<Tiering> = {}): Partial<TopicConfig> => ({
  tiering: { by: 'kafka', isCopyDisabled: false, delaysCopy: false, segmentBytes: 100, ...more },
})
const backlog = (bytes: number, waitedMs: number) => ({ backlogs: [{ leader: 1, bytes, waitedMs }] })
const stuck = backlog(900, 120_000)

it('names only the large topics of that disk, and what a lower retention costs', () => {
  const [finding] = statusIn(filling({})).findings
  expect(finding?.text).toContain('The largest topic there is t (900 bytes).')
  expect(finding?.advice).toMatch(/shrink t, lower retention\.ms .* even unread/)
})

it.each([
  ['compacted', { isCompactOnly: true }, {}, 'does not shrink t'],
  ['internal', {}, { topic: '__remote_log_metadata' }, 'Do not lower'],
  ['internal to Confluent', {}, { topic: '_confluent-tier-state' }, 'Do not lower'],
  ['kept forever', { retentionMs: Infinity }, {}, 'ask the owners'],
  ['tiered, with unknown uploads', tiered(), {}, 'uploads may be stuck'],
  ['of unknown kind', {}, { topic: 'unread' }, 'Check the configs of unread'],
  ['small beside other files', {}, { bytes: 50 }, 'Look for other files'],
  ['tiered', tiered(), backlog(150, 20_000), 'lower local.retention.ms'],
  ['tiered by Confluent', tiered({ by: 'confluent' }), stuck, 'hotset.ms'],
  ['behind with uploads', tiered(), backlog(900, 0), 'are behind'],
  ['stuck with uploads', tiered(), stuck, /are stuck.* log of broker 1/],
  ['uploaded late on purpose', tiered({ delaysCopy: true }), stuck, 'remote.copy.lag.ms=0'],
  ['no longer uploaded', tiered({ isCopyDisabled: true }), stuck, 'remote.log.copy.disable=false'],
])('never lowers retention.ms of a topic that is %s', (_, config, more, expected) => {
  const { advice } = statusIn(filling(config, more))
  expect(advice).toMatch(expected)
  expect(advice).not.toContain(' retention.ms')
})

it('changes no topic for a broker that is down', () => {
  const { advice } = statusIn(onlyAnswering(filling({}), [1, 2], [rf3(1, [1, 2])]))
  expect(advice).toContain('Make room')
  expect(advice).not.toContain('retention')
})

it('names remote storage for a stuck replica only if topics are tiered', () => {
  const steps = [brokerStep('check_broker', [2], 'stuck_replica')]
  expect(adviceOf(steps, filling(tiered()).state)).toContain('remote storage')
  expect(adviceOf(steps, filling({}).state)).not.toContain('remote storage')
})

it('sends the user of a managed service to the provider', () => {
  const { state } = filling(tiered(), stuck)
  const judgement = { ...state.judgement, service: { ...state.judgement.service, isManaged: true } }
  expect(roomSentences(nextSteps(state), { ...state, judgement }).join(' ')).toMatch(/console.*support case\.$/)
})
