/** The faults that the operator has to repair: those of the reference test, and a power cut. */
import { setTimeout as sleep } from 'node:timers/promises'
import { fetchZooKeeperRole } from '../../drills/kafka.ts'
import type { Cluster, Unit } from '../../types.ts'

export interface Case {
  readonly name: string
  readonly title: string
  readonly needsZookeeper?: true
  /** The exporter loses power too, and starts again before the servers. */
  readonly exporterRestarts?: 'with its state file' | 'without a state file'
  readonly breakCluster: (cluster: Cluster) => Promise<unknown>
}

/** Longer than a session timeout, so that an estimate from the brokers' last responses has run out. */
const OUTAGE_MS = 25_000
/** Shorter than a session timeout, so that the second fault comes before the first failover. */
const GAP_MS = 5_000

async function oneThenTwo(cluster: Cluster, role: 'kafka' | 'zk'): Promise<void> {
  await cluster.act('kill', `${role}1`)
  await sleep(GAP_MS)
  await cluster.act('kill', `${role}2`)
}

async function leadingNode({ zookeepers }: Cluster): Promise<Unit> {
  const roles = await Promise.all(zookeepers.map(fetchZooKeeperRole))
  return `node${roles.indexOf('leads') + 1}`
}

async function cutPower(cluster: Cluster): Promise<void> {
  await Promise.all(cluster.brokers.map(({ id }) => cluster.act('kill', `node${id}`)))
  await sleep(OUTAGE_MS)
}

export const cases: readonly Case[] = [
  {
    name: 'C',
    title: 'broker 1, then 2 killed',
    needsZookeeper: true,
    breakCluster: (cluster) => oneThenTwo(cluster, 'kafka'),
  },
  {
    name: 'E',
    title: 'ZooKeeper server 1, then 2 killed',
    needsZookeeper: true,
    breakCluster: (cluster) => oneThenTwo(cluster, 'zk'),
  },
  {
    name: 'G',
    title: "the node of ZooKeeper's leader killed",
    needsZookeeper: true,
    breakCluster: async (cluster) => cluster.act('kill', await leadingNode(cluster)),
  },
  {
    name: 'I',
    title: 'nodes 1 and 2 cut off',
    needsZookeeper: true,
    breakCluster: (cluster) =>
      Promise.all([cluster.act('cut', 'node1'), cluster.act('cut', 'node2'), sleep(OUTAGE_MS)]),
  },
  { name: 'power', title: 'all nodes killed', breakCluster: cutPower },
  {
    name: 'power-state',
    title: 'all nodes killed',
    exporterRestarts: 'with its state file',
    breakCluster: cutPower,
  },
  {
    name: 'power-no-state',
    title: 'all nodes killed',
    exporterRestarts: 'without a state file',
    breakCluster: cutPower,
  },
]
