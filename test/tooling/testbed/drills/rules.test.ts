import { describe, expect, it } from 'vitest'
import { LeaderWatch, rules, RuleWatch, ScrapeWatch } from '../../../../testbed/drills/rules.ts'
import type { Moment } from '../../../../testbed/drills/scenario.ts'
import type { Truth } from '../../../../testbed/drills/truth.ts'
import { done, metadata, moment, scrape, truth } from './support.ts'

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
  times.map((time) => moment(time, { truth: known, metrics: scrape(...lines) }))

describe('rules', () => {
  it('allow the detection bound, then no scrape that hides an outage', () => {
    const known = done(truth(LED_BY_1), 'kafka1', 'stopped')
    const hides = 'kafka_ha_unavailable_partitions 0'
    expect(holds('its leader has died', at([0, 900], known, hides))).toBe(true)
    expect(holds('its leader has died', at([0, 1100, 1700], known, hides))).toBe(false)
  })

  it('do not blame an exporter that knew the end of the outage before the drill did', () => {
    const moments = at([0, 1100], done(truth(LED_BY_1), 'kafka1', 'stopped'), 'kafka_ha_unavailable_partitions 0')
    const over = done(truth(metadata([[2, [1, 2], [2]]])), 'kafka1', 'stopped')
    const next = moment(1200, { truth: over, metrics: scrape('kafka_ha_unavailable_partitions 0') })
    expect(holds('its leader has died', [...moments, next])).toBe(true)
  })

  it('are not settled until a violation in the last scrape is confirmed', () => {
    const wrong = (one: Moment) => (one.at === 0 ? 'a wrong value' : undefined)
    const watch = new RuleWatch({ name: 'a rule', graceS: 0, when: () => true, wrong })
    for (const one of at([0, 400], truth())) watch.step(one)
    expect(watch.isSettled).toBe(false)
    for (const one of at([500], truth())) watch.step(one)
    expect(watch.isSettled).toBe(true)
    expect(watch.checks()).toMatchObject([{ ok: false }])
  })

  it('reject an outage or a down broker in a healthy cluster', () => {
    const long = [0, 2100, 2700]
    expect(holds('no false outage', at(long, truth(LED_BY_1), 'kafka_ha_unavailable_partitions 1'))).toBe(false)
    expect(holds('no false alarm', at(long, truth(LED_BY_1), 'kafka_ha_broker_up{broker="3"} 0'))).toBe(false)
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
      at([2000, 7500, 8100], known, `kafka_ha_unreachable_isr_partitions ${count}`).map((one) => ({ ...one, writes }))
    expect(holds('unreachable ISRs', shown(1))).toBe(true)
    expect(holds('unreachable ISRs', shown(0))).toBe(false)
  })

  it('require a quorum while a majority runs, and a lost quorum soon after the majority fails', () => {
    const shown = (value: number) => `kafka_ha_quorum_available{kind="zookeeper"} ${value}`
    const one = done(truth(), 'zk1', 'stopped')
    expect(holds('never a lost quorum', at([16_000, 16_600], one, shown(0)))).toBe(false)
    expect(holds('never a lost quorum', at([16_000, 16_600], one, shown(1)))).toBe(true)
    const two = done(done(truth(), 'zk1', 'stopped'), 'zk2', 'stopped')
    expect(holds('ZooKeeper servers has died', at([0, 2100, 2700], two, shown(1)))).toBe(false)
    expect(holds('never a lost quorum', at([16_000, 16_600], two, shown(0)))).toBe(true)
  })
})

