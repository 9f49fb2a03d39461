/** What the alerts and the report say when whole hosts are cut off. */
import { expect, it } from 'vitest'
import { nextServerFailures } from '../../../src/answers/incidents/episodes.ts'
import { nextAlerts } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { alertNames } from '../../../src/engine/tracking/faults/alerts.ts'
import { outgoingAlerts } from '../../../src/outputs/alerts/outgoing-alerts.ts'
import { dead, follows, leads, notServing } from '../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { crash, fault, noWrites, told } from '../../answers/incidents/records.ts'
import { onBrokerHosts, rf3, running } from '../../support/outages.ts'

function twoHostsCut() {
  const partitions = [rf3(1), rf3(2), rf3(3), { leader: 1, replicas: [1], isr: [1] }]
  const store = running(partitions).receives('zookeeper', onBrokerHosts(follows(), follows(), leads(2)))
  for (let second = 0; second < 12; second++)
    store
      .pass(1_000)
      .receives('liveness', liveness({ 1: down('timeout'), 2: down('no_route'), 3: up() }))
      .receives('zookeeper', onBrokerHosts(dead('timeout'), dead('no_route'), notServing))
      .receives('topology', topology({ topics: { t: partitions } }))
  return store.state
}

it('each alert names the hosts, and no running broker in its caution', async () => {
  const state = twoHostsCut()
  const alerts = nextAlerts([], state, state.at, new Map(alertNames.map((name) => [name, 0])))
  const texts = outgoingAlerts(alerts, state, { labels: {}, runbookUrl: '' })
    .filter(({ labels }) => labels['severity'] === 'critical' || labels['alertname'] === 'KafkaBrokerDown')
    .map(({ words }) => words().annotations)
    .map(({ summary, description }) => `${summary} ${description}\n`)
  for (const text of texts)
    expect(text.match(/hosts? kafka\d (is|and kafka2 are) unreachable/gi) ?? [], text).toHaveLength(1)
  expect(texts.join('')).not.toMatch(/broker 3/i)
  for (const text of texts) expect(text).toMatch(/Keep .*disk/)
  await expect(texts.join('')).toMatchFileSnapshot('__snapshots__/two-hosts.txt')
})

it('a server failure records the unreachable host, unless the process had exited before', () => {
  const state = twoHostsCut()
  const losses = nextServerFailures([], state)
  const hostsOf = (hasEnded: boolean) =>
    nextServerFailures(
      losses.map((loss) => ({ ...loss, hasEnded })),
      state,
    ).flatMap(({ lostHost }) => lostHost ?? [])
  expect(hostsOf(false).sort()).toEqual(['kafka1', 'kafka1', 'kafka2', 'kafka2'])
  expect(hostsOf(true)).toEqual([])
})

it('the report names each host once, and keeps a cause for each server', () => {
  const cut = (id: number, at: number) => {
    const how = { cause: 'unreachable', hasEnded: false, lostHost: `kafka${id}` } as const
    return [crash(id, at, 200, how), crash(id, at + 3, 200, { ...how, kind: 'zookeeper' })]
  }
  const facts = { losses: [...cut(1, 0), ...cut(2, 85)], faults: [fault('quorum_lost', [], 91, 200)] }
  const { title, summary, causes } = told([noWrites(0, 200), { ...noWrites(91, 200), severity: 'quorum_lost' }], facts)
  expect(title).toBe('Host kafka1 became unreachable; then host kafka2 became unreachable')
  expect(summary.cause).toBe(
    'It began when host kafka1 became unreachable. Then, 85 s later, host kafka2 became unreachable, so the quorum was lost.',
  )
  expect(causes).toHaveLength(4)
})

it('the report counts the failures of a host whose link flaps', () => {
  const how = { cause: 'unreachable', hasEnded: false, lostHost: 'kafka2' } as const
  const losses = [0, 20, 40].flatMap((at) => [
    crash(2, at, at + 6, how),
    crash(2, at + 3, at + 6, { ...how, kind: 'zookeeper' }),
  ])
  expect(told([noWrites(0, 46)], { losses }).title).toBe('Host kafka2 became unreachable 3 times')
})
