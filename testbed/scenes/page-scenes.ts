/** The states in which the pages are tested and photographed, and the web server's dependencies for each of them. */
import { viewOf } from '../../src/server/cluster.ts'
import { readManual } from '../../src/server/manual.ts'
import { loadConfig } from '../../src/config/load.ts'
import { Journal } from '../../src/answers/journal/journal.ts'
import { createLogger } from '../../src/answers/journal/logger.ts'
import { IncidentLog } from '../../src/answers/incidents/incident-log.ts'
import { ChangeLog } from '../../src/answers/status/changes.ts'
import type { WebDeps } from '../../src/outputs/web/contract.ts'
import { depsWith } from './web-deps.ts'
import { ClusterScene, type ClusterSize } from './cluster-scene.ts'
import type { TestStore } from './state.ts'

const manual = readManual(new URL('../../docs/', import.meta.url))

/** The exporter's real view of a store. Changes and incidents are recorded from this call on. */
export function depsOf({ store }: TestStore, name = 'payments'): WebDeps {
  const loaded = loadConfig([`--kafka.labels=kafka_cluster=${name}`], {})
  if (!loaded.ok) throw new Error(loaded.message)
  const [journal, changes] = [new Journal(), new ChangeLog()]
  store.subscribe((after, before) => changes.take(journal.entries(before, after), after.at.wall))
  const { recorder } = new IncidentLog(store)
  const logger = createLogger({ level: 'error', format: 'json' })
  const build = { version: '0.1.0', revision: '', node: process.version }
  return depsWith({
    ...viewOf(loaded.config, store, logger, build, changes, undefined, undefined, recorder),
    ...manual,
  })
}

type Play = (cluster: ClusterScene) => unknown

export const pageScenes = {
  calm: () => undefined,
  maintenance: (cluster) => cluster.stopForMaintenance(2).run(60),
  crash: (cluster) => cluster.kill(2).run(70),
  'two-crashes': (cluster) => cluster.kill(2).run(60).kill(3).run(70),
  'hung-disk': (cluster) => cluster.hangDisk(3).run(50),
  'total-outage': (cluster) => goDown(cluster).run(90),
  'lost-quorum': (cluster) => cluster.killControllers(2).run(40).kill(3).run(60),
  afterwards: (cluster) =>
    goDown(cluster)
      .run(90)
      .start(...cluster.ids)
      .run(120),
} as const satisfies Record<string, Play>

function goDown(cluster: ClusterScene): ClusterScene {
  return cluster
    .kill(1)
    .run(30)
    .kill(2)
    .run(30)
    .kill(...cluster.ids.slice(2))
}

/** Plays a scene on a cluster that has been healthy for `calmSeconds`. */
export function played(play: Play, size: ClusterSize, calmSeconds = 20): WebDeps {
  const cluster = new ClusterScene(size)
  const deps = depsOf(cluster.store)
  play(cluster.run(calmSeconds))
  return deps
}

export interface HugeCluster {
  readonly cluster: ClusterScene
  readonly deps: WebDeps
}

/** A partition is on three consecutive brokers, so 35 brokers in a row hold all replicas of 33 % of the partitions. */
export const brokersOfAThird = 35

/** 100 healthy brokers and 100,000 partitions in `topics` topics. */
export function hugeCluster(topics: number): HugeCluster {
  const sizes = Array.from({ length: topics }, (_, index) => [`events.of.tenant-${index}`, 100_000 / topics] as const)
  const cluster = new ClusterScene({ brokers: 100, topics: Object.fromEntries(sizes) })
  const deps = depsOf(cluster.store)
  return { cluster: cluster.run(4), deps }
}

/** The huge cluster with a third of its partitions offline. */
export function hugeOutage(topics: number): HugeCluster {
  const { cluster, deps } = hugeCluster(topics)
  return { cluster: cluster.kill(...cluster.ids.slice(0, brokersOfAThird)).run(14), deps }
}