describe('the leaders on /metrics', () => {
  function drill() {
    const known = truth(LED_BY_1)
    const watch = new LeaderWatch(1)
    const say = (broker: number, leader: number, time: number, epoch: number) =>
      known.hear(broker, metadata([[leader, [1, 2], [2], epoch]]), time)
    const show = (leader: number, time: number) => {
      const metrics = scrape(`kafka_topic_partition_leader{topic="t",partition="0"} ${leader}`)
      watch.step(moment(time, { truth: known, metrics }))
    }
    show(1, 100)
    return { watch, say, show, known }
  }

  it('are not judged while brokers start and none answers the drill', () => {
    const { watch, say, show, known } = drill()
    for (const id of [1, 2, 3]) done(known, `kafka${id}`, 'starting')
    show(-1, 30_000)
    say(1, 1, 31_000, 2)
    show(-1, 31_100)
    show(1, 31_300)
    say(1, 1, 34_000, 2)
    show(1, 34_100)
    expect(watch.checks()[1]).toMatchObject({ ok: true })
  })

  it.each([
    [1600, true],
    [2500, false],
  ])('may be one that Kafka named only between two scrapes, if shown in time: at %i ms, %s', (shownAt, ok) => {
    const { watch, say, show, known } = drill()
    say(2, -1, 1000, 1)
    watch.step(moment(1000, { truth: known, cause: 'truth' }))
    say(2, 1, 1400, 2)
    show(-1, shownAt)
    say(2, 1, 5000, 2)
    show(1, 5100)
    expect(watch.checks()).toMatchObject([{ ok: true }, { ok }])
  })

  it('are measured from the first broker that names one to the scrape that shows it', () => {
    const { watch, say, show } = drill()
    say(2, 2, 1000, 1)
    show(1, 1100)
    say(3, 2, 1200, 1)
    show(2, 1300)
    expect(watch.checks()).toMatchObject([{ ok: true, seconds: 0.3 }, { ok: true }])
  })

  it.each([
    [2000, 0.3, 'from the last response of the broker'],
    [9000, 3.3, 'from the calm poll, if the shutdown takes longer'],
  ])('of a controlled shutdown that lasts until %i ms take %f s: %s', (closedAt, seconds) => {
    const { watch, say, show, known } = drill()
    known.states.set('kafka1', 'stopping')
    say(1, 2, 1000, 1)
    show(1, closedAt)
    known.brokers.delete(1)
    show(2, closedAt + 300)
    expect(watch.checks()[0]).toMatchObject({ seconds })
  })

  it('are due only once a broker must have been seen again after a total outage', () => {
    const { watch, say, show, known } = drill()
    for (const id of [1, 2, 3]) done(known, `kafka${id}`, 'starting')
    show(-1, 30_000)
    say(2, 2, 30_100, 2)
    show(2, 32_700)
    expect(watch.checks()[0]).toMatchObject({ ok: false, seconds: 1.2 })
  })

  it('fail the check if they are shown late or never', () => {
    const { watch, say, show } = drill()
    say(2, 2, 1000, 1)
    show(1, 2000)
    expect(watch.checks()[0]).toMatchObject({ ok: false, detail: 'never shown: t/0 leader 2' })
    show(2, 2500)
    expect(watch.checks()[0]).toMatchObject({ ok: false, seconds: 1.5 })
  })

  it.each([
    [1400, 'in time', true, undefined],
    [2400, 'late', false, 'late'],
    [4000, 'late', false, 'late'],
    [4100, 'a wrong value', false, undefined],
  ])('are settled once the exporter has caught up, which at %i ms is %s', (shownAt, _, ok, failure) => {
    const { watch, say, show } = drill()
    expect(watch.isSettled).toBe(true)
    say(2, 2, 1000, 1)
    show(1, 1100)
    expect(watch.isSettled).toBe(false)
    show(2, shownAt)
    expect(watch.isSettled).toBe(true)
    expect(watch.checks()).toMatchObject([{ ok }, { ok: true }])
    expect(watch.checks()[0]?.failure).toBe(failure)
  })

  it.each([
    [2, true],
    [3, false],
  ])('are settled once Kafka has caught up; if it elects %i the check passes: %s', (elected, ok) => {
    const { watch, say, show } = drill()
    show(2, 1000)
    expect(watch.isSettled).toBe(false)
    say(1, 1, 2900, 0)
    show(1, 3000)
    expect(watch.isSettled).toBe(false)
    say(2, elected, 3100, 1)
    show(elected, 3200)
    expect(watch.isSettled).toBe(true)
    expect(watch.checks()).toMatchObject([{ ok: true }, { ok }])
  })

  it.each([
    ['is not shown', 1200, [], [true, true]],
    ['is shown within the bound', 1200, [1400, 1500], [true, true]],
    ['is still shown after the bound', 1200, [1400, 2300], [true, false]],
    ['outlasts the bound and is not shown', 2100, [], [false, true]],
  ])('of a partition that loses and regains its leader: the loss %s', (_, regainedAt, shownAt, expected) => {
    const { watch, say, show } = drill()
    say(2, -1, 1000, 1)
    show(1, 1100)
    say(2, 1, regainedAt, 2)
    show(1, regainedAt + 100)
    for (const time of shownAt) show(-1, time)
    say(2, 1, 5000, 2)
    show(1, 5100)
    expect(watch.checks().map(({ ok }) => ok)).toEqual(expected)
  })

  it('are still missed if a brief loss of the leader follows', () => {
    const { watch, say, show } = drill()
    say(2, 2, 1000, 1)
    show(1, 1100)
    say(2, -1, 30_000, 2)
    show(1, 30_100)
    say(2, 1, 30_200, 3)
    show(1, 30_300)
    expect(watch.checks()[0]).toMatchObject({ ok: false })
  })

  it('must not show a brief loss of the leader twice', () => {
    const { watch, say, show } = drill()
    say(2, -1, 1000, 1)
    show(1, 1100)
    say(2, 1, 1200, 2)
    show(-1, 1300)
    show(1, 1400)
    show(-1, 1500)
    say(2, 1, 5000, 2)
    show(1, 5100)
    expect(watch.checks()).toMatchObject([{ ok: true }, { ok: false }])
  })

  it('must never differ from the leader that Kafka reports, unless Kafka reports them next', () => {
    const lie = drill()
    lie.show(-1, 900)
    lie.show(1, 1000)
    lie.say(2, 1, 2400, 0)
    lie.show(1, 2500)
    expect(lie.watch.checks()[1]).toMatchObject({ ok: false, detail: expect.stringContaining('leader -1') as string })
    const ahead = drill()
    ahead.show(2, 900)
    ahead.say(2, 2, 1000, 1)
    ahead.show(2, 2600)
    expect(ahead.watch.checks()[1]).toMatchObject({ ok: true })
  })

  it('may be ahead of the brokers that the drill samples, if Kafka reports that leader next', () => {
    const outcome = (next: number | undefined, time: number) => {
      const { watch, say, show } = drill()
      show(2, 900)
      say(3, 1, 2400, 0)
      show(1, 2500)
      show(1, time - 100)
      if (next !== undefined) say(3, next, time, 1)
      show(next ?? 1, time + 100)
      return watch.checks()[1]?.ok
    }
    expect(outcome(2, 4000)).toBe(true)
    expect([outcome(3, 4000), outcome(undefined, 4000), outcome(2, 12_000)]).toEqual([false, false, false])
  })

  it('must not go back to the previous leader, even if Kafka elects it again later', () => {
    const { watch, say, show } = drill()
    say(2, 2, 500, 1)
    show(2, 600)
    show(1, 900)
    say(2, 2, 2400, 1)
    show(2, 2500)
    say(2, 1, 4000, 2)
    show(1, 4100)
    expect(watch.checks()[1]).toMatchObject({
      ok: false,
      detail: expect.stringContaining('previous leader 1') as string,
    })
  })

  it('are not judged until a broker has been sampled again', () => {
    const { watch, show } = drill()
    show(3, 300)
    show(3, 2000)
    expect(watch.checks()[1]).toMatchObject({ ok: true })
  })
})

describe('scrapes', () => {
  it('that fail are reported', () => {
    const watch = new ScrapeWatch()
    watch.hear({ at: 0, tookMs: 5, metrics: undefined, error: 'status 500' }, 0)
    expect(watch.checks()).toMatchObject([{ ok: false }, { ok: true }])
  })
})
