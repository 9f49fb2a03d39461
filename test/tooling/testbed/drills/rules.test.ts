import { describe, expect, it } from 'vitest'
import { LeaderWatch } from '../../../../testbed/drills/leaders.ts'
import { rules, RuleWatch, ScrapeWatch } from '../../../../testbed/drills/rules.ts'
import type { Moment } from '../../../../testbed/drills/scenario.ts'
import type { Truth } from '../../../../testbed/drills/truth.ts'
import { done, metadata, moment, polled, scrape, truth } from './support.ts'

/** Whether the rule whose name contains `name` holds at all the given moments. */
function holds(name: string, moments: readonly Moment[]): boolean {
  const rule = rules().find((one) => one.name.includes(name))
  if (rule === undefined) throw new Error(`no rule ${name}`)
  const watch = new RuleWatch(rule)
  for (const one of moments) watch.step(one)
  return watch.checks().every(({ ok }) => ok)
}

const LED_BY_1 = metadata([[1, [1, 2]]])
const at = (times: readonly number[], known: Truth, ...lines: readonly string[]) =>
  times.map((time) => moment(time, { truth: known, metrics: scrape(...lines, ...polled(time)) }))

describe('rules', () => {
  const DEAD_LEADER = done(truth(LED_BY_1), 'kafka1', 'stopped')
  const unavailable = (count: number, ...times: readonly number[]) =>
    at(times, DEAD_LEADER, `kafka_ha_unavailable_partitions ${count}`)

  it('wait for an exporter that is behind, and then allow no scrape that hides an outage', () => {
    expect(holds('its leader has died', [...unavailable(0, 0, 30_000), ...unavailable(1, 31_000, 32_000)])).toBe(true)
    const flicker = [...unavailable(1, 0), ...unavailable(0, 100), ...unavailable(1, 200, 700)]
    expect(holds('its leader has died', flicker)).toBe(false)
    expect(holds('its leader has died', unavailable(0, 0, 61_000, 62_000))).toBe(false)
  })

  it('do not blame an exporter that knew the end of the outage before the drill did', () => {
    const over = done(truth(metadata([[2, [1, 2], [2]]])), 'kafka1', 'stopped')
    const unsampled = unavailable(0, 5000).map((one) => ({ ...one, sampledAt: 1000 }))
    const moments = [...unavailable(1, 0), ...unavailable(0, 1100), ...unsampled, ...at([5100], over, 'up 1')]
    expect(holds('its leader has died', moments)).toBe(true)
  })

  it('keep the drill running until a violation in the last scrape is confirmed', () => {
    const wrong = (one: Moment) => (one.at === 0 ? 'a wrong value' : undefined)
    const watch = new RuleWatch({ name: 'a rule', wrong })
    for (const one of at([0, 400], truth())) watch.step(one)
    expect(watch.awaited()).toEqual(['a rule'])
    for (const one of at([500], truth())) watch.step(one)
    expect(watch.awaited()).toEqual([])
    expect(watch.checks()).toMatchObject([{ ok: false }])
  })

  it.each([
    ['no false outage', 'kafka_ha_unavailable_partitions 1'],
    ['no false alarm', 'kafka_ha_broker_up{broker="3"} 0'],
  ])('allow %s in a healthy cluster', (name, line) => {
    const known = truth(LED_BY_1)
    expect(holds(name, [...at([0], known, 'up 1'), ...at([100, 700], known, line)])).toBe(false)
    // An alarm is tolerated as a leftover only if there has been an outage before it.
    const recovering = [...at([100, 700], known, line), ...at([800, 1400], known, 'up 1')]
    expect(holds(name, recovering)).toBe(false)
    expect(holds(name, [...unavailable(1, 0), ...recovering])).toBe(true)
  })

  it('require one reason for a broker that is down, if its address is known', () => {
    const up = (value: number) => `kafka_ha_broker_up{broker="1"} ${value}`
    const reason = (name: string) => `kafka_ha_broker_down_reason{broker="1",reason="${name}"} 1`
    const ok = (...pages: readonly (readonly string[])[]) => {
      const moments = pages.flatMap((lines, index) => at([index * 1000, index * 1000 + 600], truth(), ...lines))
      return holds('exactly one reason', moments)
    }
    expect(ok([up(1)], [up(0), reason('hung')])).toBe(true)
    expect(ok([up(0), 'kafka_ha_broker_registered{broker="1"} 0'])).toBe(true)
    expect(ok([up(1)], [up(0)])).toBe(false)
    expect(ok([up(0), reason('hung'), reason('refused')])).toBe(false)
    expect(ok([up(1), reason('hung')])).toBe(false)
  })

  it('require counts that agree with the other series of the scrape', () => {
    const page = (leaderless: number, unavailable: number) => [
      'kafka_topic_partition_leader{topic="t",partition="0"} -1',
      `kafka_ha_leaderless_partitions ${leaderless}`,
      'kafka_ha_unreachable_leader_partitions 2',
      `kafka_ha_unavailable_partitions ${unavailable}`,
    ]
    const ok = (lines: readonly string[]) => holds('partitions with leader -1', at([0, 600], truth(), ...lines))
    expect([ok(page(1, 3)), ok(page(0, 2)), ok(page(1, 1))]).toEqual([true, false, false])
  })

  it('require unreachable ISRs while writes wait for them', () => {
    const known = done(truth(metadata([[2, [2, 1]]])), 'kafka1', 'paused')
    const writes = new Map([['t/0', [{ from: 0, to: undefined }]]])
    const shown = (count: number) =>
      at([2000, 63_000, 64_000], known, `kafka_ha_unreachable_isr_partitions ${count}`).map((one) => ({
        ...one,
        writes,
      }))
    expect(holds('unreachable ISRs', shown(1))).toBe(true)
    expect(holds('unreachable ISRs', shown(0))).toBe(false)
  })

  it('require a quorum while a majority runs, and a lost quorum after the majority fails', () => {
    const shown = (value: number) => `kafka_ha_quorum_available{kind="zookeeper"} ${value}`
    const one = done(truth(), 'zk1', 'stopped')
    const lostAfter = (known: Truth) => [...at([0], known, shown(1)), ...at([100, 700], known, shown(0))]
    expect(holds('never a lost quorum', lostAfter(one))).toBe(true)
    one.members.set(2, 'leads').set(3, 'follows')
    expect(holds('never a lost quorum', lostAfter(one))).toBe(false)
    expect(holds('never a lost quorum', at([0, 700], one, shown(1)))).toBe(true)
    const two = done(done(truth(), 'zk1', 'stopped'), 'zk2', 'stopped')
    expect(holds('never a quorum', at([0, 61_000, 62_000], two, shown(1)))).toBe(false)
    expect(holds('never a lost quorum', lostAfter(two))).toBe(true)
  })

  it.each([
    ['the same process', 1, false],
    ['a new process', 2, true],
  ])('allow an unknown quorum only after a restart: %s', (_, startedAt, ok) => {
    const two = done(done(truth(), 'zk1', 'stopped'), 'zk2', 'stopped')
    const lost = at([0], two, 'kafka_ha_quorum_available{kind="zookeeper"} 0', 'process_start_time_seconds 1')
    expect(holds('never a quorum', [...lost, ...at([100, 700], two, `process_start_time_seconds ${startedAt}`)])).toBe(
      ok,
    )
  })
})

