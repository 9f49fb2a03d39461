/** Time passes in the simulated cluster: the quorum, sessions, elections and replication. */
import { canaryTopic, type StartError } from '../story.ts'
import {
  brokerOf,
  canFailOver,
  canFetch,
  hasMajority,
  isAlive,
  isOnFailedDisk,
  isVoter,
  leaderState,
  log,
  noteChange,
  stepMs,
  writeOutcome,
  type Broker,
  type Cluster,
  type Partition,
} from './cluster.ts'
import { runCoordinators } from './groups.ts'
import { changeIsr, neededInSync, reconcile } from './partition.ts'
import { noteWriteTimes } from './records.ts'
import { clean, noteAppend } from './segments.ts'
import { defaultRecordsPerSecond, minuteMs, recordBytesOf, recordsPerSecond } from './traffic.ts'
import { brokersWithFullVolume } from './volumes.ts'

export const startMs = 3_000
/** A controlled shutdown that no controller answers ends as an unclean one. */
const maxShutdownMs = 30_000
const recoveryMs = 45_000
/** How many records a follower of a topic without a load copies in a second. */
const catchUpPerStep = 150
const throttledPerStep = 13
/** How many bytes a second the follower of a topic with a load copies beyond the new writes. */
const [catchUpBytes, throttledBytes] = [50e6, 10e6]
/** An empty replica of a topic without a load copies only this many records, so that stories stay short. */
const retainedRecords = 600

/** `ms` is a number of whole seconds. A settled cluster passes the rest of each minute at once. */
export function step(cluster: Cluster, ms = stepMs): void {
  for (const end = cluster.now + ms; cluster.now < end;) {
    const restMs = Math.min(end - cluster.now, minuteMs - (cluster.now % minuteMs))
    if (cluster.isSettled && restMs > stepMs) passQuietly(cluster, restMs)
    else passSecond(cluster)
    runCoordinators(cluster)
    for (const broker of brokersWithFullVolume(cluster).filter(isAlive)) {
      broker.wasKilled = true
      setProcess(cluster, broker, 'down')
    }
  }
}

function passQuietly(cluster: Cluster, ms: number): void {
  cluster.now += ms
  if (cluster.quorumLeader !== undefined) keepSessions(cluster)
  const hasController = canFailOver(cluster)
  for (const partition of cluster.partitions) {
    const { write, isr, replicas, logEnds, caughtUpAt } = partition
    if (write === 'ok' && isr.length === replicas.length) {
      // The result of `replicate` for a healthy partition, at a fraction of its cost.
      partition.highWatermark = append(cluster, partition, ms)
      for (const id of isr) {
        logEnds[id] = partition.highWatermark
        caughtUpAt[id] = cluster.now
      }
      cleanLog(cluster, partition, ms)
    } else replicate(cluster, partition, hasController, ms)
  }
}

function passSecond(cluster: Cluster): void {
  cluster.now += stepMs
  cluster.isSettled = true
  for (const broker of cluster.brokers) {
    if (broker.process === 'down' && broker.isRetried) setProcess(cluster, broker, 'starting')
    runProcess(cluster, broker)
  }
  runQuorum(cluster)
  if (cluster.quorumLeader !== undefined) keepSessions(cluster)
  const hasController = canFailOver(cluster)
  if (hasController) runController(cluster)
  for (const partition of cluster.partitions) replicate(cluster, partition, hasController, stepMs)
}

export function setProcess(cluster: Cluster, broker: Broker, process: Broker['process']): void {
  if (process === 'starting' && broker.startError !== 'unlogged') log(cluster, broker, process)
  if (process === 'stopping') log(cluster, broker, 'signal')
  broker.process = process
  broker.isSlow = false
  broker.since = cluster.now
  // A controller loses its leadership with its process, even if the next process starts within the same second.
  if (process === 'starting' && isVoter(cluster, broker.id)) resign(cluster, broker.id)
  noteChange(cluster)
}

/** Ends the voter's leadership of the quorum, if it has it. */
export function resign(cluster: Cluster, voterId: number): void {
  if (cluster.quorumLeader === voterId) cluster.quorumLeader = undefined
}

function runProcess(cluster: Cluster, broker: Broker): void {
  const { now, setup, quorumLeader } = cluster
  if (broker.process === 'stopping') {
    cluster.isSettled = false
    if (!broker.hasHandedOver && now - broker.since < maxShutdownMs) return
    // On a hung disk the shutdown never finishes, and the operator has to kill the process.
    broker.wasKilled = !broker.hasHandedOver || broker.disk === 'hung'
    if (!broker.wasKilled && quorumLeader !== undefined) broker.session = undefined
    if (!broker.wasKilled) log(cluster, broker, 'stopped')
    setProcess(cluster, broker, 'down')
  } else if (broker.process === 'starting') {
    if (now - broker.since < (broker.isSlow === true ? recoveryMs : startMs)) cluster.isSettled = false
    else if (broker.startError !== undefined) exitWith(cluster, broker, broker.startError)
    // A new process can register only after the old session has ended. Until then it waits, or exits and is started again.
    else if (broker.session === undefined && quorumLeader !== undefined) finishStart(cluster, broker)
  } else if (now <= broker.servesFrom && broker.process === 'running') {
    cluster.isSettled = false
    if (now === broker.servesFrom) noteChange(cluster)
  }
  if (setup.combined === true) followBroker(cluster, broker)
}

