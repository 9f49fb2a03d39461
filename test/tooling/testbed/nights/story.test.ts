import { expect, test } from 'vitest'
import { judgeLinks, judgeStories } from '../../../../testbed/nights/oracle/judges/story.ts'
import { describeMessages, describeTruth } from '../../../../testbed/nights/oracle/reading.ts'
import type { Message, NightRecord, StatedIncident } from '../../../../testbed/nights/oracle/record.ts'
import { NightBuilder, outcomes } from './night-builder.ts'

const START = new NightBuilder().now
const span = (from: number, until: number) => ({ from: START + from * 1_000, until: START + until * 1_000 })

function listing(night: NightBuilder, ...incidents: Partial<StatedIncident>[]): NightRecord {
  const common = {
    id: 'a',
    kind: 'outage',
    title: '',
    isLowerBound: false,
    gaps: [],
    unwritableMs: {},
    ...span(0, 200),
  }
  return night.add({ kind: 'incidents', incidents: incidents.map((each) => ({ ...common, ...each })) }).record()
}

const judged = (statement: string, night: NightBuilder, incident: Partial<StatedIncident>): string =>
  outcomes(judgeStories(listing(night, incident)).filter((finding) => finding.statement === statement)).join()

const failing = (night: NightBuilder, seconds: number): NightBuilder =>
  night.fail('orders-0').wait(seconds).fail('orders-0').succeed('orders-0')

const nights = {
  'two kills': () => new NightBuilder().act('kill', 'kafka1').wait(30).act('kill', 'kafka2'),
  'two kills at once': () => new NightBuilder().act('kill', 'kafka1').wait(1).act('kill', 'kafka2'),
  'two kills without the exporter': () =>
    new NightBuilder()
      .add({ kind: 'exporter', verb: 'stop' })
      .act('kill', 'kafka1')
      .wait(30)
      .act('kill', 'kafka2')
      .add({ kind: 'exporter', verb: 'up' }),
  'a paused voter': () => new NightBuilder().act('pause', 'zk2').wait(20).act('kill', 'kafka1'),
  'an unwatched voter': () =>
    new NightBuilder({ watchesQuorum: false }).act('pause', 'zk2').wait(20).act('kill', 'kafka1'),
  'a disk and its repair': () =>
    failing(new NightBuilder().impair({ type: 'frozen disk', broker: 2 }), 30).act('stop', 'kafka2', 'step'),
  'a turn': () => new NightBuilder().allowedStop('kafka3', []).wait(10).act('up', 'kafka3'),
}

test.each<[keyof typeof nights, string, string]>([
  ['two kills', 'Broker 1 crashed; then broker 2 crashed', 'held'],
  ['two kills', 'Broker 1 crashed; then broker 3 crashed', 'violated'],
  ['two kills', 'Broker 1 went down', 'held'],
  ['two kills', 'Broker 2 crashed; then broker 1 crashed', 'violated'],
  ['two kills', 'Broker 1 stopped cleanly', 'violated'],
  ['two kills', 'Partitions were offline: cause not known', 'violated'],
  ['two kills at once', 'Broker 2 crashed', 'held'],
  ['two kills without the exporter', 'Broker 2 was found down', 'held'],
  ['a paused voter', 'ZooKeeper 127.0.0.12:2181 hung', 'held'],
  ['a paused voter', 'ZooKeeper 127.0.0.11:2182 hung', 'violated'],
  ['a paused voter', 'Broker 1 crashed', 'violated'],
  ['an unwatched voter', 'Broker 1 crashed', 'held'],
  ['a disk and its repair', 'Broker 2 was not writing', 'held'],
  ['a disk and its repair', 'Broker 2 stopped cleanly', 'violated'],
  ['a turn', 'Restart of broker 3', 'held'],
  ['a turn', 'Broker 2 was not writing; broker 3 stopped cleanly', 'violated'],
])('after %s the title "%s" is %s', (night, title, expected) => {
  expect(judged('first cause', nights[night](), { title })).toBe(expected)
})

test.each<[keyof typeof nights, string, string]>([
  ['a turn', 'maintenance', 'held'],
  ['a turn', 'outage', 'violated'],
  ['two kills', 'maintenance', 'violated'],
])('after %s the kind %s is %s', (night, kind, expected) => {
  expect(judged('maintenance', nights[night](), { kind })).toBe(expected)
})

/** Writes fail from 0 to 10 s, and from 40 to 160 s. */
const twoOutages = (): NightBuilder => failing(failing(new NightBuilder().act('kill', 'kafka1'), 10).wait(30), 120)

test.each([
  [41, 160, 'held'],
  [0, 10, 'violated'],
  [40, 50, 'violated'],
  [0, 160, 'violated'],
])('a worst moment from %i to %i s is %s', (from, until, expected) => {
  expect(judged('worst moment', twoOutages(), { worst: { ...span(from, until), text: '' } })).toBe(expected)
})

test.each([
  [128, 'held'],
  [160, 'violated'],
  [120, 'violated'],
])('an impact of %i s is %s', (seconds, expected) => {
  expect(judged('impact sum', twoOutages(), { impactMs: seconds * 1_000 })).toBe(expected)
})

const resolved = { name: 'KafkaBrokerDown', status: 'resolved', startsAt: START + 20_000 } as const
const firing = { name: 'KafkaQuorumLost', status: 'firing', startsAt: START + 90_000 } as const

test.each<[string, Message['alerts'], string, string]>([
  ['the incident that fires', [resolved, firing], '/incidents/b', 'held'],
  ['the previous incident', [resolved, firing], '/incidents/a', 'violated'],
  ['both', [resolved, firing], '/incidents/b /incidents/a', 'violated'],
  ['nothing', [firing], '', 'violated'],
  ['the incident that resolved', [resolved], '/incidents/a', 'held'],
  ['an incident that is not listed', [resolved], '/incidents/c', 'violated'],
])('a message that links to %s', (_, alerts, text, expected) => {
  const night = new NightBuilder().wait(95).add({ kind: 'message', alerts, text })
  expect(outcomes(judgeLinks(listing(night, span(0, 30), { id: 'b', ...span(60, 120) })))).toEqual([expected])
})

test("the ground truth for a reader contains none of the exporter's text", () => {
  const record = listing(twoOutages().add({ kind: 'message', alerts: [], text: 'its words' }), { title: 'its words' })
  expect(describeMessages(record)).toContain('its words')
  expect(describeTruth(record)).toMatch(/kill kafka1 \(fault\)[^]*orders: 130\.0 s/)
  expect(describeTruth(record)).not.toContain('its words')
})
