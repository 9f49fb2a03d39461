/** What the client's fate means for the exporter: when bad news is true, and which failures it must have noticed. */
import { bounds } from '../bounds.ts'
import { brokerOf, nameOf, stepMs, type Partition } from '../kafka/cluster.ts'
import { canaryTopic } from '../story.ts'
import type { Truth } from '../truth.ts'
import type { Moment } from './invariant.ts'

/** Since when nothing justifies bad news. */
export function healthySince(truth: Truth): number {
  const { failedUntil, noFailoverUntil, seemedDownUntil, staleConfigsUntil, exitedAt, sight, cluster } = truth
  // A volume that is about to be full pages while the clients are still served.
  if (cluster.floodSince !== undefined) return Infinity
  // So does a heap that leaks, until the exporter has seen the leak's end.
  if (cluster.brokers.some(({ heap }) => heap?.leakPerSecond !== undefined)) return Infinity
  const relievedAt = Math.max(...cluster.brokers.map(({ heap }) => (heap?.since ?? -Infinity) + bounds.heapMs))
  // So do leaked connections.
  const leakEndedAt = cluster.leak === undefined ? -Infinity : (cluster.leak.until ?? Infinity) + bounds.openFilesMs
  const seemedHungUntil = cluster.isCanaryWriting ? (sight.slowWritesFrom ?? -Infinity) + sight.responseMs() : -Infinity
  const recoveredAt = Math.max(seemedHungUntil, failedUntil, noFailoverUntil, seemedDownUntil, staleConfigsUntil)
  const since = Math.max(recoveredAt + bounds.recoveryMs, exitedAt + bounds.stopMs, relievedAt, leakEndedAt)
  // While requests may be unanswered, bad news may last: the exporter may lack the fact that ends it, and the canary's
  // own writes may be among those requests.
  return since > sight.blindSince || (cluster.isCanaryWriting && cluster.now >= sight.blindSince) ? Infinity : since
}

/** How long the exporter may miss that writes to this partition fail. */
function boundOf(
  { cluster, staleConfigsUntil, chronicle }: Truth,
  { write, leader, topic }: Partition,
  since: number,
): number {
  const isCanary = topic === canaryTopic
  // An idle topic has no client, and docs/topics/canary.md says that a hung leader "shows only to a client".
  if (isCanary ? !cluster.isCanaryWriting || write !== 'leader_hung' : write === 'leader_hung') return Infinity
  if (isCanary) return bounds.canaryMs
  if (write === 'rejected') return Math.max(0, staleConfigsUntil - since) + bounds.stallMs
  if (write !== 'leader_down') return bounds.stallMs
  const { process, hiddenSince, since: changedAt } = brokerOf(cluster, leader)
  const beganWithPause = chronicle.injections.some(
    ({ type, servers, from }) => type === 'pause' && from === since && servers.includes(`broker ${leader}`),
  )
  if (beganWithPause) return bounds.silenceMs
  // A later exit or silence does not shorten, in hindsight, the time to notice a failed disk.
  const after = (at: number, ms: number): number => Math.min(bounds.stallMs, Math.max(0, at - since) + ms)
  if (hiddenSince !== undefined) return after(hiddenSince, bounds.silenceMs)
  if (process === 'paused') return after(changedAt, bounds.silenceMs)
  return process === 'down' ? after(changedAt, bounds.exitMs) : bounds.stallMs
}

/** The partitions whose writes fail, with the time since the exporter must have noticed that. */
export function* noticeableFailures({
  truth,
  outputs,
}: Moment): Iterable<{ partition: Partition; noticedMs: number; text: string }> {
  const { turns, summary } = outputs.status
  const { now, partitions } = truth.cluster
  for (const [row, partition] of partitions.entries()) {
    const { write, replicas, minIsr } = partition
    if (write === 'ok') continue
    const since = Math.max(truth.writes[row]?.since ?? now, partition.topic === canaryTopic ? truth.canarySince : 0)
    const noticedMs = now - since - boundOf(truth, partition, since)
    // docs/may-stop.md, "Planned restarts": the impact that a turn has accepted is maintenance.
    const isRestarting = turns
      .flatMap(({ servers }) => servers.map(({ id }) => Number(id)))
      .some((id) => replicas.includes(id) && truth.turns.isRestarting(id))
    if (noticedMs < 0 || (isRestarting && minIsr >= replicas.length)) continue
    yield { partition, noticedMs, text: `${nameOf(partition)} for ${(now - since) / stepMs} s: ${summary}` }
  }
}
