/** The series in which the exporter holds its decisions, and the rules that pass them on. */
import { describe, expect, it } from 'vitest'
import type { AlertDecision } from '../../../src/engine/tracking/alert-lifecycle/alert-decision.ts'
import { alertKeyOf } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { noDecisions } from '../../../src/engine/tracking/alert-lifecycle/decisions.ts'
import { HeldAlerts, type HeldAlert } from '../../../src/engine/tracking/alert-lifecycle/held.ts'
import { AlertsForRules } from '../../../src/outputs/alerts/for-rules.ts'
import { heldAlertSection } from '../../../src/outputs/state-file/alerts-section.ts'
import { alertNames, alertRules } from '../../../src/engine/tracking/faults/alerts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { ruleFile, rulesIn } from './rules.ts'
import { firingsOf } from './side-by-side.ts'
import { find, type Found } from '../alerts/watched.ts'

const rules = rulesIn(ruleFile)

describe('the rules', () => {
  it("fire and resolve the alert of each of the exporter's decisions, with its subject and severity", () => {
    const identities = alertNames.map((name) => {
      const subject = (alertRules[name].by ?? []).map((label) => `,${label}="x"`).join('')
      return { labels: `job="k",alertname="${name}"${subject}`, severity: alertRules[name].severity }
    })
    const expr = 'count without (component, alertstate) (ALERTS{alertstate="firing"})'
    const firing = identities.map(({ labels, severity }) => ({
      labels: `{${labels},severity="${severity}"}`,
      value: 1,
    }))
    const test = {
      interval: '30s',
      input_series: identities.map(({ labels }) => ({ series: `kafka_ha_alert_firing{${labels}}`, values: '1 1 0' })),
      promql_expr_test: [
        { expr, eval_time: '30s', exp_samples: firing },
        { expr, eval_time: '60s', exp_samples: [] },
      ],
    }
    const result = promtoolTest({ evaluation_interval: '30s', tests: [test] }, rules)
    expect(result.text).toContain('SUCCESS')
  })
})

describe('a held alert', () => {
  function exporter(saved?: object) {
    const [store, forRules] = [new TestStore(), new AlertsForRules('a')]
    const section = heldAlertSection(forRules.held)
    if (saved !== undefined) section.read(JSON.parse(JSON.stringify(saved)) as never, 0)
    /** The distinct values of the alert during these seconds. */
    const pass = (seconds: number, found: Found = {}) => {
      const values = Array.from({ length: seconds }, () => {
        find(store.tick(1_000), found)
        forRules.decisions(store.state)
        return forRules.held.reported.find(({ name }) => name === 'KafkaPartitionsLeaderless')?.isFiring
      })
      return values.filter((value, i) => i === 0 || value !== values[i - 1])
    }
    const brief = () =>
      forRules.texts(store.state).get(alertKeyOf({ name: 'KafkaPartitionsLeaderless', labels: {} }))?.text.brief
    return { pass, section, brief }
  }
  const offline = { topics: { orders: [{ leader: -1, replicas: [2, 3], isr: [2] }] }, dead: [2, 3] }
  const blind = { ...offline, isBlind: true }

  function inOutage() {
    const started = exporter()
    started.pass(10)
    expect(started.pass(30, offline).at(-1)).toBe(true)
    return started
  }

  it('lasts while its state is unknown, resolves with the repair, and is then forgotten', () => {
    const { pass } = inOutage()
    expect(pass(900, blind)).toEqual([true])
    expect(pass(500).slice(-2)).toEqual([false, undefined])
  })

  it.each([
    ['fires without a new wait', offline, [true]],
    ['fires after the first polls if it cannot be checked', blind, [undefined, true]],
    ['does not fire again if it is over', {}, [false]],
  ])('from the state file %s', (_, found, values) => {
    expect(exporter(inOutage().section.write()?.parts).pass(200, found)).toEqual(values)
  })

  it('has a text while it is held, which claims only what is known', () => {
    const { pass, section, brief } = inOutage()
    const seen = brief()
    expect(seen?.first_steps).toMatch(/^2 of 3 brokers do not answer\. To do: Start broker 2 first/)
    expect(seen?.description).toMatch(
      /^Partition orders-0 has no leader\..* Affected: .* of orders\. To do: Start broker 2 first.*Keep/,
    )
    pass(60, blind)
    expect(brief()?.problem).toContain(`${seen?.problem} This cannot be checked now.`)
    expect(brief()?.first_steps).toBe('')
    const restarted = exporter(section.write()?.parts)
    restarted.pass(3, offline)
    expect(restarted.brief()?.problem).toBe(seen?.problem)
  })

  it('has the text and the time of a fault that was seen only between two scrapes', () => {
    const [store, forRules] = [new TestStore(), new AlertsForRules('a')]
    const pass = (seconds: number, found: Found): void => {
      for (let second = 0; second < seconds; second++) {
        find(store.tick(1_000), found)
        forRules.tick(store.state)
      }
    }
    pass(10, {})
    forRules.texts(store.state)
    pass(30, offline)
    pass(60, blind)
    const { text } =
      forRules.texts(store.state).get(alertKeyOf({ name: 'KafkaPartitionsLeaderless', labels: {} })) ?? {}
    expect(text?.problem).toBe('Partition orders-0 has no leader. This cannot be checked now.')
    expect(text?.trueAt).toBeLessThan(store.now.wall - 30_000)
  })

  it("is dropped if the state file was another cluster's", () => {
    const { pass, section } = exporter(inOutage().section.write()?.parts)
    pass(2, blind)
    section.read({}, 0)
    expect(pass(60, blind)).toEqual([undefined])
  })

  const alert: HeldAlert = { name: 'KafkaConsumerGroupBehind', labels: { consumergroup: 'pay' }, agreement: 'any' }
  const decision = (state: AlertDecision['state']): AlertDecision => ({ ...alert, state, isPlanned: false })
  const otherFault: AlertDecision = { ...decision('inactive'), agreement: 'all' }

  it.each([
    ['resolves once its subject is gone', { unchecked: new Set([]) }, false],
    ['lasts if only another fault of the alert is over', { known: [otherFault] }, true],
  ])('%s', (_, later, isFiring) => {
    const held = new HeldAlerts()
    held.take({ ...noDecisions, known: [decision('firing')] }, 0)
    held.take({ ...noDecisions, ...later }, 300_000)
    expect(held.reported).toMatchObject([{ isFiring }])
  })
})