function exitWith(cluster: Cluster, broker: Broker, error: StartError): void {
  if (error !== 'unlogged') log(cluster, broker, error)
  setProcess(cluster, broker, 'down')
}

function finishStart(cluster: Cluster, broker: Broker): void {
  log(cluster, broker, 'started')
  // A broker that did not shut down cleanly may have lost records that were not flushed.
  if (broker.wasKilled) for (const p of cluster.partitions) p.elr = p.elr.filter((id) => id !== broker.id)
  broker.hasHandedOver = false
  broker.wasKilled = false
  broker.servesFrom = cluster.now + (cluster.setup.answersLate === true ? stepMs : 0)
  setProcess(cluster, broker, 'running')
}

/** The controller of a combined node starts before its broker, and cannot vote on a hung disk. */
function followBroker(cluster: Cluster, broker: Broker): void {
  const voter = cluster.voters[broker.id - 1]
  const isStarting = broker.process === 'starting' && broker.startError !== 'unlogged'
  const isUp = (isAlive(broker) || isStarting) && broker.disk !== 'hung'
  if (voter === undefined || voter.isUp === isUp) return
  voter.isUp = isUp
  voter.since = cluster.now
  noteChange(cluster)
}

function runQuorum(cluster: Cluster): void {
  const { voters, now, brokers, timeouts, setup } = cluster
  if (setup.combined === true) for (const broker of brokers) followBroker(cluster, broker)
  const isPossible = hasMajority(cluster)
  if (isPossible && voters.some(({ id, isUp }) => isUp && id === cluster.quorumLeader)) return
  if (cluster.quorumLeader !== undefined) noteChange(cluster)
  cluster.quorumLeader = undefined
  const electionMs = setup.mode === 'zookeeper' ? 1_000 : 2_000
  cluster.electionEndsAt = isPossible ? (cluster.electionEndsAt ?? now + electionMs) : undefined
  if (cluster.electionEndsAt === undefined) return
  cluster.isSettled = false
  if (now < cluster.electionEndsAt) return
  cluster.electionEndsAt = undefined
  cluster.quorumLeader = voters.findLast(({ isUp }) => isUp)?.id
  cluster.quorumEpoch++
  cluster.quorumElectedAt = now
  // A new leader gives every session a full timeout, also those of dead brokers.
  for (const broker of brokers) broker.session &&= { ...broker.session, expiresAt: now + timeouts.sessionMs }
  noteChange(cluster)
}

function keepSessions(cluster: Cluster): void {
  const { now, brokers, timeouts } = cluster
  for (const voter of cluster.voters) if (voter.isUp) voter.contactAt = now
  for (const broker of brokers) {
    const { session } = broker
    if (isAlive(broker)) {
      // A process that resumes sends its overdue heartbeat at once.
      const isOverdue = now - broker.contactAt > timeouts.heartbeatMs
      broker.contactAt = now
      if (session === undefined) noteChange(cluster)
      if (session === undefined || isOverdue || (now + broker.id * stepMs) % timeouts.heartbeatMs === 0)
        broker.session = { number: session?.number ?? ++cluster.sessionCount, expiresAt: now + timeouts.sessionMs }
    } else if (session !== undefined) {
      cluster.isSettled = false
      if (now < session.expiresAt) continue
      broker.session = undefined
      noteChange(cluster)
    }
  }
  const { controller, setup } = cluster
  if (setup.mode !== 'zookeeper' || (controller !== undefined && brokerOf(cluster, controller).session)) return
  cluster.controller = brokers.find((broker) => isAlive(broker) && broker.session !== undefined)?.id
  if (cluster.controller !== controller) noteChange(cluster)
}

export function isActive(cluster: Cluster, partition: Partition, id: number): boolean {
  const broker = brokerOf(cluster, id)
  return broker.session !== undefined && !broker.hasHandedOver && !isOnFailedDisk(broker, partition)
}

function runController(cluster: Cluster): void {
  const { mode } = cluster.setup
  for (const broker of cluster.brokers) {
    if (broker.disk === 'failed' && isAlive(broker)) broker.disk = 'offline'
    else if (broker.process === 'stopping' && !broker.hasHandedOver && broker.isSlow !== true)
      broker.hasHandedOver = true
    else continue
    noteChange(cluster)
  }
  for (const partition of cluster.partitions) {
    finishReassignment(cluster, partition)
    const { leader, isr, elr } = partition
    reconcile(partition, (id) => isActive(cluster, partition, id), mode === 'elr')
    if (partition.leader >= 0 && isr.length + elr.length === 0)
      cluster.uncleanElections = [...cluster.uncleanElections, cluster.now]
    if (partition.leader !== leader) beginEpoch(cluster, partition)
    else if (partition.isr !== isr) {
      if (mode === 'zookeeper') {
        partition.epoch++
        partition.epochStart = partition.logEnds[leader] ?? partition.epochStart
      }
      noteChange(cluster)
    }
  }
}

