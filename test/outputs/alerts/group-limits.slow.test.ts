/** How `group.limits` shapes the direct alerts, and the series for Prometheus' rules. */
import { describe, expect, it } from 'vitest'
import { AlertsForRules } from '../../../src/outputs/alerts/for-rules.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { labelWords } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { alertFamilies } from '../../../src/outputs/metrics/alerts.ts'
import { heldAlertFamilies } from '../../../src/outputs/metrics/held-alerts.ts'
import { groupsOf, withGroups, type GroupSpec } from '../../../testbed/scenes/consumer-groups.ts'
import { clusterId } from '../../../testbed/scenes/facts.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { startedAt } from '../../../testbed/scenes/state.ts'
import { receiversOf, withTeamRoute } from '../rules/amtool.ts'
import { groupsIn, plainRuleFile, ruleFile, rulesIn, withRulerLabel } from '../rules/rules.ts'
import { find, receiver, serve, textsOf, watched, type Found } from './watched.ts'

interface Sent {
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<'description' | 'problem' | 'steps_at', string>>
}

async function exporter(limits: string, ...more: string[]) {
  const { url, received } = await receiver()
  const flags = [`--alert.webhook=${url}`, ...more]
  const { store, sender, reconfigure } = watched(flags)
  const forRules = new AlertsForRules('salt')
  const reload = (entries: string): void => {
    const loaded = loadConfig([...flags, '--kafka.labels=kafka_cluster=pay', `--group.limits=[${entries}]`], {})
    if (!loaded.ok) throw new Error(loaded.message)
    store.store.reconfigure({
      bootstrapServers: store.state.bootstrapServers,
      brokerRetentionMs: loaded.config.kafka.brokerRetentionMs,
      groupLimits: loaded.config.groups.limits,
    })
    reconfigure(loaded.config)
  }
  reload(limits)
  let cluster: Found = {}
  return {
    setCluster: (found: Found) => (cluster = found),
    reload,
    sender,
    forRules,
    pass: async (seconds: number, ...groups: GroupSpec[]): Promise<void> => {
      for (let second = 0; second < seconds; second += 5) {
        find(store.tick(5_000), cluster)
        // A group without offsets must keep the commit history of its earlier polls.
        if (groups.some((group) => group.areOffsetsUnknown)) store.receives('groups', groupsOf(groups, store.now.mono))
        else withGroups(store, groups)
        forRules.tick(store.state)
        await sender.tick(store.state)
      }
    },
    texts: () => textsOf(received),
    sent: () => (received.at(-1)?.body as { alerts: readonly Sent[] } | undefined)?.alerts ?? [],
    series: (suffix = '') =>
      [...alertFamilies(() => ({ forRules })), ...heldAlertFamilies(() => ({ forRules }))]
        .filter(({ name }) => name.startsWith(`kafka_ha_alert_${suffix}`))
        .flatMap((family) => [...family.rows(store.state)].map((row) => ({ name: family.name, ...row }))),
  }
}

const old = { lag: 500, ageMs: 3 * 3_600_000 }
const behind: GroupSpec = { id: 'pay', offsets: [old] }
const stuck = { ...old, unmovedMs: 600_000 }
const withSecond = (partition: { leader: number; replicas: number[]; isr: number[] }): Found => ({
  dead: [3],
  topics: { orders: [{ leader: 1, replicas: [1, 2], isr: [1, 2] }, partition] },
  minIsr: { orders: 2 },
})
const caughtUp: GroupSpec = { id: 'pay', offsets: [{ lag: 0 }] }
const unused: GroupSpec = { ...behind, members: 0, state: 'Empty', advancedAt: undefined }
const urgent = '{group: p*, max-lag: 1m, wait: 0, severity: critical, labels: {team: a}}'
const labels = {
  alertname: 'KafkaConsumerGroupBehind',
  component: 'kafka',
  consumergroup: 'pay',
  kafka_cluster: 'pay',
  severity: 'critical',
  team: 'a',
}

it.each([
  ['--alert.wait=KafkaConsumerGroupBehind=1h', [labels]],
  ['--alert.wait=KafkaConsumerGroupBehind=never', []],
])("an entry's labels, severity and wait, with %s", async (flag, expected) => {
  const { pass, sent } = await exporter(urgent, flag)
  await pass(5, { id: 'pay', offsets: [{ lag: 5, ageMs: 76_000, unmovedMs: 76_000 }] })
  expect(sent().map((alert) => alert.labels)).toEqual(expected)
})