describe('in Prometheus', () => {
  /** Evaluates the rules on these series, and returns when each alert fired. Each value of a series lasts 5 s. */
  const play = (input: Readonly<Record<string, string>>) => {
    const series = Object.entries(input).map(([name, values]) => ({ series: name.replace('{', '{job="j",'), values }))
    const firings = [...(firingsOf(rules, series, 500).get('j') ?? [])]
    return Object.fromEntries(firings.map(([name, { from, until, times }]) => [name, { from, until, times }]))
  }
  const down = (instance: string) =>
    `kafka_ha_alert_firing{alertname="KafkaBrokerDown",broker="2",instance="${instance}"}`
  const scraped = (values: string, more = '') => ({
    [`kafka_ha_cluster_reachable{instance="a"${more}}`]: values,
    [`kafka_ha_alert_firing_series{instance="a"${more}}`]: values,
  })

  it.each([
    ['failed scrapes', { [down('a')]: '1 stale _x38 1x39 0' }],
    ['a new pod', { [down('a')]: '1 stale', [down('b')]: '_x40 1x39 0' }],
  ])('one alert outlasts %s, and resolves at once', (_, input) => {
    expect(play(input)).toEqual({ 'KafkaBrokerDown broker=2': { from: 0, until: 395, times: 1 } })
  })

  it.each([
    ['with', '1 stale'],
    ['without', '1'],
  ])('a missing exporter pages before its alerts resolve, %s staleness markers', (_, values) => {
    const firings = play({ ...scraped(values), [down('a')]: values })
    expect(firings['KafkaHaNoExporter']?.from).toBeLessThan(200)
    expect(firings['KafkaBrokerDown broker=2']?.until).toBeGreaterThan(290)
  })

  const configured = 'kafka_ha_cluster_configured{instance="a",kafka_cluster="pay"}'
  const fleet = { ...scraped('1 stale', ',kafka_cluster="pay"'), 'kafka_ha_clusters{instance="a"}': '1x100' }

  it.each([
    ['a healthy exporter', scraped('1x100'), []],
    ['an older exporter', { 'kafka_ha_cluster_reachable{instance="a"}': '1x100' }, ['KafkaHaNoDecisions']],
    ['a cluster that was removed from a fleet', { ...fleet, [configured]: '1x9 stale' }, []],
    ["a fleet's cluster that is not scraped", { ...fleet, [configured]: '1x100' }, ['KafkaHaNoExporter']],
    [
      'an exporter that is down, beside another program',
      { ...scraped('1 stale'), 'up{instance="a"}': '1 0x100', 'up{instance="other"}': '0x100' },
      ['KafkaHaExporterDown instance=a', 'KafkaHaNoExporter'],
    ],
  ])('%s', (_, input, alerts) => {
    expect(Object.keys(play(input)).sort()).toEqual(alerts)
  })
})
