/** The views for consumer groups, risks and the exporter, without the layout. */
import { describe, expect, it } from 'vitest'
import { LagHistory } from '../../../../src/answers/status/lag-history.ts'
import type { Outputs } from '../../../../src/answers/status/sources.ts'
import { toleratedFailures } from '../../../../src/engine/questions/what-if/tolerance.ts'
import { exporterView } from '../../../../src/outputs/web/pages/exporter-view.ts'
import { groupsView } from '../../../../src/outputs/web/pages/groups/view.ts'
import { risksView } from '../../../../src/outputs/web/pages/risks-view.ts'
import { described, kraftQuorum, replica } from '../../../../testbed/scenes/coordinators.ts'
import { withGroups } from '../../../../testbed/scenes/consumer-groups.ts'
import { liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { logsOf } from '../../../../testbed/scenes/logs.ts'
import { rf3, settingsOf, statusIn } from '../../../support/outages.ts'
import { healthy, scenes, totalOutage } from '../../../../testbed/scenes/scenes.ts'
import { ClusterScene } from '../../../../testbed/scenes/cluster-scene.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const links = { root: './', hasRunbook: true }
const hostile = '"><script>alert(1)</script>&\ud800'

const groups = ({ state }: TestStore, query: Record<string, string> = {}): string =>
  groupsView(
    { state: () => state, lagSamples: () => new LagHistory(), groupAlerts: () => new Map() },
    links,
    new URLSearchParams(query),
  ).body.toString()
const risks = ({ state }: TestStore): string => risksView({ state: () => state }, links).body.toString()
const exporter = (store: TestStore, outputs: Outputs = {}): string =>
  exporterView(
    { state: () => store.state, status: () => statusIn(store), outputs: () => outputs },
    links,
  ).body.toString()

it.each(Object.entries(scenes))('each view has one heading and no placeholder value: %s', (_, scene) => {
  for (const html of [groups, risks, exporter].map((view) => view(scene()))) {
    expect(html.match(/<h1/g)).toHaveLength(1)
    expect(html).not.toMatch(/undefined|NaN|Infinity|\[object| style=/)
  }
})

describe('consumer groups', () => {
  it('keep hostile names as text', () => {
    const store = withGroups(healthy(), [{ id: hostile, offsets: [{ topic: hostile, lag: 5, ageMs: 90_000 }] }])
    for (const html of [groups(store), groups(store, { group: hostile })]) {
      expect(html).toContain('&lt;script&gt;')
      expect(html).not.toContain('<script')
    }
  })

  it.each([
    ['1', 'g000'],
    ['3', 'g100'],
    ['99', 'g100'],
    ['-1', 'g000'],
    ['x', 'g000'],
  ])('page %s begins with %s', (page, first) => {
    const specs = Array.from({ length: 120 }, (_, i) => ({
      id: `g${String(i).padStart(3, '0')}`,
      offsets: [{ lag: 0 }],
    }))
    expect(/>(g\d+)</.exec(groups(withGroups(healthy(), specs), { page }))?.[1]).toBe(first)
  })

  it('mark a partial sum', () => {
    const store = withGroups(healthy(), [{ id: 'g', offsets: [{ lag: 1_200 }, { lag: Number.NaN }] }])
    expect(groups(store)).toContain('at least 1,200')
  })

  it('mark an age that covers only some of the unread records', () => {
    const offsets = [
      { lag: 5, ageMs: 30_000 },
      { lag: 7, ageMs: Number.NaN },
    ]
    const html = groups(withGroups(healthy(), [{ id: 'g', offsets }]))
    expect(html).toContain('>12<')
    expect(html).toContain('>at least 30 s<')
  })

  it('never round up an age that is a lower bound', () => {
    const offsets = [
      { lag: 5, ageMs: 230_000 },
      { lag: 7, ageMs: Number.NaN },
    ]
    expect(groups(withGroups(healthy(), [{ id: 'g', offsets }]))).toContain('>at least 3 min<')
  })

  it('have the clock time since which an offset has not moved, once it has waited', () => {
    const pageOf = (unmovedMs: number): string => {
      const store = withGroups(healthy(), [{ id: 'g', offsets: [{ lag: 5, ageMs: 600_000, unmovedMs }] }])
      return groups(store.tick(4_000).receives('reassignments', { access: 'granted', partitions: [] }), { group: 'g' })
    }
    const since = new Date(healthy().now.wall - 230_000).toISOString().slice(11, 19)
    expect(pageOf(230_000)).toContain(`The offset in orders-0 has not moved since ${since} UTC or earlier.`)
    expect(pageOf(230_000)).toMatch(/for at least (<.*?>)?3 min/)
    expect(pageOf(5_000)).not.toContain('has not moved')
  })

  it('show no peak of 0 for a lag that was never known', () => {
    const html = groups(withGroups(healthy(), [{ id: 'g', offsets: [{ lag: Number.NaN }] }]), { group: 'g' })
    expect(html).toContain('>No samples</p>')
    expect(html).not.toContain('Highest sample')
  })
})

describe('risks', () => {
  it('stay small and stay text with 5,000 hostile topics', () => {
    const topics = Array.from({ length: 5_000 }, (_, i) => [`${hostile}${i}`, [{ leader: 1, replicas: [1] }]] as const)
    const html = risks(healthy().receives('topology', topology({ topics: Object.fromEntries(topics) })))
    expect(html).toContain('5,000 topics')
    expect(html).not.toContain('<script')
    expect(html.length).toBeLessThan(20_000)
  })

  it('are not called absent in a total outage', () => {
    expect(risks(totalOutage())).toContain('The risks are not known')
  })
})

describe('the cost of the next broker failure', () => {
  const calm = (): ClusterScene => new ClusterScene({ brokers: 3 }).run(20)

  function withoutQuorumData(): TestStore {
    const live = up({ kraft: true })
    return new TestStore()
      .receives('liveness', liveness({ 1: live, 2: live, 3: live }))
      .receives('topology', topology({ topics: { t: [rf3(1)] } }))
      .receives('configs', settingsOf({ minIsr: 2 }))
      .receives('reassignments', { access: 'granted', partitions: [] })
      .receives('liveness', liveness({ 1: live, 2: live, 3: live }))
  }

  /** Brokers 1 and 2 are the only controllers. */
  const twoCombinedNodes = (): TestStore =>
    withoutQuorumData().receives('quorum', kraftQuorum([], described([replica(1, 5_000, 0), replica(2, 5_000, 100)])))

  it.each<[string, () => TestStore, number | undefined, string]>([
    ['everything is proven', () => calm().store, 1, 'After the failover, no further partition'],
    [
      'a hung broker is still in the ISRs',
      () => calm().hangDisk(3).run(50).store,
      -1,
      'The cost may be higher. The replicas on degraded broker 3',
    ],
    ['nothing shows a quorum', withoutQuorumData, undefined, 'Not known. A failover needs the quorum'],
    ['the failure would take the quorum with it', twoCombinedNodes, 0, 'would lose the quorum'],
  ])('%s', (_, scene, tolerated, text) => {
    const store = scene()
    expect(risks(store)).toContain(text)
    expect(toleratedFailures(store.state)).toBe(tolerated)
  })
})

describe('the exporter', () => {
  it('calls its data current only while it is', () => {
    expect(exporter(healthy())).toContain('Every source has current data')
    expect(exporter(healthy().tick(20_000))).toContain('>stale<')
    expect(exporter(healthy().fails('offsets'))).toContain('No result within 3000 ms')
  })

  it('does not call the KRaft quorum current in a cluster with ZooKeeper', () => {
    const row = '<th scope="row">quorum</th>'
    const html = exporter(healthy().receives('quorum', { controllers: new Map() }))
    expect(html).not.toContain(row)
    expect(html).toContain('Only for KRaft, and so not used: quorum')
    expect(exporter(new ClusterScene({ brokers: 3 }).run(4).store)).toContain(row)
  })

  it('does not call the logs of a dead sidecar current', () => {
    const origin = { name: 'a:10310', host: 'a', isListed: true, up: false, failure: { text: 'refused', since: 0 } }
    const html = exporter(healthy().receives('logs', logsOf({ origins: [origin] })))
    expect(html).toContain('The source logs is incomplete. Cannot read a:10310.')
    expect(html).not.toContain('Every source')
  })

  it('shows the cluster id, unread logs and failing receivers', () => {
    const html = exporter(scenes['followed-logs'](), { receivers: [{ name: 'am1', isUp: false }] })
    for (const text of ['the-cluster', 'permission denied', 'Alerts do not arrive']) expect(html).toContain(text)
  })
})
