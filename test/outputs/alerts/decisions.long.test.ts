/** The series from which Prometheus' rules take their alerts. */
import { describe, expect, it } from 'vitest'
import { AlertsForRules, withoutFigures } from '../../../src/outputs/alerts/for-rules.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { alertFamilies } from '../../../src/outputs/metrics/alerts.ts'
import { heldAlertFamilies } from '../../../src/outputs/metrics/held-alerts.ts'
import { render } from '../../../src/outputs/metrics/render.ts'
import type { AlertName } from '../../../src/engine/tracking/faults/alerts.ts'
import { verdictOf } from '../../../src/answers/status/verdict.ts'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { described, kraftQuorum, replica } from '../../../testbed/scenes/coordinators.ts'
import { exposition, series } from '../../../testbed/scenes/exposition.ts'
import { liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { find, type Found } from './watched.ts'

class Exporter {
  readonly store = new TestStore()
  readonly #forRules: AlertsForRules

  constructor(...flags: readonly string[]) {
    const loaded = loadConfig(flags, {})
    if (!loaded.ok) throw new Error(loaded.message)
    this.#forRules = new AlertsForRules('a', () => loaded.config.ruleWaits)
  }

  pass(seconds: number, found: Found | (() => void) = {}): this {
    for (let second = 0; second < seconds; second++) {
      this.store.tick(1_000)
      if (typeof found === 'function') found()
      else find(this.store, found)
      this.#forRules.tick(this.store.state)
    }
    return this
  }

  get text(): string {
    const exporterState = () => ({ forRules: this.#forRules })
    const families = [...alertFamilies(exporterState), ...heldAlertFamilies(exporterState)]
    return [...render(families, this.store.state)].join('')
  }

  valueOf(family: string, labels: string): number | undefined {
    return Object.entries(series(this.text, `kafka_ha_alert_${family}`) ?? {}).find(([key]) =>
      key.replaceAll(/,\w+=(?=,|$)/g, '').startsWith(`alertname=${labels}`),
    )?.[1]
  }

  stateOf(labels: string): number | undefined {
    return this.valueOf('state', labels)
  }

  /** Whether the exporter knows of every subject for which the alert may hold. */
  isChecked(alert: AlertName): boolean {
    return !this.#forRules.decisions(this.store.state).unchecked.has(alert)
  }

  descriptionOf(alert: string): string | undefined {
    return [...this.#forRules.texts(this.store.state).values()].find(({ text }) => text.name === alert)?.text.brief
      .description
  }

  /** One annotation of the only alert that fires. */
  annotation(name: string): string {
    return [...parseExposition(this.text).series.values()]
      .flatMap(({ labels }) => (labels['annotation'] === name ? (labels['text'] ?? '') : []))
      .join('')
  }
}

const broker2 = 'KafkaBrokerDown,broker=2'
const dead = { dead: [2] }

describe('a decision', () => {
  it('is pending during the wait, fires without any receiver, and is inactive as soon as the fault is over', () => {
    const exporter = new Exporter().pass(10)
    const states = [exporter.stateOf(broker2), exporter.pass(30, dead).stateOf(broker2)]
    states.push(exporter.pass(15, dead).stateOf(broker2), exporter.pass(1).stateOf(broker2))
    expect(states).toEqual([0, 1, 2, 0])
  })

  it('fires at once if the broker fails again soon, and waits as usual much later', () => {
    const exporter = new Exporter().pass(10).pass(50, dead)
    expect(exporter.pass(60).pass(3, dead).stateOf(broker2)).toBe(2)
    expect(exporter.pass(200).pass(3, dead).stateOf(broker2)).toBe(1)
  })

  it('is not inhibited, because Alertmanager does that', () => {
    const exporter = new Exporter().pass(10).pass(50, { dead: [1, 2, 3] })
    expect([exporter.stateOf('KafkaHaClusterUnreachable'), exporter.stateOf(broker2)]).toEqual([2, 2])
  })

  it('resolves before the alert that it caused, which does not begin just after the repair', () => {
    const full = { minIsr: { orders: 2 }, topics: { orders: [{ leader: 1, replicas: [1, 2, 3] }] } }
    const short = { ...full, topics: { orders: [{ leader: 1, replicas: [1, 2, 3], isr: [1, 3] }] } }
    const downFor = (seconds: number) => new Exporter().pass(10, full).pass(seconds, { ...short, ...dead })
    const both = (exporter: Exporter) => [broker2, 'KafkaNoBrokerFailureMargin'].map((each) => exporter.stateOf(each))
    const exporter = downFor(330)
    expect(both(exporter.pass(20, short))).toEqual([0, 2])
    expect(both(exporter.pass(80, full))).toEqual([0, 0])
    expect(both(downFor(330).pass(90, short))).toEqual([0, 2])
    expect(both(downFor(285).pass(30, short))).toEqual([0, 1])
  })

  it('keeps a page firing, without steps, for at most 75 s while another page of the outage fires', () => {
    const ledBy = (leader: number): Found => ({
      minIsr: { orders: 2 },
      topics: {
        orders: [
          { leader: 1, replicas: [1, 3], isr: [1] },
          { leader, replicas: [2, 3] },
        ],
      },
    })
    const [outage, short] = [{ ...ledBy(2), ...dead, areDeadListed: true }, ledBy(3)]
    const pages = ['KafkaPartitionLeadersUnreachable', 'KafkaPartitionsUnderMinIsr']
    const both = (exporter: Exporter) => pages.map((each) => exporter.stateOf(each))
    const repaired = () => new Exporter().pass(10).pass(70, outage).pass(20, short)
    const exporter = repaired()
    expect(both(exporter)).toEqual([2, 2])
    expect(exporter.descriptionOf('KafkaPartitionLeadersUnreachable')).toBe(
      'No longer seen: unreachable partition leaders. The alert resolves soon, unless the fault returns.',
    )
    expect(exporter.descriptionOf('KafkaPartitionsUnderMinIsr')).toContain('To do: ')
    expect(both(exporter.pass(1, { minIsr: { orders: 2 } }))).toEqual([0, 0])
    expect(both(repaired().pass(65, short))).toEqual([0, 2])
  })

  it('is absent while it is not known, and no subject counts as checked', () => {
    const offline = { topics: { orders: [{ leader: -1, replicas: [2, 3], isr: [2] }] }, dead: [2, 3] }
    const exporter = new Exporter().pass(10).pass(20, offline)
    const both = () => [exporter.stateOf('KafkaPartitionsLeaderless'), exporter.isChecked('KafkaPartitionsLeaderless')]
    expect(both()).toEqual([2, true])
    exporter.pass(60, { ...offline, isBlind: true })
    expect(both()).toEqual([undefined, false])
  })

  it('is absent while the probes have stalled', () => {
    const exporter = new Exporter().pass(10)
    expect(exporter.stateOf('KafkaHaClusterUnreachable')).toBe(0)
    expect(exporter.pass(120, () => undefined).stateOf('KafkaHaClusterUnreachable')).toBeUndefined()
  })

  it('does not flap with an untimed fault', () => {
    const [offline, online] = [{ disk: { isOnline: false } }, { disk: {} }]
    const exporter = new Exporter().pass(90, offline)
    const state = () => exporter.stateOf('KafkaLogDirOffline,broker=1,log_dir=/data')
    const states = [state()]
    for (const [seconds, found] of [
      [10, online],
      [10, offline],
      [100, online],
    ] as const) {
      exporter.pass(seconds, found)
      states.push(state())
    }
    expect(states).toEqual([2, 2, 2, 0])
  })

  it('counts log directories as checked only while it can read those of every broker', () => {
    const exporter = new Exporter().pass(10, { disk: {} })
    const alert = 'KafkaLogDirOffline'
    expect(exporter.stateOf(`${alert},broker=1,log_dir=/data`)).toBe(0)
    expect(exporter.pass(5, { disk: {}, ...dead }).isChecked(alert)).toBe(false)
  })

  it.each([
    [['--alert.wait=KafkaBrokerDown=never'], 2],
    [['--alert.wait=KafkaBrokerDown=5m'], 2],
    [['--alert.severity=critical'], 2],
    [['--alert.wait=KafkaBrokerDown=5m', '--alert.wait-in-rules'], 1],
    [['--alert.wait=KafkaBrokerDown=never', '--alert.wait-in-rules'], 0],
  ])('with %j is %i after a minute', (flags, state) => {
    const exporter = new Exporter('--alert.webhook=http://webhook.invalid/', ...flags)
    expect(exporter.pass(10).pass(60, dead).stateOf(broker2)).toBe(state)
  })

  it.each([
    ['an election every 15 s', 15, false, 2],
    ['ten elections while every controller keeps fetching', 31, false, 2],
    ['a rolling restart of five controllers, with two elections each', 31, true, 0],
  ])('on KafkaControllerUnstable, for %s', (_, everySeconds, restarts, state) => {
    const exporter = new Exporter()
    let second = 0
    exporter.pass(310, () => {
      const elections = Math.floor(second / everySeconds)
      const stopped = restarts && elections % 2 === 1 ? 101 + (elections - 1) / 2 : undefined
      const running = [101, 102, 103, 104, 105].filter((id) => id !== stopped).map((id) => replica(id, 5_000, 0))
      const missing = stopped === undefined ? [] : [replica(stopped, 5_000, (second % everySeconds) * 1_000)]
      second++
      exporter.store
        .receives('liveness', liveness({ 1: up({ kraft: true }), 2: up({ kraft: true }), 3: up({ kraft: true }) }))
        .receives('topology', topology())
        .receives('quorum', kraftQuorum([], described([...running, ...missing], 7 + elections)))
    })
    expect(exporter.stateOf('KafkaControllerUnstable')).toBe(state)
  })
})

describe('the text of a firing alert', () => {
  const topics = { orders: [1, 3].map((leader) => ({ leader, replicas: [leader, 2], isr: [leader] })) }

  it.each([
    ['3 partitions lag by 12 s', '4 partitions lag by 17 s', true],
    ['3 partitions lag', '300 partitions lag', false],
    ['Brokers 1 and 2 are slow', 'Brokers 1 and 3 are slow', false],
    ['orders-v1-0 is offline', 'orders-v2-0 is offline', false],
  ])('the text "%s" may be kept in place of "%s": %s', (kept, current, isSame) => {
    expect(withoutFigures(kept) === withoutFigures(current)).toBe(isSame)
  })

  it('gets a new id when its steps change, and stays under its old id for a minute', () => {
    const exporter = new Exporter().pass(10).pass(50, { dead: [2, 3] })
    const id = exporter.valueOf('firing_text_id', broker2)
    const ofId = () => exporter.text.split('\n').filter((line) => line.includes(`text_id="${id}"`))
    const pieces = ofId()
    expect(pieces).not.toEqual([])
    expect(exporter.pass(5, dead).valueOf('firing_text_id', broker2)).not.toBe(id)
    expect(ofId()).toEqual(pieces)
    exporter.pass(60, dead)
    expect(ofId()).toEqual([])
  })

  it('has its own sentence and short first steps for the receivers', () => {
    const exporter = new Exporter().pass(10, { topics }).pass(50, { ...dead, topics })
    expect(['problem', 'first_steps', 'ended'].map((name) => exporter.annotation(name))).toEqual([
      'Broker 2 does not answer (connection refused).',
      'To do: Start broker 2. Do not restart running brokers.',
      '',
    ])
  })

  it('is marked as ended while the alert outlasts its fault', () => {
    const exporter = new Exporter().pass(90, { disk: { isOnline: false } })
    expect(exporter.annotation('ended')).toBe('')
    expect(exporter.pass(10, { disk: {} }).annotation('ended')).toBe('true')
  })

  it('has the time at which its figures were true, and gets new figures within a minute', () => {
    const behind = (partitions: number) => ({
      ...dead,
      topics: {
        orders: Array.from({ length: 5 }, (_, i) =>
          i < partitions ? { leader: -1, replicas: [2, 3], isr: [2] } : { leader: 1, replicas: [1, 3] },
        ),
      },
    })
    const exporter = new Exporter('--alert.wait=KafkaBrokerDown=never', '--alert.wait-in-rules')
      .pass(10)
      .pass(200, behind(2))
    const now = () => Math.floor(exporter.store.now.wall / 1_000)
    const current = () => {
      const id = exporter.valueOf('firing_text_id', 'KafkaPartitionsLeaderless')
      const text = exporter.text
        .split('\n')
        .filter((line) => line.includes(`text_id="${id}"`))
        .join()
      return [
        /(\d) partitions/.exec(text)?.[1],
        series(exporter.text, 'kafka_ha_alert_text_timestamp_seconds')?.[`text_id=${id}`],
      ]
    }
    expect(current()).toEqual(['2', now()])
    exporter.pass(70, behind(2)).pass(5, behind(3))
    expect(current()).toEqual(['3', now()])
    const changedAt = now()
    exporter.pass(5, behind(4))
    expect(current()).toEqual(['3', changedAt])
    exporter.pass(60, behind(4))
    expect(current()).toEqual(['4', now()])
  })

  it('stays for a minute after its alert has resolved, and only once if the alert returns', () => {
    const exporter = new Exporter().pass(10).pass(50, dead)
    const problem = exporter.annotation('problem')
    expect(exporter.pass(5).stateOf(broker2)).toBe(0)
    expect(exporter.annotation('problem')).toBe(problem)
    expect(exporter.pass(5, dead).text.match(/annotation="problem"/g)).toHaveLength(1)
    expect(exporter.pass(5).annotation('problem')).not.toBe('')
    expect(exporter.pass(65).annotation('problem')).toBe('')
  })

  it('starts no new series while the fault stays the same', () => {
    const exporter = new Exporter().pass(10).pass(50, dead)
    const before = series(exporter.text, 'kafka_ha_alert_brief')
    expect(before).toBeDefined()
    expect(series(exporter.pass(200, dead).text, 'kafka_ha_alert_brief')).toEqual(before)
  })
})

describe.each(Object.entries(scenes))('in the scene %s', (_, scene) => {
  it('no label is longer than 200 bytes', () => {
    const values = [...parseExposition(exposition(scene().state)).series.values()].flatMap(({ labels }) =>
      Object.values(labels),
    )
    expect(values.filter((value) => Buffer.byteLength(value) > 200)).toEqual([])
  })
})

it("the verdict is the status page's", () => {
  const names = ['healthy-ensemble', 'before-anything', 'quorum-lost', 'b-leaderless', 'total-outage'] as const
  expect(names.map((name) => verdictOf(scenes[name]().state))).toEqual([
    'serving',
    undefined,
    'no_failover',
    'partly_down',
    'no_broker_responds',
  ])
  const minIsr = { orders: 1 }
  const { state } = new Exporter().pass(40, { minIsr }).pass(5, { ...dead, minIsr }).store
  expect(verdictOf(state)).toBe('warning')
})
