/**
 * Missing data must not end an alert or an incident. Each case first takes a fact away, and then shows the real
 * recovery.
 */
import { expect, it } from 'vitest'
import { isFiring, nextAlerts, type Alert } from '../../../src/engine/tracking/alert-lifecycle/alerts.ts'
import type { TargetState } from '../../../src/model/facts/liveness.ts'
import { IncidentLog } from '../../../src/answers/incidents/incident-log.ts'
import type { AlertName } from '../../../src/engine/tracking/faults/alerts.ts'
import { withGroups, type GroupSpec } from '../../../testbed/scenes/consumer-groups.ts'
import { configs, down, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { offsetsWith } from '../../support/stalls.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

type Poll = (store: TestStore) => unknown

const brokers = [1, 2, 3]
const logs = [{ leader: 1, replicas: brokers }]
const healthy = topology({ brokers, topics: { logs, orders: logs } })
const offline = topology({ brokers, topics: { logs, orders: [{ leader: -1, replicas: brokers, isr: [1] }] } })
const hidden = { ...topology({ brokers, topics: { logs } }), deniedTopics: ['orders'] }

const metadata =
  (listed = healthy, looks: Parameters<typeof offsetsWith>[2] = {}): Poll =>
  (store) => {
    store.receives('topology', listed)
    store.receives('offsets', offsetsWith(store.state.history.topology ?? listed, store.now.mono, looks))
  }
const besides =
  (poll: Poll): Poll =>
  (store) => [metadata()(store), poll(store)]

const behind = { id: 'billing', offsets: [{ lag: 9_989, ageMs: 3 * 3_600_000 }] }
const group = (changes: Partial<GroupSpec> = {}) => besides((store) => withGroups(store, [{ ...behind, ...changes }]))
const unreported = (knownIds: string[]) => besides((store) => withGroups(store, [], { knownIds }))
const caughtUp = group({ offsets: [{ lag: 3 }] })

const blockage = { topic: 'orders', partition: 0, records: 5, since: 0, start: 1, producerId: 7, transactionalId: 'tx' }
const blocked = [{ ...blockage, isCompleted: true, isUnknownToCoordinators: false }]
const transactions = (changes = {}) =>
  besides((store) => store.receives('transactions', { blocked: [], omitted: 0, ...changes }))

const dir = { path: '/a', sizeBytes: 1, totalBytes: undefined, usableBytes: undefined }
const disks = (...online: boolean[]) =>
  besides((store) =>
    store.receives('disks', { brokers: new Map([[1, online.map((isOnline) => ({ ...dir, isOnline }))]]) }),
  )

const seed = (state: TargetState) =>
  besides((store) => store.receives('liveness', liveness({ 1: up(), 2: up(), 3: up(), 'seed:1': state })))

/** After each phase of 400 s: whether the alert fires, and how the newest incident has ended. */
function play(name: AlertName, phases: readonly Poll[]) {
  const store = new TestStore()
  const { recorder } = new IncidentLog(store.store)
  let alerts: readonly Alert[] = []
  return phases.map((poll) => {
    for (let step = 0; step < 100; step++) {
      store.pass(4_000).receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
      poll(store)
      store.receives('configs', configs({ logs: 1, orders: 1 }))
      store.receives('reassignments', { access: 'granted', partitions: [] })
      alerts = nextAlerts(alerts, store.state, store.now)
    }
    const fires = alerts.some((alert) => alert.name === name && isFiring(alert))
    return { fires, isOngoing: recorder.incidents()[0]?.ending.kind === 'ongoing' }
  })
}

type Case = [why: string, name: AlertName, fault: Poll, absence: Poll, end: Poll]

it.each<Case>([
  ['the last consumer exits', 'KafkaConsumerGroupBehind', group(), group({ members: 0, advancedAt: 0 }), caughtUp],
  ['a leader reports no offset', 'KafkaConsumerGroupBehind', group(), group({ offsets: [{ lag: NaN }] }), caughtUp],
  ['an ACL hides the disks', 'KafkaLogDirOffline', disks(false), disks(), disks(true)],
  ['the wrong server stops', 'KafkaAddressWrong', seed(up({ clusterId: 'other' })), seed(down()), seed(up())],
  ['the coordinator is silent', 'KafkaConsumerGroupBehind', group(), unreported(['billing']), unreported([])],
  [
    'the blocked partition is not read',
    'KafkaTransactionHanging',
    transactions({ blocked }),
    transactions({ hasUnread: true }),
    transactions(),
  ],
])('an alert keeps firing when %s', (_, name, ...phases) => {
  expect(play(name, phases).map(({ fires }) => fires)).toEqual([true, true, false])
})

it.each<Case>([
  ['an ACL hides the offline topic', 'KafkaPartitionsLeaderless', metadata(offline), metadata(hidden), metadata()],
  [
    'the offsets of a stall go stale',
    'KafkaAcksAllWritesStalled',
    metadata(healthy, { 0: { logEnd: 150, highWatermark: 100 } }),
    (store) => store.receives('topology', healthy),
    metadata(),
  ],
])('an outage and its alert last when %s', (_, name, ...phases) => {
  expect(play(name, phases)).toEqual([true, true, false].map((lasts) => ({ fires: lasts, isOngoing: lasts })))
})