it('the minimum severity applies to each alert', async () => {
  const { pass, sent } = await exporter(`${urgent}, {wait: 0}`, '--alert.severity=critical')
  await pass(100, behind, { ...behind, id: 'other' })
  expect(sent().map((alert) => alert.labels)).toEqual([labels])
})

it('entries with the same labels share an alert, and each team gets its own text and resolution', async () => {
  const { pass, sent, sender } = await exporter(
    '{topic: x, wait: 0, labels: {team: a}}, {topic: y, severity: warning, labels: {team: a}}, {topic: z, wait: 0, labels: {team: b}}, {ignore: true}',
  )
  const lagIn = (topics: string): GroupSpec => ({
    id: 'pay',
    offsets: ['w', 'x', 'y', 'z'].map((topic) => ({ topic, ...(topics.includes(topic) ? old : { lag: 0 }) })),
  })
  await pass(400, lagIn('wxyz'))
  expect(
    sent().map(({ labels, annotations }) => `${labels['team']} ${/behind in (\w)/.exec(annotations.description)?.[1]}`),
  ).toEqual(['a x', 'b z'])
  await pass(100, lagIn('wz'))
  expect(sender.section.write()?.parts).toMatchObject({ alerts: [{ labels: { team: 'b' } }] })
})

it("a flood of alerts displaces neither a critical alert nor a team's alert, and all fire in Prometheus", async () => {
  const { pass, sender, series } = await exporter(
    '{group: pay, wait: 0, severity: critical}, {group: z, wait: 0, labels: {team: b}}, {wait: 0}',
  )
  const flood = Array.from({ length: 150 }, (_, i) => ({ ...behind, id: `g${i}` }))
  await pass(5, ...flood.slice(50))
  await pass(5, ...flood, behind, { ...behind, id: 'z' })
  expect(sender.openAlerts).toHaveLength(102)
  // The value 1 fires an alert with its fixed description. A larger value is the id of a text.
  const ids = series('firing_text_id').map(({ value }) => value)
  expect([ids.filter((id) => id === 1).length, ids.filter((id) => id > 1).length]).toEqual([50, 102])
  await pass(100, ...flood.slice(0, 50), ...flood.slice(50).map(({ id }) => ({ ...caughtUp, id })))
  const firing = series('firing_text_id').filter((row) => row.value > 0 && row.labels.includes('consumergroup="g'))
  expect(firing.map(({ value }) => value > 1)).toEqual(Array.from({ length: 50 }, () => true))
})

it('a group that was not seen in use starts no alert', async () => {
  const { pass, sent, series } = await exporter('')
  await pass(400, unused)
  expect(sent()).toEqual([])
  expect(series().filter((row) => row.labels.includes('"pay"'))).toEqual([])
})

it('an alert waits for the first assignment, which shows the topics that a group has dropped', async () => {
  const { pass, series } = await exporter(urgent)
  await pass(30, { ...behind, state: 'PreparingRebalance', observedSince: startedAt.mono })
  expect(series().filter((row) => row.labels.includes('"pay"'))).toEqual([])
})

it("a group's critical alert neither delays nor hides an outage of Kafka", async () => {
  const { pass, setCluster, sent, texts } = await exporter(urgent, '--alert.wait=KafkaPartitionsUnderMinIsr=30s')
  setCluster({ topics: { orders: [{ leader: 1, replicas: [1, 2, 3], isr: [1] }] }, minIsr: { orders: 2 } })
  await pass(20, caughtUp)
  await pass(25, behind)
  expect(sent().map(({ labels }) => labels['alertname'])).toContain('KafkaPartitionsUnderMinIsr')
  expect(texts()).toHaveLength(2)
  expect(texts()[0]).toMatch(/^pay: CRITICAL: Consumer group pay .*\nNow: Writes with acks=all are rejected/)
  expect(texts()[1]).toMatch(/^pay: CRITICAL: Writes with acks=all are rejected.*\nStill firing: high lag/)
})

