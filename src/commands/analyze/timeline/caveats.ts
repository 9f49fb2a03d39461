/** Builds the warnings and notes about missing input that affects the whole timeline. */
import { fullList } from '../../../model/text/text.ts'
import type { ParsedLogs } from '../parsed-logs.ts'
import type { ProcessResolver } from './processes.ts'
import { clockNotesOf } from './clocks.ts'

/**
 * Warn about missing INFO lines only if there are at least this many events. With fewer, the cluster may just have been
 * quiet.
 */
const enoughEvents = 5

export function warningsOf({ files, events }: ParsedLogs): string[] {
  const warnings: string[] = []
  // Input with separate logs from different clusters was already rejected. So if there are several cluster ids here,
  // they come from one log or its rotated files.
  const clusters = new Map(files.flatMap(({ clusters, file }) => clusters.map((id) => [id, file] as const)))
  if (clusters.size >= 2)
    warnings.push(
      `one node's logs contain the ids of ${clusters.size} clusters (${[...clusters].map(([id, file]) => `${id} in ${file}`).join(', ')}): the cluster was recreated, or logs of several clusters were put into one file. In the second case this report is unreliable, because node ids repeat across clusters`,
    )
  if (events.length >= enoughEvents && !files.some(({ hasInfo }) => hasInfo))
    warnings.push(
      'these logs contain only warnings and errors. Kafka and ZooKeeper log starts, stops and recoveries at INFO, so losses may be missing, and causes and end times may be wrong. If you have the complete logs, pass those',
    )
  const withoutJournal = files.filter(({ lacksJournal }) => lacksJournal).map(({ file }) => file)
  if (withoutJournal.length > 0)
    warnings.push(
      `the exporter's lines in ${fullList(withoutJournal)} report no event of the cluster. Releases before 1.6.0 did not write the field journal: analyze their logs with release 1.8.0`,
    )
  return warnings
}

/** Notes on what the given files cannot show. */
export function caveatsOf(record: ParsedLogs, processes: ProcessResolver): string[] {
  const notes: string[] = []
  const unidentified = record.files.filter(
    ({ node, myid, lines, roles }) =>
      node === undefined &&
      myid === undefined &&
      lines > 0 &&
      !roles.some((role) => role === 'client' || role === 'exporter'),
  )
  if (unidentified.length > 0) {
    notes.push(
      `no line identifies the node that wrote ${unidentified.length === 1 ? 'this log' : 'these logs'}: ${fullList(unidentified.map(({ file }) => file))}`,
    )
  }
  notes.push(...clockNotesOf(record.files))
  const has = (role: 'broker' | 'zookeeper'): boolean => record.files.some(({ roles }) => roles.includes(role))
  if (record.files.length > 0 && record.files.every(({ roles }) => roles.join() === 'exporter'))
    notes.push(
      "the input has only the exporter's log, which is an outside view. Add the Kafka and ZooKeeper logs to see the causes",
    )
  else if (!processes.kraft && record.files.length > 0) {
    if (!has('broker'))
      notes.push("the input has no broker log, so Kafka's reaction and the owners of the sessions are unknown")
    if (!has('zookeeper') && record.files.some(({ mentionsZooKeeper }) => mentionsZooKeeper))
      notes.push("the input has no ZooKeeper log, so sessions and the quorum are known only from the brokers' logs")
  }
  for (const { session, id } of processes.inferredHolders) {
    notes.push(`session ${session} is assumed to belong to broker ${id}, which the controller removed at the same time`)
  }
  const missing = missingNodes(record)
  if (missing.length > 0)
    notes.push(
      `there ${missing.length === 1 ? 'is no log of node' : 'are no logs of nodes'} ${fullList(missing)}: only the other nodes' logs show what happened there`,
    )
  return notes
}

function missingNodes(record: ParsedLogs): number[] {
  const known = new Set(record.files.flatMap(({ node, myid }) => [node ?? [], myid ?? []].flat()))
  const named = record.files.flatMap(({ peers }) => peers)
  return [...new Set(named)].filter((id) => id >= 0 && !known.has(id)).sort((a, b) => a - b)
}
