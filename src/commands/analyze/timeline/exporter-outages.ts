/**
 * Merges the server failures in the exporter's log (`ExporterOutage`) with those in Kafka's and ZooKeeper's logs
 * (`ProcessOutage`).
 */
import { pageTextOfLogLine, type KindName } from '../../../answers/journal/kinds.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import type { OutageGroup } from './groups.ts'
import { loggedProcessKey } from './processes.ts'
import type { ExplainedOutage } from './causes.ts'
import {
  isNoticedByCluster,
  isOf,
  isProven,
  recordedExitCause,
  type ExporterOutage,
  type ExporterView,
} from './exporter.ts'
import type { OwnLogs } from './own-log.ts'
import { openEnd, sameEventMs } from './timing.ts'
import type { LoggedProcess, How, PhaseName } from './types.ts'

/** Two periods this close together are treated as overlapping, to allow for clock skew. */
const overlapToleranceMs = 1_000
/** The exporter and the cluster notice the same failure within this time of each other. */
const noticedMs = 30_000

/**
 * Adds each failure from the exporter's log to the failures from the other logs:
 * - If the other logs show the same failure, the exporter's log only fills in missing details.
 * - If the server's own log covers that time and shows no failure, the exporter's report is ignored.
 * - Otherwise the failure is added as a new one.
 */
export function withExporterOutages(
  outages: readonly ExplainedOutage[],
  { exporterOutages }: ExporterView,
  ownLogs: OwnLogs,
): ExplainedOutage[] {
  const all = [...outages]
  for (const [process, exporterOutage] of exporterOutages) {
    const seen = toProcessOutage(process, exporterOutage)
    const { from, backAt = openEnd } = seen
    const overlaps = (outage: ExplainedOutage, ms: number): boolean =>
      outage.from <= backAt + ms &&
      from <= (outage.backAt ?? openEnd) + ms &&
      // If the id of the server at this address is unknown, match any server of the same role.
      (process.id === undefined && outage.exporterOutage === undefined
        ? outage.process.role === process.role
        : loggedProcessKey(outage.process) === loggedProcessKey(process))
    // Do not merge with a much earlier failure. It may look ongoing only because no log recorded the recovery.
    const isLater = (outage: ExplainedOutage): boolean =>
      exporterOutage.hadResponded &&
      outage.ownLog === undefined &&
      outage.backAt === undefined &&
      from - outage.from > noticedMs
    const index = all.findIndex(
      (outage) => outage.exporterOutage === undefined && overlaps(outage, overlapToleranceMs) && !isLater(outage),
    )
    const logged = all[index]
    if (logged === undefined) {
      const ownLog = ownLogs(process)
      const isCoveredByOwnLog = ownLog !== undefined && from >= ownLog.firstAt && from <= ownLog.lastAt
      const isDuplicate = all.some((outage) => outage.backAt !== undefined && overlaps(outage, 0))
      if (!isCoveredByOwnLog && !isDuplicate) all.push(seen)
    } else if (process.id !== undefined && (seen.isConfirmed || logged.ownLog === undefined))
      all[index] = merged(logged, seen)
  }
  return all
}

function merged(logged: ExplainedOutage, seen: ExplainedOutage): ExplainedOutage {
  const observations = [...logged.observations, ...seen.observations].sort((a, b) => a.at - b.at)
  if (logged.cause.how === 'unknown' && seen.cause.how !== 'unknown') return { ...seen, observations }
  const { exporterOutage, from, isConfirmed } = seen
  // Prefer the exporter's time for a crash, because the process's own log shows only when it last wrote a line.
  const isSeen = logged.isOnlyRestart && isConfirmed && exporterOutage?.hadResponded === true && from >= logged.from
  const begin = isSeen ? { from, isOnlyRestart: false } : { from: Math.min(logged.from, from) }
  const known = { ...logged, ...begin, observations, exporterOutage }
  return { ...known, isConfirmed: logged.isConfirmed || isConfirmed, backAt: logged.backAt ?? seen.backAt }
}