it("a team's first alert does not wait for the gap after another team's", async () => {
  const { pass, texts } = await exporter('{group: pay, wait: 0s, labels: {team: a}}, {wait: 0s, labels: {team: b}}')
  await pass(10, behind)
  await pass(10, behind, { ...behind, id: 'search' })
  await pass(10, behind, { ...behind, id: 'search' }, { ...behind, id: 'shop' })
  expect(texts()).toHaveLength(2)
})

it("a group's alert ends although a partition of another topic is offline", async () => {
  const { pass, setCluster, series } = await exporter(urgent)
  const states = () => series('state').filter((row) => row.labels.includes('"pay"') && row.value > 0)
  await pass(10, behind)
  expect(states()).toHaveLength(1)
  setCluster({ topics: { orders: [{ leader: 1, replicas: [1] }], other: [{ leader: -1, replicas: [3] }] } })
  await pass(200, caughtUp)
  expect(states()).toEqual([])
})

it("an incident names an entry's labels, whatever they are called", () => {
  expect(labelWords({ consumergroup: 'pay', team: 'a', valueOf: 'b' })).toEqual([
    'consumer group pay',
    'team=a',
    'valueOf=b',
  ])
})

it('a consumer that briefly reads old records makes the alert pending, but never fires it', async () => {
  const { pass, sent, series } = await exporter('')
  const states = () => series('state').filter((row) => row.labels.includes('"pay"'))
  await pass(5)
  await pass(60, behind)
  expect(states()).toMatchObject([{ value: 1 }])
  await pass(400, unused)
  expect([...sent(), ...states()]).toEqual([])
})

it.each([
  ['in use', behind],
  ['not seen in use', unused],
])('the alert of a group %s outlasts a restart and new labels, without an all-clear', async (_, group) => {
  const before = await exporter(urgent)
  await before.pass(5, behind)
  const { pass, sender, reload, sent, texts } = await exporter(urgent)
  sender.section.read(JSON.parse(JSON.stringify(before.sender.section.write()?.parts)) as never, 0)
  await pass(100, group)
  expect(sent()).toMatchObject([
    { labels, annotations: { description: expect.stringContaining('behind in orders') as string } },
  ])
  reload('{labels: {team: b}}')
  await pass(900, group)
  expect(sent()).toMatchObject([{ labels: { team: 'b', severity: 'warning' } }])
  expect(sender.openAlerts).toHaveLength(1)
  expect(texts().join()).not.toMatch(/resolved/i)
  await pass(100, caughtUp)
  expect(sent()).toMatchObject([{ status: 'resolved' }, { status: 'resolved' }])
})

it.each([
  ['has caught up', caughtUp, [0]],
  ['is still behind', behind, [2]],
])('after a restart, Prometheus learns that a group that alerted %s', async (_, group, states) => {
  const before = await exporter(urgent)
  await before.pass(5, behind)
  const { pass, forRules, series } = await exporter(urgent)
  forRules.section.read(JSON.parse(JSON.stringify(before.forRules.section.write()?.parts)) as never, 0)
  await pass(100, group)
  const ofGroup = series('state').filter((row) => row.labels.includes('consumergroup="pay"'))
  expect(ofGroup.map(({ value }) => value)).toEqual(states)
})

it('a change of labels resolves no alert while the lag is unknown', async () => {
  const { pass, reload, sender } = await exporter(urgent)
  await pass(5, behind)
  reload('')
  await pass(400, { id: 'pay', offsets: [{ lag: Number.NaN }] })
  expect(sender.openAlerts).toHaveLength(1)
})

it.each([
  ["with an entry's labels is resolved", 'a', 0, true],
  ['with other labels is left to the exporter that sends it', 'b', 0, false],
  ['with other labels is resolved once it is abandoned', 'b', 600_000, true],
])('an alert in Alertmanager %s', async (_, team, ageMs, isResolved) => {
  const posted: Sent[] = []
  const time = new Date(startedAt.wall - ageMs).toISOString()
  const own = { ...labels, team }
  const url = await serve(({ method, body }) => {
    if (method === 'POST') posted.push(...(body as Sent[]))
    return {
      body: [{ labels: own, annotations: { cluster_id: clusterId }, startsAt: time, updatedAt: time, endsAt: time }],
    }
  })
  await (await exporter(urgent, `--alertmanager.url=${url}`)).pass(100, caughtUp)
  expect(posted.map((alert) => alert.labels)).toEqual(isResolved ? [own] : [])
})