describe('the leaders on /metrics', () => {
  /**
   * Plays words such as `K2@1000`, at which Kafka names leader 2, and `S-1@1100`, a scrape that shows -1 from a poll
   * that has just ended. A small `s` is a scrape from the first poll.
   */
  function outcomeOf(story: string): 'ok' | 'awaited' | 'wrong' {
    const known = truth(LED_BY_1)
    const watch = new LeaderWatch()
    for (const [epoch, word] of `S1@100 ${story}`.split(' ').entries()) {
      const [leader = NaN, time = NaN] = word.slice(1).split('@').map(Number)
      const series = `kafka_topic_partition_leader{topic="t",partition="0"} ${leader}`
      const metrics = scrape(series, ...polled(word.startsWith('s') ? 50 : time - 50))
      if (word.startsWith('K')) known.hear(2, metadata([[leader, [1, 2], [2], epoch]]), time)
      else watch.step(moment(time, { truth: known, metrics }))
    }
    return watch.checks().some(({ ok }) => !ok) ? 'wrong' : watch.awaited().length > 0 ? 'awaited' : 'ok'
  }

  it.each([
    ['are awaited while the exporter is behind', 'K2@1000 S1@30000', 'awaited'],
    ['may come late', 'K2@1000 S1@30000 S2@31000', 'ok'],
    [
      'must be ones that Kafka has named, also while the exporter is behind',
      'K2@1000 S3@1100 S2@1200 S2@62000',
      'wrong',
    ],
    ['must not be invented', 'S-1@900 S1@1000 S1@2500', 'wrong'],
    ['are awaited until the brokers have been asked again', 'S-1@900 S1@1000', 'awaited'],
    ['may be ahead of the drill', 'S2@900 S1@2500 K2@20000 S2@20100', 'ok'],
    ['may be ahead only with the leader that Kafka elects', 'S2@900 S1@2500 K3@4000 S3@4100', 'wrong'],
    ['are not ahead if Kafka elects none', 'S2@900 S1@2500 S1@62000', 'wrong'],
    ['must not go back, even to the next leader', 'K2@500 S2@600 S1@900 S2@2500 K1@4000 S1@4100', 'wrong'],
    ['may miss a brief loss of the leader', 'K-1@1000 K1@1200 S1@1300 S1@5000', 'ok'],
    ['may show a brief loss late', 'K-1@1000 K1@1200 s1@1300 S-1@9000 S1@9100 S1@12000', 'ok'],
    ['must not show a brief loss twice', 'K-1@1000 K1@1200 S-1@1300 S1@1400 S-1@1500 S1@5000', 'wrong'],
  ])('%s', (_, story, outcome) => expect(outcomeOf(story)).toBe(outcome))

  it('are not judged while brokers start and none answers the drill', () => {
    const watch = new LeaderWatch()
    const known = truth(LED_BY_1)
    const show = (leader: number, time: number) =>
      at([time], known, `kafka_topic_partition_leader{topic="t",partition="0"} ${leader}`).map((one) => watch.step(one))
    show(1, 100)
    for (const id of [1, 2, 3]) done(known, `kafka${id}`, 'starting')
    show(-1, 30_000)
    known.hear(1, LED_BY_1, 31_000)
    show(-1, 31_100)
    show(1, 34_000)
    expect(watch.checks()).toMatchObject([{ ok: true }])
  })
})

describe('scrapes', () => {
  it('that fail are reported', () => {
    const watch = new ScrapeWatch()
    watch.hear({ at: 0, tookMs: 5, metrics: undefined, error: 'status 500' }, 0)
    expect(watch.checks()).toMatchObject([{ ok: false }, { ok: true }])
  })
})