function toProcessOutage(process: LoggedProcess, exporterOutage: ExporterOutage): ExplainedOutage {
  const { from, backAt, lines } = exporterOutage
  const [how, text] = causeOf(exporterOutage, process.role === 'zookeeper')
  const [event] = lines
  const kind = exporterOutage.hasExited ? 'refused' : 'timeout'
  return {
    process,
    from,
    backAt,
    until: backAt ?? lines.at(-1)?.at ?? from,
    observations: event === undefined ? [] : [{ process, kind, at: from, event, by: undefined, isOwn: false }],
    isConfirmed: isProven(exporterOutage),
    isOnlyRestart: false,
    downtime: undefined,
    ownLog: undefined,
    connectionErrors: [],
    exporterOutage,
    cause: { how, because: [{ text, proof: lines.slice(0, 3) }] },
  }
}

/**
 * The cause of an outage that the exporter logged, and the reason for it. `isServer` means a ZooKeeper server.
 * ZooKeeper logs nothing at shutdown, so its stop and its crash look the same.
 */
function causeOf(exporterOutage: ExporterOutage, isServer: boolean): readonly [How, string] {
  const { record, hasExited, clusterNotice, reason, isWithoutQuorum } = exporterOutage
  if (!isProven(exporterOutage))
    return [
      'unknown',
      `only the exporter saw it stop responding (${reason}): the fault may have been in the network between them`,
    ]
  const others = isNoticedByCluster(exporterOutage) ? ', and the cluster lost contact with it too' : ''
  if (!hasExited) return ['silent', `it did not respond to the exporter (${reason})${others}`]
  if (isServer) return ['ended', "its host refused the exporter's connections"]
  if (
    record['cause'] === 'clean_stop' ||
    (record['cause'] !== 'crash' && clusterNotice && isOf(clusterNotice, 'session_closed'))
  )
    return ['stop', 'it left the cluster no later than it closed its port']
  if (isWithoutQuorum)
    return ['unknown', 'it exited while there was no quorum, so a controlled shutdown was impossible']
  const exitCause = recordedExitCause(exporterOutage)
  const why = exitCause === undefined ? '' : `: ${exitCause}`
  if (record['cause'] === 'crash' || (clusterNotice && isOf(clusterNotice, 'session_expired')))
    return ['crash', `its port closed without a controlled shutdown${why}`]
  return ['unknown', "its host refused the exporter's connections"]
}

/** Maps each kind of exporter log line to a step of the failover. */
const steps: Partial<Record<KindName, PhaseName>> = {
  broker_silent: 'noticed by the exporter',
  zookeeper_silent: 'noticed by the exporter',
  session_closed: 'session closed',
  session_expired: 'session expired',
  broker_answers: 'answered again',
  zookeeper_answers: 'answered again',
  partitions_unavailable: 'partitions unavailable',
  partitions_available: 'partitions available',
}

type PhaseLines = readonly [name: PhaseName, text: string, lines: readonly TimedEvent[]]

/** The steps of a failover that come from the exporter's log, including the impact on partitions. */
export function stepsOf(
  { outages }: OutageGroup,
  exporterView: ExporterView,
  isNewestAt: (at: number) => boolean,
): readonly PhaseLines[] {
  const impact = exporterView.unavailable
    .filter(({ from }) => isNewestAt(from + sameEventMs))
    .flatMap(({ proof }) => proof)
  const lines = [
    ...outages.flatMap(({ exporterOutage }) => [
      ...(exporterOutage?.lines ?? []),
      ...(exporterOutage?.clusterNotice ? [exporterOutage.clusterNotice] : []),
    ]),
    // Skip a line that lacks its fields, which happens if the last line of a file is truncated.
    ...impact.filter((event) => isOf(event, 'partitions_available') || event.facts?.['topics'] !== undefined),
  ]
  const partitions = ({ facts = {} }: TimedEvent): number =>
    Number(facts['leaderless']) + Number(facts['unreachable_leader'])
  return Object.entries(steps).flatMap(([kind, name]): PhaseLines[] => {
    const ofKind = lines.filter((event) => isOf(event, kind as KindName))
    const worst = ofKind.toSorted((a, b) => partitions(b) - partitions(a))[0]
    return worst === undefined ? [] : [[name, pageTextOfLogLine(kind as KindName, worst.facts ?? {}), ofKind]]
  })
}
