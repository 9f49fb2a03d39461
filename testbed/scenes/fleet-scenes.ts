/** Simulated fleets for the tests and pictures of the fleet's routes. */
import type { TimelineRow, Segment } from '../../src/model/records/incident.ts'
import { dayMs } from '../../src/outputs/report/time.ts'
import type { WebDeps } from '../../src/outputs/web/contract.ts'
import type { FleetCluster, FleetDeps } from '../../src/outputs/web/fleet-contract.ts'
import { CONTENT_TYPE, depsWith } from './web-deps.ts'
import { depsOf, pageScenes } from './page-scenes.ts'
import { ClusterScene } from './cluster-scene.ts'
import { TestStore } from './state.ts'

export function member(name: string, deps: Partial<FleetCluster> = {}): FleetCluster {
  return { ...depsWith(), ...deps, name }
}

/** `clusters` is read at each request, so a test can change it like a reload. */
export function fleetOf(clusters: readonly FleetCluster[], changes: Partial<FleetDeps> = {}): FleetDeps {
  return {
    clusters: () => new Map(clusters.map((cluster) => [cluster.name, cluster])),
    telemetryPath: '/metrics',
    contentType: CONTENT_TYPE,
    render: () => ['process 1\n'],
    version: '0.1.0',
    externalUrl: undefined,
    isTls: false,
    clock: () => ({ wall: Math.max(0, ...clusters.map((cluster) => cluster.now())), mono: 0 }),
    reload: undefined,
    runbook: '# Runbook\n\n## KafkaDown\n\nStart it.',
    manual: new Map([['README.md', '# Manual']]),
    onError: () => undefined,
    ...changes,
  }
}

/** A cluster whose code fails at every read. */
export function throwing(name: string, onError: FleetCluster['onError'] = () => undefined): FleetCluster {
  const fail = (): never => {
    throw new Error('a defect near hunter2')
  }
  const reads = { status: fail, state: fail, render: fail, readiness: fail, runsServer: fail, turns: fail }
  return member(name, { ...reads, onError })
}

/** A state of the lane of writes, from and until so many hours ago. */
type Earlier = readonly [state: Segment['state'], fromHoursAgo: number, untilHoursAgo: number]

/** Simulating a day would take minutes, so the hours before the scene are made up. */
function withEarlierHours(deps: WebDeps, earlier: readonly Earlier[]): WebDeps {
  const at = (hoursAgo: number): number => deps.now() - (hoursAgo * dayMs) / 24
  const segments = earlier.map(([state, from, until]) => ({ state, label: '', from: at(from), until: at(until) }))
  const lane: TimelineRow = { kind: 'writes', name: 'earlier', segments }
  return { ...deps, lanes: (windowMs) => [lane, ...deps.lanes(windowMs)] }
}

export function playedMember(
  name: string,
  scene: keyof typeof pageScenes,
  brokers = 3,
  earlier: readonly Earlier[] = [],
  calmSeconds = 20,
) {
  const cluster = new ClusterScene({ brokers })
  const deps = depsOf(cluster.store, name)
  pageScenes[scene](cluster.run(calmSeconds))
  return member(name, withEarlierHours(deps, earlier))
}

const calmDay: Earlier = ['ok', 24, 0]

/** Five clusters in different states, and as many healthy ones as it takes to reach `size`. */
export function mixedFleet(size: number): readonly FleetCluster[] {
  const healthy = playedMember('logs-us', 'calm', 12, [calmDay])
  return [
    playedMember('logs-eu', 'calm', 12, [calmDay, ['critical', 18, 17.9], ['maintenance', 9, 8]]),
    healthy,
    member('legacy', withEarlierHours(depsOf(new TestStore(), 'legacy'), [['ok', 24, 9]])),
    playedMember('payments', 'two-crashes', 6, [calmDay, ['warning', 2.5, 1.8]]),
    // This scene is a minute shorter, and both incidents have to last until the page's time.
    playedMember('search', 'crash', 3, [['ok', 15, 0]], 80),
    ...Array.from({ length: size - 5 }, (_, index) => member(`tenant-${index + 1}`, healthy)),
  ]
}
