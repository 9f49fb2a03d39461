/**
 * The testbed's judges read the product's sentences, and a judge whose pattern matches nothing accepts everything. If a
 * test here fails after a rewording, teach the judge the new words. Keep the old ones if it also judges earlier releases.
 */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { nextAlerts } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { alertNames } from '../../../src/engine/tracking/faults/alerts.ts'
import { messageText } from '../../../src/outputs/alerts/message-text.ts'
import { outgoingAlerts, statusSummaryOf } from '../../../src/outputs/alerts/outgoing-alerts.ts'
import { checkMessage, statedTimeIn, STEPS } from '../../../testbed/monitoring/message-checks.ts'
import { DIRECT, type Message } from '../../../testbed/monitoring/message.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import type { TestStore } from '../../../testbed/scenes/state.ts'
import { onlyAnswering, rf3, running } from '../../support/outages.ts'

const page = 'http://exporter'
const context = { labels: { kafka_cluster: 'pay' }, runbookUrl: page, externalUrl: page, incidentOf: () => 'now' }
const noWaits = new Map(alertNames.map((name) => [name, 0]))

/** The message that the direct webhook gets for a scene. */
function messageOf({ state }: TestStore): Message {
  const open = outgoingAlerts(nextAlerts([], state, state.at, noWaits), state, context)
  const text = messageText({ open, resolved: [], page: statusSummaryOf(state), statusUrl: page })
  return { at: 0, receiver: DIRECT, firstLine: text.split('\n')[0] ?? '', text, firing: [], resolved: [] }
}

const oneDown = () => onlyAnswering(running([rf3(1)]), [1, 2], [rf3(1, [1, 2])])
const underMinIsr = () => onlyAnswering(running([rf3(1)], { minIsr: 2 }), [2], [rf3(2, [2])])
const faultsOf = (message: Message): readonly string[] => checkMessage(message, 'pay').map(({ text }) => text)

describe("the judge of messages, with the product's own messages", () => {
  it.each([
    ['one broker is down', oneDown],
    ['under min ISR', underMinIsr],
    ['offline partitions', scenes['b-leaderless']],
    ['a dead leader', scenes['c-right-after-the-kill']],
    ['a total outage', scenes['total-outage']],
    ['ZooKeeper has no quorum', scenes['quorum-lost']],
    ['KRaft has no quorum', scenes['kraft-quorum-lost']],
  ])('finds the steps and their time: %s', (_, scene) => {
    const message = messageOf(scene())
    expect(message.text).toMatch(STEPS)
    expect(statedTimeIn(message.text)).toMatch(/^\d\d:\d\d:\d\d$/)
    expect(faultsOf(message)).toEqual([])
  })

  it('finds a step for a broker whose alert has resolved', () => {
    const resolved = [{ alertname: 'KafkaBrokerDown', broker: '3' }]
    expect(faultsOf({ ...messageOf(oneDown()), resolved })).toEqual([
      'it says to start broker 3, whose alert it resolves',
    ])
  })

  it('finds an all-clear beside offline partitions', () => {
    const [harmless, offline] = [messageOf(oneDown()), messageOf(scenes['b-leaderless']())]
    expect(faultsOf({ ...harmless, text: `${harmless.text}\n${offline.text}` })).toEqual([
      'it says that no partition is unavailable, and names one that is',
    ])
  })
})

const checks = 'monitoring/message-checks.ts'
const goodNews = 'simulator/invariants/good-news.ts'

/** For sentences that no scene shows: the words, the file of src/ that writes them, and the judges that look for them. */
const phrases: readonly (readonly [words: string, source: string, ...judges: string[]])[] = [
  ['No longer seen', 'outputs/alerts/alert-text.ts', checks],
  ['New next step', 'outputs/alerts/message-text.ts', checks],
  ['No broker answers', 'answers/status/problem-text.ts', checks],
  ['without a quorum', 'answers/advice/failover-text.ts', checks],
  ['not restart ', 'answers/advice/cautions.ts', checks],
  [' no writes', 'wording/group-diagnosis.ts', checks],
  ['is back', 'answers/incidents/failure-text.ts', goodNews],
  ['is in sync', 'answers/incidents/failure-text.ts', goodNews],
  ['stopped cleanly', 'answers/incidents/failure-text.ts', goodNews],
  ['has a new leader', 'answers/status/failovers.ts', goodNews],
  ['recovered; ', 'answers/status/failovers.ts', goodNews],
  [' could not start', 'answers/incidents/failure-text.ts', 'simulator/invariants/causes.ts'],
  ['repeated failures', 'engine/tracking/faults/kinds.ts', 'simulator/invariants/server-state.ts'],
  ['Serving', 'answers/advice/replication-clauses.ts', 'drills/degraded/judge.ts', 'nights/oracle/exporter.ts'],
  ['Kafka is serving', 'answers/status/problem-text.ts', 'drills/degraded/judge.ts', 'nights/oracle/exporter.ts'],
  ['whether the disk hangs', 'answers/advice/start-text.ts', 'drills/degraded/operator.ts'],
  ['has not answered a request', 'answers/status/unanswered.ts', 'trials/own-connections/judge.ts'],
  ['request of the canary is unanswered', 'answers/status/unanswered.ts', 'trials/own-connections/judge.ts'],
]

/** The lines of a file that are not comments. */
const codeOf = (path: string): string => readFileSync(path, 'utf8').replaceAll(/^\s*(?:\/\/|\/?\*).*/gm, '')

it.each(phrases)('"%s" is written by %s, and its judges look for it', (words, source, ...judges) => {
  const files = [`src/${source}`, ...judges.map((judge) => `testbed/${judge}`)]
  expect(files.filter((file) => !codeOf(file).includes(words))).toEqual([])
})
