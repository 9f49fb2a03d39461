/** What an operator or a fault does to the simulated cluster. An act that is impossible in the current state does nothing. */
import type { BrokerAction, HeapAct, Servers, StartError } from '../story.ts'
import {
  brokerOf,
  canFailOver,
  isAlive,
  log,
  noteChange,
  type Broker,
  type Cluster,
  type LinkFailure,
} from './cluster.ts'
import { beginEpoch, isActive, resign, setProcess } from './step.ts'
import { flood } from './volumes.ts'

export function actOnBroker(cluster: Cluster, action: BrokerAction, id: number): void {
  const broker = brokerOf(cluster, id)
  const { process } = broker
  const others = cluster.brokers.filter((other) => other !== broker)
  switch (action) {
    case 'stop':
      if (process === 'running') setProcess(cluster, broker, 'stopping')
      else if (process !== 'stopping') actOnBroker(cluster, 'kill', id)
      return
    case 'kill':
      broker.isRetried = false
      if (process === 'down') return
      broker.wasKilled = true
      setProcess(cluster, broker, 'down')
      return
    case 'pause':
      if (process === 'running') setProcess(cluster, broker, 'paused')
      return
    case 'start':
      if (process === 'paused') setProcess(cluster, broker, 'running')
      else start(cluster, broker)
      return
    case 'start-slowly':
    case 'stop-and-hang':
      actOnBroker(cluster, action === 'start-slowly' ? 'start' : 'stop', id)
      broker.isSlow = true
      return
    case 'start-twice':
      if (process === 'running') log(cluster, broker, 'second-process')
      break
    case 'fail-disk':
    case 'hang-disk':
      // A broker exits when its only log directory fails.
      if (action === 'fail-disk' && broker.volumeBytes !== undefined) actOnBroker(cluster, 'kill', id)
      if (isAlive(broker) && broker.disk === 'ok') broker.disk = action === 'fail-disk' ? 'failed' : 'hung'
      break
    case 'isolate':
    case 'block-fetches':
      for (const other of others) blockLink(cluster, id, other.id)
      if (action === 'isolate') for (const other of others) blockLink(cluster, other.id, id)
      break
    case 'hide':
    case 'refuse-login': {
      const hiddenBy = action === 'hide' ? 'network' : 'login'
      if (broker.hiddenSince === undefined || broker.hiddenBy !== hiddenBy) broker.hiddenSince = cluster.now
      broker.hiddenBy = hiddenBy
      break
    }
    default:
      throw new Error(`the story has the unknown act "${String(action)}"`)
  }
  noteChange(cluster)
}

/** Starts the broker. If a supervisor is retrying a failed start, this start replaces its attempt. */
export function start(cluster: Cluster, broker: Broker, error?: StartError, isRetried = false): void {
  if ((broker.process !== 'down' && !broker.isRetried) || broker.membership !== 'member') return
  broker.disk = 'ok'
  broker.startError = error
  broker.isRetried = isRetried
  setProcess(cluster, broker, 'starting')
}

export function loadHeap(cluster: Cluster, act: HeapAct): void {
  brokerOf(cluster, act.broker).heap = { ...act, since: cluster.now }
}

export function blockLink(cluster: Cluster, follower: number, leader: number): void {
  const broker = brokerOf(cluster, follower)
  if (!broker.blockedFrom.includes(leader)) broker.blockedFrom = [...broker.blockedFrom, leader]
  noteChange(cluster)
}

/** Breaks the exporter's connections to these servers until `heal`. */
export function hide(cluster: Cluster, { brokers, voters }: Servers, by: LinkFailure): void {
  for (const id of brokers) {
    const broker = brokerOf(cluster, id)
    broker.hiddenSince = cluster.now
    broker.hiddenBy = by
  }
  for (const [index, voter] of cluster.voters.entries())
    if (voters.includes(index + 1)) voter.hidden = { since: cluster.now, by }
  noteChange(cluster)
}

/** Repairs every link from and to the broker, the exporter's included. */
export function repairNetwork(cluster: Cluster, id: number): void {
  for (const broker of cluster.brokers)
    broker.blockedFrom = broker.id === id ? [] : broker.blockedFrom.filter((leader) => leader !== id)
  brokerOf(cluster, id).hiddenSince = undefined
  noteChange(cluster)
}

/** `number` counts the voters from 1. */
export function setVoter(cluster: Cluster, number: number, isUp: boolean): void {
  const voter = cluster.voters[number - 1]
  if (cluster.setup.combined === true) actOnBroker(cluster, isUp ? 'start' : 'kill', number)
  else if (voter !== undefined && voter.isUp !== isUp) {
    voter.isUp = isUp
    voter.since = cluster.now
    if (isUp) resign(cluster, voter.id)
    noteChange(cluster)
  }
}

export function setMinIsr(cluster: Cluster, topic: string, minIsr: number): void {
  if (cluster.quorumLeader === undefined) return
  for (const partition of cluster.partitions.filter((each) => each.topic === topic)) {
    partition.minIsr = minIsr
    // Kafka clears the ELR at any write of this config.
    partition.elr = []
    partition.lastLeader = undefined
  }
  noteChange(cluster)
}

export function electPreferred(cluster: Cluster): void {
  if (!canFailOver(cluster)) return
  for (const partition of cluster.partitions) {
    const [preferred = -1] = partition.replicas
    if (partition.leader === preferred || !partition.isr.includes(preferred)) continue
    if (!isActive(cluster, partition, preferred)) continue
    partition.leader = preferred
    beginEpoch(cluster, partition)
  }
}

export function stopLeak(cluster: Cluster): void {
  cluster.leak &&= { until: cluster.now, ...cluster.leak }
}

/** Ends every fault, except offline log directories: only a restart brings those back. */
export function heal(cluster: Cluster): void {
  for (const broker of cluster.brokers) {
    if (broker.disk === 'hung') broker.disk = 'ok'
    broker.startError = undefined
    broker.faults = []
    repairNetwork(cluster, broker.id)
    actOnBroker(cluster, 'start', broker.id)
  }
  if (cluster.floodSince !== undefined) for (const { name } of cluster.setup.topics) flood(cluster, name, 0)
  stopLeak(cluster)
  for (const voter of cluster.voters) voter.hidden = undefined
  cluster.voters.forEach((_, i) => setVoter(cluster, i + 1, true))
}
