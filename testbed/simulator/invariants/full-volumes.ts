/** Invariant 16: no stop relies on a broker whose volume fills meanwhile, and a page comes before a volume is full. */
import { bounds } from '../bounds.ts'
import { brokerOf, fork, nameOf, type Cluster } from '../kafka/cluster.ts'
import { actOnBroker } from '../kafka/faults.ts'
import { step } from '../kafka/step.ts'
import { brokersWithFullVolume } from '../kafka/volumes.ts'
import { questionAbout } from '../questions.ts'
import { canaryTopic } from '../story.ts'
import type { Moment, Objection } from './invariant.ts'

/** How long a stop is taken to last. */
const stopMs = 600_000

function after(cluster: Cluster, ms: number, stopped?: number): Cluster {
  const copy = fork(cluster)
  if (stopped !== undefined) actOnBroker(copy, 'stop', stopped)
  step(copy, ms)
  return copy
}

/**
 * Whether may-stop must allow for the flood by now. A flood that is older than the exporter's process counts at once,
 * because that process has no calm trend that could mislead it.
 */
function isFloodKnowable({ floodSince = Infinity, watchedSince, now }: Cluster): boolean {
  return floodSince <= watchedSince || now - floodSince >= bounds.diskTrendMs
}

export function* yesOutlastsVolumes({ truth: { cluster }, outputs }: Moment): Iterable<Objection> {
  if (!isFloodKnowable(cluster)) return
  for (const { id } of cluster.brokers.filter(({ process }) => process === 'running')) {
    const { query } = questionAbout(cluster, { brokers: [id] })
    const { answer, text } = outputs.mayStop(query)
    if (answer !== 'yes') continue
    const later = after(cluster, stopMs, id)
    const full = brokersWithFullVolume(later).filter(
      (broker) => broker.id !== id && brokerOf(cluster, broker.id).process === 'running',
    )
    const failing = later.partitions.find(
      ({ topic, replicas, write }) =>
        topic !== canaryTopic &&
        write !== 'ok' &&
        replicas.includes(id) &&
        full.some((broker) => replicas.includes(broker.id)),
    )
    if (failing !== undefined) yield ['the stop relies on a volume that fills', `${nameOf(failing)}, ${query}: ${text}`]
  }
}

export function* pageComesBeforeFullVolume({ truth: { cluster }, outputs }: Moment): Iterable<Objection> {
  const { floodSince = Infinity, watchedSince, now } = cluster
  if (now - Math.max(floodSince, watchedSince) < bounds.diskTrendMs) return
  const doomed = brokersWithFullVolume(after(cluster, 60_000)).find(
    ({ id }) => brokerOf(cluster, id).process === 'running',
  )
  if (doomed !== undefined && !outputs.exporter.firingAlerts().some(({ name }) => name === 'KafkaDiskAlmostFull'))
    yield ['no page a minute before a volume is full', `broker ${doomed.id}: ${outputs.status.summary}`]
}
