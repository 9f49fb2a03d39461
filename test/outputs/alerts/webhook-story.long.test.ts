/** A webhook's messages tell a story: each begins with what has changed, and none is sent without news. */
import { describe, expect, it } from 'vitest'
import { messageText } from '../../../src/outputs/alerts/message-text.ts'
import { outgoingAlerts, statusSummaryOf } from '../../../src/outputs/alerts/outgoing-alerts.ts'
import type { AlertName } from '../../../src/engine/tracking/faults/alerts.ts'
import { onlyAnswering, rf3, running } from '../../support/outages.ts'
import { receiver, textsOf, watched, type Found } from './watched.ts'

const minIsr = { orders: 1 }
const oneDown: Found = { dead: [3], minIsr }
const twoDown: Found = { dead: [2, 3], minIsr }
const offline: Found = { ...oneDown, topics: { orders: [{ leader: -1, replicas: [3] }] } }

async function webhook() {
  const answer = { status: 200 }
  const { url, received } = await receiver(() => answer.status)
  const flags = [`--alert.webhook=${url}/secret-path`]
  let exporter = watched(flags)
  const saved = (): string => JSON.stringify(exporter.sender.section.write()?.parts)
  await exporter.pass(5, { minIsr })
  return {
    answer,
    received,
    saved,
    /** Lets time pass, and resolves with the messages that were sent meanwhile. */
    pass: async (seconds: number, found: Found): Promise<readonly string[]> => {
      const before = received.length
      await exporter.pass(seconds, found)
      return textsOf(received.slice(before))
    },
    restart: (edit = (file: string): string => file): void => {
      const file = edit(saved())
      const downMs = 30_000
      const startAt = exporter.store.now.wall + downMs
      exporter = watched(flags)
      exporter.store.tick(startAt - exporter.store.now.wall)
      exporter.sender.section.read(JSON.parse(file) as never, 0)
    },
  }
}

const firstLines = (texts: readonly string[]): readonly string[] => texts.map((text) => text.split('\n')[0] ?? '')

it('each message begins with its news, and has a link', async () => {
  const { pass, received } = await webhook()
  await pass(200, oneDown)
  await pass(200, offline)
  await pass(200, oneDown)
  await pass(200, { minIsr })
  expect(firstLines(textsOf(received))).toEqual([
    'pay: WARNING: Broker 3 does not answer (connection refused).',
    'pay: CRITICAL: Partition orders-0 has no leader.',
    'pay: WARNING: Resolved: offline partitions. Still firing: broker 3 down.',
    expect.stringMatching(/^pay: RESOLVED \(broker 3 down\)\. Serving/),
  ])
  for (const text of textsOf(received)) expect(text).toMatch(/: http:\S+$/)
})

it('a message names a new fault before the steps that it changed, even before its alert fires', async () => {
  const { pass } = await webhook()
  await pass(200, oneDown)
  const [text] = await pass(25, twoDown)
  expect(text).toMatch(/^pay: \w+: Now: .*rokers 2 and 3 do not answer\.\nNew next step/)
})

it('the message for a further alert repeats neither the earlier alert nor who is affected', async () => {
  const { pass } = await webhook()
  const [first] = await pass(200, oneDown)
  const [second] = await pass(400, { ...oneDown, disk: { usableBytes: 2 ** 20 } })
  expect(first).toContain('Broker 3 does not answer')
  expect(second).toMatch(/^pay: \w+: .*\/data.*\nStill firing: broker 3 down\./)
  expect(second).not.toMatch(/does not answer|Affected/)
})

it('a new step comes first, with its time and its caution, and an alert that is about to resolve is not named', async () => {
  const { pass, received } = await webhook()
  await pass(100, twoDown)
  const [text = ''] = await pass(20, oneDown)
  expect(text).toMatch(/^pay: WARNING: New next step \(as of [\d:]{8} UTC\): Start broker 3\. .*restart.*\n/)
  expect(text).toContain('\nStill firing: broker 3 down.\n')
  expect(received.at(-1)?.body).toMatchObject({ alerts: [{ status: 'firing' }, { status: 'firing' }] })
  expect(text).not.toContain('No longer seen')
  expect(await pass(100, oneDown)).toEqual([
    expect.stringMatching(/^pay: WARNING: Resolved: broker 2 down\. Still firing: broker 3 down\.\n.* still apply\.\n/),
  ])
})

