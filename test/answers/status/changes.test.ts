import { describe, expect, it } from 'vitest'
import { countedEvents } from '../../../src/collect/logs/rules/all.ts'
import { entry, pageText } from '../../../src/answers/journal/kinds.ts'
import { ChangeLog, lastChanges, notableEvents } from '../../../src/answers/status/changes.ts'
import { logEvent } from '../../../testbed/scenes/logs.ts'
import { wordingOf } from '../../support/wording.ts'

const answers = (broker: number) => entry('broker_answers', { broker })
const silent = (broker: number) => entry('broker_silent', { address: 'k:9092', broker, reason: 'hung' })

describe('the last changes', () => {
  it('wording', async () => {
    const entries = [
      entry('broker_silent', { address: 'k2:9092', broker: 2, reason: 'refused', detail: 'x' }),
      entry('session_expired', { broker: 2, session: '0x1', ended_at: 'x' }),
      entry('zookeeper_silent', { address: 'zk1:2181', reason: 'hung' }),
      entry('quorum_back', { kind: 'zookeeper', serving: 2, voters: 3 }),
      entry('controller', { id: 3 }),
      entry('partitions_unavailable', { leaderless: 1, unreachable_leader: 0, topics: 'orders (1)' }),
      entry('partitions_unavailable', {
        leaderless: 1,
        unreachable_leader: 2,
        topics: 'orders (2), bills (1), 1 more',
      }),
      entry('partitions_wait', { partitions: 'broker 2 (3), broker 1 (4)' }),
      entry('voters_absent', { kind: 'kraft', voters: '2' }),
      entry('voters_absent', { kind: 'kraft', voters: '2,3' }),
      entry('quorum_without_margin', { kind: 'kraft', serving: 2, voters: 3, majority: 2 }),
      entry('quorum_leader', { kind: 'kraft', leader: '3', epoch: 7 }),
      entry('quorum_restless', { kind: 'kraft', elections: 4, minutes: 5 }),
      entry('controllers_differ', { brokers: 2, zookeeper: -1 }),
      entry('unclean_election', { partitions: 2 }),
    ]
    const texts = entries.map((journalEntry) => {
      const log = new ChangeLog()
      log.take([journalEntry], 0)
      const changes = lastChanges(log.changes, [])
      expect(changes).toEqual([{ at: '1970-01-01T00:00:00.000Z', text: pageText(journalEntry), count: 1 }])
      return [JSON.stringify(journalEntry.fields), changes[0]?.text] as const
    })
    await expect(wordingOf(texts)).toMatchFileSnapshot('__snapshots__/changes.txt')
  })

  it('counts repeated entries, and keeps the newest hundred', () => {
    const log = new ChangeLog()
    for (let i = 0; i < 50; i++) {
      log.take([answers(1)], 2_000 * i)
      log.take([silent(1)], 2_000 * i + 1_000)
    }
    expect(lastChanges(log.changes, []).map(({ text, count }) => [text, count])).toEqual([
      [pageText(silent(1)), 50],
      [pageText(answers(1)), 50],
    ])
    for (let i = 0; i < 500; i++) log.take([answers(i)], 1e6 + i)
    expect(log.changes).toHaveLength(100)
    expect(log.changes.at(-1)?.text).toBe(pageText(answers(499)))
  })

  it('keeps the time of the first occurrence, and starts a new entry in a later outage', () => {
    const log = new ChangeLog()
    const down = silent(1)
    for (const minute of [0, 1, 30]) log.take([down], minute * 60_000)
    const text = pageText(down)
    expect(lastChanges(log.changes, [])).toEqual([
      { at: '1970-01-01T00:30:00.000Z', text, count: 1 },
      { at: '1970-01-01T00:01:00.000Z', text, count: 2, firstAt: '1970-01-01T00:00:00.000Z' },
    ])
  })

  it('keeps the beginning of an outage, however many entries and log events follow', () => {
    const log = new ChangeLog()
    const outage = entry('no_broker_answers', {})
    log.take([outage], 0)
    for (let i = 0; i < 200; i++) log.take([silent(i)], 1 + i)
    const events = [...notableEvents].map((event, i) => logEvent(event, { at: 1e6 + i }))
    const shown = lastChanges(log.changes, events)
    expect([shown.length, shown.at(-1)?.text, shown.filter(({ severity }) => severity).length]).toEqual([
      30,
      pageText(outage),
      5,
    ])
    expect(shown.at(-1)).toEqual({ at: '1970-01-01T00:00:00.000Z', text: pageText(outage), count: 1 })
  })

  it('shows only the log events that the exporter cannot observe itself', () => {
    const ordinary = ['zk_session_expired', 'kafka_ctrl_to_broker_fail', 'zk_cnxn_not_running', 'kraft_fetch_timeout']
    const events = [...ordinary, 'kafka_partition_leaderless', 'kafka_disk_full'].map((event) =>
      logEvent(event, { severity: 'critical', at: 0 }),
    )
    expect(lastChanges([], events).map(({ text }) => text)).toEqual(["Kafka's log: kafka_disk_full"])
    const known = new Set(countedEvents.map(({ event }) => event))
    expect([...notableEvents].filter((event) => !known.has(event))).toEqual([])
  })

  it('orders log events by the timestamps of their lines', () => {
    const at = Date.UTC(2026, 0, 1)
    const observed = [{ at: new Date(at + 2_000).toISOString(), text: 'Broker 1 does not answer', count: 1 }]
    const events = [
      logEvent('kafka_logdir_error', { at: at + 3_000, text: 'Error while writing b' }),
      logEvent('kafka_logdir_error', { at: at + 1_000, text: 'Error while writing a' }),
      logEvent('kafka_oom', { severity: 'critical', at: 1e300, text: 'y'.repeat(1_000) }),
    ]
    expect(
      lastChanges(observed, events).map(({ text, count, firstAt }) => [text.slice(0, 45), count, firstAt]),
    ).toEqual([
      ["Kafka's log: Error while writing b", 2, new Date(at + 1_000).toISOString()],
      ['Broker 1 does not answer', 1, undefined],
      [expect.stringMatching(/log: yyy/), 1, undefined],
    ])
  })

  it('keeps critical log events, however many events follow', () => {
    const others = [...notableEvents].map((event, i) => logEvent(event, { at: 1e6 + i }))
    const shown = lastChanges(
      [],
      [
        logEvent('zk_oom', { severity: 'critical', at: 5, text: 'Halting' }),
        ...others.filter(({ event }) => event !== 'zk_oom'),
      ],
    )
    expect([shown.length, shown.at(-1)?.text]).toEqual([5, "Kafka's log: Halting"])
  })
})
