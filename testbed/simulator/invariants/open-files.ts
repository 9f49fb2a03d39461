/** Invariant 16, for open files: a leak pages in time and names its client, and nothing else pages. */
import { bounds } from '../bounds.ts'
import type { Broker, Cluster } from '../kafka/cluster.ts'
import { countAt, leakedAt, leakingAddress } from '../kafka/open-files.ts'
import type { Moment, Objection } from './invariant.ts'

const isOfFiles = ({ text }: { readonly text: string }): boolean => text.includes(' of open files')

export function* onlyLeaksPage({ truth: { cluster }, outputs }: Moment): Iterable<Objection> {
  if (cluster.setup.files === undefined || cluster.leak !== undefined) return
  for (const { severity, text } of outputs.status.findings.filter(isOfFiles))
    if (severity === 'critical') yield ['open files page without a leak', text]
}

/** Whether the broker's files run out so soon that the exporter must page by now. */
function isOverdue({ setup: { files }, leak, now }: Cluster, { process, since }: Broker): boolean {
  if (files === undefined || leak === undefined || process !== 'running') return false
  const leakedMs = now - Math.max(leak.since, since)
  return bounds.leakNotices.some(({ afterMs, noticeMs }) => {
    const later = now + noticeMs
    return leakedMs >= afterMs && countAt(files, later) + leakedAt(leak, since, later) >= files.limit
  })
}

export function* leakPagesInTime({ truth: { cluster, exitedAt }, outputs }: Moment): Iterable<Objection> {
  const doomed = cluster.brokers.filter((broker) => isOverdue(cluster, broker))
  if (doomed.length === 0) return
  const { summary, nextSteps } = outputs.status
  const paged = outputs.exporter.firingAlerts().filter(({ name }) => name === 'KafkaResourceAlmostExhausted')
  if (!doomed.every(({ id }) => paged.some(({ labels }) => labels['broker'] === String(id))))
    yield ['a leak of connections does not page in time', summary]
  // The probes show an exit at once. Its cause follows with the next reading from the broker's host.
  const awaitsCause = cluster.now - exitedAt <= bounds.hostPollMs + bounds.logLineMs
  if (!awaitsCause && nextSteps[0]?.text.includes(leakingAddress) !== true)
    yield ['the first step does not name the leak', summary]
  for (const { id } of doomed.length === cluster.brokers.length ? doomed : []) {
    const isShared = cluster.partitions.some(({ topic, replicas }) => topic === 'orders' && replicas.includes(id))
    if (isShared && outputs.mayStop(`broker=${id}`).answer === 'yes')
      yield ['the stop relies on a leak', `broker ${id}`]
  }
}

/** Whether a leak had used up the files of a broker that had run all along, by this time. */
export function hadRunOut({ setup: { files }, leak, now }: Cluster, at: number): boolean {
  if (files === undefined || leak === undefined) return false
  const end = Math.min(at, now, leak.until ?? Infinity)
  return countAt(files, end) + (leak.perSecond * (end - leak.since)) / 1_000 >= 0.95 * files.limit
}

export function* reportNamesLeak({ truth: { cluster }, outputs }: Moment): Iterable<Objection> {
  const exit = cluster.brokers.find(({ process, since }) => process === 'down' && hadRunOut(cluster, since))
  const [cause] = outputs.exporter.incidents()[0]?.causes ?? []
  if (exit !== undefined && cause?.text.includes(leakingAddress) !== true)
    yield ['the report does not begin with the leak', cause?.text ?? 'no report']
}