it('a receiver that was down gets what has changed since its last message, once', async () => {
  const { pass, answer } = await webhook()
  await pass(60, oneDown)
  answer.status = 503
  await pass(300, offline)
  answer.status = 200
  expect(await pass(200, offline)).toEqual([
    expect.stringMatching(/^pay: CRITICAL: Partition orders-0 has no leader\. The first alert fired .* ago\.\nStill/),
  ])
})

describe('after a restart of the exporter in an outage', () => {
  it('there is no message without news, and one when the outage is over', async () => {
    const { pass, restart, saved } = await webhook()
    await pass(200, offline)
    expect(saved()).not.toContain('secret-path')
    for (let i = 0; i < 2; i++) {
      restart()
      expect(await pass(200, offline)).toEqual([])
    }
    restart()
    expect(firstLines(await pass(200, { minIsr }))).toEqual([
      expect.stringMatching(/^pay: RESOLVED \(offline partitions, broker 3 down\)/),
    ])
  })

  it('an alert that could not be delivered is sent', async () => {
    const { pass, restart, answer, saved } = await webhook()
    await pass(60, oneDown)
    answer.status = 503
    await pass(130, offline)
    expect(saved()).toContain('KafkaPartitionsLeaderless')
    restart()
    answer.status = 200
    expect(await pass(60, offline)).toEqual([expect.stringMatching(/^pay: CRITICAL: Partition orders-0 has no leader/)])
  })

  it('a step that has changed meanwhile is sent', async () => {
    const { pass, restart } = await webhook()
    await pass(100, twoDown)
    restart()
    expect((await pass(25, oneDown)).join()).toMatch(/^pay: WARNING: New next step .*: Start broker 3\./)
  })

  it('the reminder comes 4 hours after the last message, with the steps in full', async () => {
    const { pass, restart } = await webhook()
    await pass(200, offline)
    restart((file) => file.replace(/(?<="announcedAt":)\d+/, (at) => String(Number(at) - 4 * 3_600_000 + 400_000)))
    expect(await pass(100, offline)).toEqual([])
    expect(await pass(200, offline)).toEqual([
      expect.stringMatching(/^pay: CRITICAL: Reminder: Partition orders-0 has no leader\..*UTC\): Start broker 3/s),
    ])
  })

  it("the alerts are sent again if the state file is an earlier release's", async () => {
    const { pass, restart } = await webhook()
    await pass(200, offline)
    restart((file) => file.replace('"webhooks"', '"other"'))
    expect(await pass(100, offline)).toEqual([expect.stringMatching(/has no leader\..* The first alert fired/)])
  })
})

describe('"no partition is unavailable"', () => {
  const { state } = onlyAnswering(running([rf3(1)], { minIsr: 2 }), [1, 2], [rf3(1, [1, 2])])
  const firing = (name: AlertName) =>
    outgoingAlerts([{ name, labels: { broker: '3' }, holds: true, since: 0, startsAt: state.at.wall }], state, {
      labels: {},
      runbookUrl: 'http://r',
    })
  const textOf = (name: AlertName): string =>
    messageText({ open: firing(name), resolved: [], page: statusSummaryOf(state) })

  it('is not said in a message with an alert about stalled writes, even if the stall is over', () => {
    expect(textOf('KafkaBrokerDown')).toContain('Affected: no partition is unavailable.')
    expect(textOf('KafkaAcksAllWritesStalled')).not.toContain('no partition is unavailable')
  })

  it('is in no annotation, because Alertmanager could show it beside a later alert that contradicts it', () => {
    const [annotations] = firing('KafkaBrokerDown').map(({ words }) => words().annotations)
    expect(annotations?.affected).toMatch(/^redundancy\. No redundancy left/)
    expect(JSON.stringify(annotations)).not.toContain('no partition is unavailable')
  })
})