it('lost records alert after 75 s', async () => {
  const { pass, sent } = await exporter('{severity: critical, labels: {team: a}}')
  const losing = { id: 'pay', offsets: [{ lag: 900, lost: 400 }] }
  await pass(75, losing)
  expect(sent()).toEqual([])
  await pass(5, losing)
  expect(sent()).toMatchObject([
    {
      labels: { ...labels, alertname: 'KafkaRecordsLost' },
      annotations: { description: expect.stringContaining('400 records') as string },
    },
  ])
})

describe('promtool', () => {
  it.each([
    ['no team', 'team="a"', {}],
    ['a team of its own', 'team="platform",exported_team="a"', { exported_team: 'a' }],
  ])(
    "the rules give the entry's labels on a ruler with a cluster label, if the target has %s",
    async (_, team, more) => {
      const { pass, series } = await exporter(urgent)
      await pass(5, behind)
      const { alertname, ...expected } = labels
      const test = {
        interval: '15s',
        input_series: series('firing').map((row) => ({
          series: `${row.name}{kafka_cluster="pay",instance="a",${row.labels.replace('team="a"', team)}}`,
          values: String(row.value),
        })),
        alert_rule_test: [
          { eval_time: '0s', alertname, exp_alerts: [{ exp_labels: { ...expected, ...more, cluster: 'ruler' } }] },
        ],
      }
      const rules = withRulerLabel(rulesIn(ruleFile).filter((rule) => 'alert' in rule)).map((rule) => ({
        ...rule,
        annotations: undefined,
      }))
      expect(promtoolTest({ tests: [test] }, rules).text).toContain('SUCCESS')
    },
  )

  describe.each<[string, Found, GroupSpec['offsets']]>([
    ['has no known cause', {}, [stuck, { lag: 0 }]],
    ['reads a partition under min ISR', withSecond({ leader: 1, replicas: [1, 3], isr: [1] }), [stuck, { lag: 0 }]],
    ['reads an offline partition', withSecond({ leader: -1, replicas: [3], isr: [3] }), [stuck, { lag: Number.NaN }]],
  ])('a stuck group that %s', (_, cluster, offsets) => {
    it.each([ruleFile, plainRuleFile])(
      "keeps its alert in %s, which takes the manual's route to its team",
      async (file) => {
        const { pass, sent, series, setCluster } = await exporter(urgent.replace('team: a', 'team: payments'))
        await pass(5, { id: 'pay', offsets: [stuck, { lag: 0 }] })
        setCluster(cluster)
        await pass(10, { id: 'pay', offsets })
        const routed = { ...labels, team: 'payments' }
        expect(sent().map((alert) => alert.labels)).toContainEqual(routed)

        const { alertname, ...expected } = routed
        const test = {
          interval: '15s',
          input_series: series('firing').map((row) => ({
            series: `${row.name}{kafka_cluster="pay",instance="a",${row.labels}}`,
            values: String(row.value),
          })),
          alert_rule_test: [{ eval_time: '0s', alertname, exp_alerts: [{ exp_labels: expected }] }],
        }
        const rules = rulesIn(file).flatMap((rule) =>
          'alert' in rule && rule.alert === alertname ? { ...rule, annotations: undefined } : [],
        )
        expect(promtoolTest({ tests: [test] }, rules).text).toContain('SUCCESS')
        const words = Object.entries(routed).map((label) => label.join('='))
        expect(receiversOf(withTeamRoute(), [words.join(' ')])).toEqual(['payments'])
      },
    )
  })

  it("the first evaluation gives the direct alert's labels and text", async () => {
    const { pass, sent, series } = await exporter(urgent)
    await pass(5, behind)
    const { alertname, ...expected } = labels
    const annotations = {
      summary: 'A consumer group has high lag.',
      group_url: '',
      problem: sent()[0]?.annotations.problem,
      ended: '',
      steps_at: sent()[0]?.annotations.steps_at,
      description: sent()[0]?.annotations.description,
      runbook_url: '',
    }
    const test = {
      interval: '15s',
      input_series: ['a', 'b'].flatMap((instance) =>
        series().map((row) => ({
          series: `${row.name}{kafka_cluster="pay",instance="${instance}",${row.labels}}`,
          values: String(row.value),
        })),
      ),
      alert_rule_test: [
        { eval_time: '0s', alertname, exp_alerts: [{ exp_labels: expected, exp_annotations: annotations }] },
      ],
    }
    const order = groupsIn(ruleFile).map(({ name }) => name)
    expect(promtoolTest({ rule_files: [ruleFile], group_eval_order: order, tests: [test] }).text).toContain('SUCCESS')
  })
})

