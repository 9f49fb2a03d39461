/** The model's traffic, retention, compaction and volumes. */
import { expect, it } from 'vitest'
import { brokerOf, createCluster, fork, type Cluster } from '../../../testbed/simulator/kafka/cluster.ts'
import { actOnBroker } from '../../../testbed/simulator/kafka/faults.ts'
import { step } from '../../../testbed/simulator/kafka/step.ts'
import { dayMs, hourMs, minuteMs, type Load } from '../../../testbed/simulator/kafka/traffic.ts'
import { logDirectoriesOf } from '../../../testbed/simulator/kafka/volumes.ts'
import { assignmentOf, assignmentText } from '../../../testbed/simulator/story.ts'

/** One partition that takes 60 MB a minute, which fill one segment. */
function clusterWith(more: Partial<Load> = {}, volumeBytes = 1e12): Cluster {
  const load = { writes: { bytesPerSecond: 1e6 }, isEven: true, segmentBytes: 60e6, ...more }
  const topics = [{ name: 'a', replicas: '123', minIsr: 2, load }]
  return createCluster({ setup: { mode: 'kraft', brokers: 3, topics, volumeBytes }, acts: [] })
}

const minutesOn = (cluster: Cluster, id: number): number =>
  Math.round((logDirectoriesOf(cluster, brokerOf(cluster, id))[0]?.replicas[0]?.bytes ?? Number.NaN) / 60e6)

it('writes and reads an assignment with broker ids above 9', () => {
  const assignment = [[1, 2, 3], [9, 10, 100], [12]]
  expect(assignmentOf({ name: 'a', minIsr: 1, replicas: assignmentText(assignment) })).toEqual(assignment)
})

it('reaches the same logs in long steps as second by second, also while a broker fails', () => {
  const coarse = clusterWith({ writes: { bytesPerSecond: 1e6, dailySwing: 0.5 } })
  actOnBroker(coarse, 'kill', 1)
  const fine = fork(coarse)
  step(coarse, hourMs)
  while (fine.now < hourMs) step(fine)
  const stateOf = ({ partitions }: Cluster) => partitions.map((p) => [p.leader, p.isr, p.logEnds])
  expect(stateOf(coarse)).toEqual(stateOf(fine))
  expect(coarse.partitions[0]).toMatchObject({ leader: 2, isr: [2, 3] })
})

it('deletes expired segments every 5 minutes, and frees their space a minute later', () => {
  const cluster = clusterWith({ retentionMs: hourMs })
  const usableMinutes = () => (logDirectoriesOf(cluster, brokerOf(cluster, 1))[0]?.usableBytes ?? 0) / 60e6
  step(cluster, dayMs - minuteMs)
  const [size, usable] = [minutesOn(cluster, 1), usableMinutes()]
  step(cluster, minuteMs)
  expect([size, minutesOn(cluster, 1), Math.round(usableMinutes() - usable)]).toEqual([65, 61, -1])
  step(cluster, minuteMs)
  expect(Math.round(usableMinutes() - usable)).toBe(3)
})

it('keeps a compacted log at no more than twice its keys and the active segment', () => {
  const cluster = clusterWith({ keys: 600_000 })
  const sizes = Array.from({ length: 300 }, () => {
    step(cluster, minuteMs)
    return minutesOn(cluster, 2)
  }).slice(60)
  expect([Math.min(...sizes), Math.max(...sizes), cluster.partitions[0]?.log.start]).toEqual([10, 19, 0])
})

it('kills the broker whose volume is full, and no other', () => {
  const cluster = clusterWith({}, 6e9)
  brokerOf(cluster, 2).otherBytes = 3e9
  step(cluster, hourMs)
  expect(cluster.brokers.map(({ process }) => process)).toEqual(['running', 'down', 'running'])
  expect(brokerOf(cluster, 2)).toMatchObject({ since: 50 * minuteMs, wasKilled: true })
})
