/** Measures how long before a full volume the page comes, if a flood begins at some moment of a healthy month. */
import { nextDisks } from '../../../src/engine/subjects/brokers/disks.ts'
import type { State } from '../../../src/engine/store.ts'
import { disksOf } from '../feed/disks.ts'
import { fork, type Cluster } from '../kafka/cluster.ts'
import { step } from '../kafka/step.ts'
import { day, hour, minuteMs } from '../kafka/traffic.ts'
import { flood, usedBytesOf } from '../kafka/volumes.ts'
import { floodTopic } from './month.ts'

/** The minutes in which a flood fills the space that was free when it began. */
export const floodMinutes = [20, hour, 4 * hour] as const

/** The minutes from the first page until a broker exits. Undefined if retention ends the danger. Changes nothing. */
export function noticeOf(healthy: Cluster, { view, history, at }: State, minutes: number): number | undefined {
  const cluster = fork(healthy)
  const partitions = history.topology?.partitions
  if (partitions === undefined) return undefined
  const freeBytes = (cluster.setup.volumeBytes ?? 0) - Math.max(...usedBytesOf(cluster).slice(0, 3))
  flood(cluster, floodTopic, freeBytes / minutes / 60)
  let [disks, pagedAt] = [history.disks, Infinity]
  for (let minute = 1; minute <= day; minute++) {
    step(cluster, minuteMs)
    if (cluster.brokers.some(({ process }) => process === 'down')) return Math.max(0, minute - pagedAt)
    const polledAt = { mono: at.mono + minute * minuteMs, wall: at.wall + minute * minuteMs }
    disks = nextDisks(disks, { ...view, disks: { value: disksOf(cluster, partitions), at: polledAt } })
    const pages = disks.brokers.values().some(({ directories }) => directories[0]?.forecast?.pages === true)
    if (pages) pagedAt = Math.min(pagedAt, minute)
  }
  return undefined
}