it("a group's critical alert gives a message its headline, severity and runbook beside a broker's warning", async () => {
  const { pass, setCluster, texts } = await exporter(urgent)
  setCluster({ dead: [3], minIsr: { orders: 1 } })
  await pass(60, caughtUp)
  await pass(10, behind)
  expect(texts().at(-1)).toMatch(
    /^pay: CRITICAL: Consumer group pay .*\nStill firing: broker 3 down[^]*#kafkaconsumergroupbehind$/,
  )
  setCluster({})
  await pass(100, caughtUp)
  expect(texts().at(-1)).toContain('RESOLVED')
  for (const text of texts().slice(1)) expect(text).toMatch(/\nThis group: \S+\/groups\?group=pay$/m)
})

const [online, offline] = [
  { leader: 1, replicas: [1] },
  { leader: -1, replicas: [3] },
]
const calm = { orders: [online, online], __consumer_offsets: [online] }
const stalled = { ...calm, __consumer_offsets: [offline] }
const leaderless = { ...calm, orders: [offline, online] }
const unreported: GroupSpec = { id: 'pay', offsets: [], areOffsetsUnknown: true }
const unreadable: GroupSpec = { id: 'pay', offsets: [{ lag: Number.NaN }] }

it.each([
  ['stalls the group', stalled, unreported, '__consumer_offsets-0 accepts no writes'],
  ['keeps its partition offline', leaderless, unreadable, 'partition 0 of orders is offline'],
])('the owners get their alert on both paths while Kafka %s', async (_, topics, group, evidence) => {
  const { pass, setCluster, sent, texts, series, sender } = await exporter(urgent)
  const states = () => series('state').filter((row) => row.labels.includes('"pay"') && row.value > 0)
  setCluster({ topics: calm })
  await pass(30, caughtUp)
  setCluster({ topics })
  await pass(60, group)
  expect(states()).toEqual([])
  await pass(15, group)
  expect(states()).toMatchObject([{ value: 2 }])
  expect(sent().map((alert) => alert.labels)).toContainEqual(labels)
  expect(texts().at(-1)).toMatch(new RegExp(`pay has been blocked by Kafka for .*${evidence}`))
  const before = texts().length
  setCluster({ topics: calm })
  await pass(300, caughtUp)
  expect(texts().slice(before)).toEqual([expect.stringMatching(/resolved.*consumer group pay/i)])
  expect([sender.openAlerts.length, states()]).toEqual([0, []])
})

it.each([
  ['a failover', 55, leaderless, unreadable, {}],
  ['a partition that it does not read', 200, { ...calm, orders: [online, offline] }, caughtUp, {}],
  ['a stall while it has nothing to read', 200, stalled, caughtUp, {}],
  ['an outage while it is idle', 200, leaderless, unreadable, { members: 0, state: 'Empty', advancedAt: undefined }],
  ["an outage if it is a tool's", 200, stalled, unreported, { id: 'console-consumer-1' }],
] as const)('a group gets no alert for %s', async (_, seconds, topics, group, traits) => {
  const { pass, setCluster, texts } = await exporter('{group: [p*, c*], max-lag: 30s, wait: 0, severity: critical}')
  setCluster({ topics: calm })
  await pass(30, { ...caughtUp, ...traits })
  setCluster({ topics })
  await pass(seconds, { ...group, ...traits })
  setCluster({ topics: calm })
  await pass(100, { ...caughtUp, ...traits })
  expect(texts().join()).not.toContain('groups?group=')
})

it('two groups that wait for one partition each have their sentence and their link', async () => {
  const { pass, setCluster, texts } = await exporter(urgent)
  setCluster({ topics: leaderless })
  await pass(80, unreadable, { ...unreadable, id: 'post' })
  expect(texts().at(-1)).toMatch(/^pay: CRITICAL: Consumer group pay has been blocked.* Consumer group post has been/)
  expect(texts().at(-1)).toMatch(/These groups: \S+=pay \S+=post\n/)
})