function finishReassignment(cluster: Cluster, partition: Partition): void {
  const { reassignment, isr, leader } = partition
  if (reassignment?.target.every((id) => isr.includes(id) && isActive(cluster, partition, id)) !== true) return
  const { target } = reassignment
  partition.reassignment = undefined
  partition.replicas = target
  partition.isr = isr.filter((id) => target.includes(id))
  partition.elr = []
  if (!target.includes(leader)) partition.leader = target[0] ?? -1
  beginEpoch(cluster, partition)
}

export function beginEpoch(cluster: Cluster, partition: Partition): void {
  const { leader, replicas, logEnds, caughtUpAt } = partition
  partition.epoch++
  noteChange(cluster)
  if (leader < 0) return
  partition.epochStart = logEnds[leader] ?? 0
  partition.highWatermark = Math.min(partition.highWatermark, partition.epochStart)
  for (const id of replicas) {
    logEnds[id] = Math.min(logEnds[id] ?? 0, partition.epochStart)
    caughtUpAt[id] = cluster.now
  }
}

/** Appends what the producers have written in the last `ms`, and returns the leader's log end offset. */
function append({ now, isCanaryWriting }: Cluster, partition: Partition, ms: number): number {
  const { topic, index, producers, logEnds, leader } = partition
  const hasTraffic = topic !== canaryTopic || isCanaryWriting
  const due = partition.unwritten + (hasTraffic ? (recordsPerSecond(producers, index, now - ms) * ms) / 1_000 : 0)
  const first = logEnds[leader] ?? 0
  const end = first + Math.floor(due)
  if (partition.log.appends) noteWriteTimes(partition.log, { first, end, from: now - ms + stepMs, to: now })
  partition.unwritten = due - Math.floor(due)
  if (due >= 1 && producers.load !== undefined) noteAppend(partition.log, producers.load, end, now)
  return end
}

function cleanLog({ now }: Cluster, partition: Partition, ms: number): void {
  const { load } = partition.producers
  if (load !== undefined) clean(partition.log, load, partition.highWatermark, now, ms)
}

function replicate(cluster: Cluster, partition: Partition, hasController: boolean, ms: number): void {
  const { leader, replicas, logEnds } = partition
  if (leaderState(cluster, partition) === 'working') {
    const before = logEnds[leader] ?? 0
    const end = partition.isr.length >= neededInSync(partition) ? append(cluster, partition, ms) : before
    logEnds[leader] = end
    for (const id of replicas) if (id !== leader) follow(cluster, partition, id, end - before, hasController)
    // From Kafka 3.7, the high watermark does not advance under min ISR.
    if (partition.isr.length >= neededInSync(partition))
      partition.highWatermark = partition.isr.reduce((min, id) => Math.min(min, logEnds[id] ?? 0), end)
    cleanLog(cluster, partition, ms)
  }
  partition.write = writeOutcome(cluster, partition)
}

/** How many records a follower outside the ISR copies in a second in which the leader has appended `appended`. */
function catchUpOf({ producers: { load }, isThrottled }: Partition, appended: number): number {
  const flooded = Math.max(0, appended - defaultRecordsPerSecond)
  if (load === undefined) return flooded + (isThrottled ? throttledPerStep : catchUpPerStep)
  return appended + Math.ceil((isThrottled ? throttledBytes : catchUpBytes) / recordBytesOf(load))
}

function follow(cluster: Cluster, partition: Partition, id: number, appended: number, hasController: boolean): void {
  const { now, timeouts, setup } = cluster
  const { isr, logEnds, caughtUpAt } = partition
  const end = logEnds[partition.leader] ?? 0
  const isInSync = isr.includes(id)
  const fetches = canFetch(cluster, partition, id)
  if (fetches && logEnds[id] === 0 && partition.producers.load === undefined)
    logEnds[id] = Math.max(0, end - retainedRecords)
  const from = Math.max(logEnds[id] ?? 0, partition.log.start)
  if (fetches) logEnds[id] = isInSync ? end : Math.min(end, from + catchUpOf(partition, appended))
  const isCaughtUp = logEnds[id] === end
  if (isCaughtUp && fetches) caughtUpAt[id] = now
  if (!hasController) return
  if (isInSync && !isCaughtUp) {
    cluster.isSettled = false
    const isChecking = (now + partition.leader * stepMs) % (timeouts.maxLagMs / 2) === 0
    if (!isChecking || now - (caughtUpAt[id] ?? 0) <= timeouts.maxLagMs) return
    const others = isr.filter((other) => other !== id)
    changeIsr(partition, others, setup.mode === 'elr')
    noteChange(cluster)
  } else if (!isInSync && fetches && isActive(cluster, partition, id)) {
    cluster.isSettled = false
    if (!isCaughtUp) return
    changeIsr(partition, [...isr, id], setup.mode === 'elr')
    noteChange(cluster)
  }
}
