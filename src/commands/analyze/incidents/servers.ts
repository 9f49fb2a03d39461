/** Describes the servers of an incident: each failure with its cause and steps. */
import type { CauseKind } from '../../../answers/incidents/cause-kinds.ts'
import type { Event, ServerEpisode } from '../../../model/records/incident.ts'
import { capitalize, list } from '../../../model/text/text.ts'
import { keyDurationsText } from '../report/durations.ts'
import { loggedProcessName } from '../timeline/processes.ts'
import type {
  LoggedProcess,
  DirectoryFailure,
  LoggedFailover,
  How,
  ProcessFailure,
  FailoverPhase,
  PhaseName,
} from '../timeline/types.ts'
import { duration, isLong } from '../wording.ts'
import type { Context } from './context.ts'

/**
 * The names and wording for each way in which a process can go down. `cause` is the value in the JSON, and equals the
 * running exporter's value where the exporter has one. `label` is for the chart.
 */
const causes: Readonly<
  Record<How, { readonly cause: string; readonly kind: CauseKind; readonly label: string; readonly verb: string }>
> = {
  stop: { cause: 'clean_stop', kind: 'clean_stop', label: 'stopped', verb: 'stopped cleanly' },
  crash: { cause: 'crash', kind: 'crash', label: 'crashed', verb: 'crashed' },
  ended: { cause: 'exited', kind: 'down', label: 'exited', verb: 'exited' },
  frozen: { cause: 'paused', kind: 'hung', label: 'paused', verb: 'hung' },
  cut: { cause: 'unreachable', kind: 'unreachable', label: 'cut off', verb: 'could not reach the other nodes' },
  silent: { cause: 'unreachable', kind: 'unreachable', label: 'unreachable', verb: 'became unreachable' },
  unknown: { cause: 'unknown', kind: 'down', label: 'lost', verb: 'failed for an unknown reason' },
}

/**
 * The cause and wording of a failure. An unfinished shutdown gets the cause `unknown`, because the request alone does
 * not show how the process exited.
 */
export const traitsOf = ({ how, isUnfinished }: ProcessFailure): (typeof causes)[How] =>
  isUnfinished ? { ...causes.unknown, label: 'stopping' } : causes[how]

export const serverFailuresOf = ({ losses }: LoggedFailover): ProcessFailure[] =>
  losses.filter(({ process }) => process.role !== 'client')

export function serverKindOf({ role, id }: LoggedProcess, brokers: readonly number[]): ServerEpisode['kind'] {
  if (role === 'zookeeper') return 'zookeeper'
  return role === 'broker' || (id !== undefined && brokers.includes(id)) ? 'broker' : 'controller'
}

const nouns = { broker: 'broker', controller: 'controller', zookeeper: 'ZooKeeper server' } as const

/** A combined KRaft node is called a broker, as in the running exporter. */
export const serverName = (process: LoggedProcess, brokers: readonly number[]): string =>
  process.id === undefined ? loggedProcessName(process) : `${nouns[serverKindOf(process, brokers)]} ${process.id}`

/**
 * Replaces "node" in a text with "broker" or "controller". The timeline calls every KRaft process a node, but an
 * incident uses one name for each server, that of `serverName`.
 */
export function withServerNames(text: string, { losses }: LoggedFailover, brokers: readonly number[]): string {
  // Keep "node" in ZooKeeper mode, where it means a host with both a broker and a ZooKeeper server.
  if (losses.some(({ process }) => process.role === 'zookeeper')) return text
  return text.replace(/\b([Nn])ode(s? \d+(?:(?:, | and )\d+)*)/g, (whole, initial: string, ids: string) => {
    const [noun, other] = new Set(
      ids.match(/\d+/g)?.map((id) => (brokers.includes(Number(id)) ? 'broker' : 'controller')),
    )
    if (noun === undefined || other !== undefined) return whole
    return `${initial === 'N' ? capitalize(noun) : noun}${ids}`
  })
}

/** What the logs cannot show about a failover, with the servers that this applies to. */
export function failoverNotesOf(failover: LoggedFailover, { timeline: { brokers } }: Context): string[] {
  return failover.notes.map((note) => `${capitalize(failedServersText(serverFailuresOf(failover), brokers))}: ${note}.`)
}

/**
 * Steps that are left out of a server's episode. The incident's events already list every quorum loss, whether or not a
 * server failed.
 */
const quorumPhases: ReadonlySet<PhaseName> = new Set(['ZooKeeper quorum lost', 'KRaft quorum lost'])
const clusterPhases: ReadonlySet<PhaseName> = new Set([
  'ZooKeeper leader elected',
  'controller elected',
  'partitions unavailable',
  'partitions available',
])

function eventOf(phase: FailoverPhase, failover: LoggedFailover, { cite, timeline }: Context): Event {
  const length = isLong(phase) ? `, over ${duration(phase.until - phase.at)}` : ''
  return {
    at: phase.at,
    text: `${withServerNames(phase.text, failover, timeline.brokers)}${length}`,
    evidence: phase.proof.map(cite),
  }
}

/** The steps of a failover that are about the whole cluster. */
export function clusterEventsOf(failover: LoggedFailover, context: Context): Event[] {
  const { phases, order } = failover
  const events = phases.filter(({ name }) => clusterPhases.has(name)).map((phase) => eventOf(phase, failover, context))
  if (order === undefined) return events
  const at = Math.max(order.zookeeperAt, order.kafkaAt)
  return [...events, { at, text: order.text, evidence: order.proof.map(context.cite) }]
}

export function episodesOf(failover: LoggedFailover, context: Context): ServerEpisode[] {
  const { brokers } = context.timeline
  const failures = serverFailuresOf(failover)
  // A step of a failover is about all its processes at once. So list each step under only one failed process:
  // ZooKeeper's steps under a ZooKeeper server, and the others under a Kafka server, where there is one.
  const main = failures.find(({ process }) => process.role !== 'zookeeper') ?? failures[0]
  const zookeeper = failures.find(({ process }) => process.role === 'zookeeper') ?? main
  const phases = failover.phases.filter(({ name }) => !clusterPhases.has(name) && !quorumPhases.has(name))
  const byFailure = Map.groupBy(phases, ({ name }) => (name.includes('ZooKeeper') ? zookeeper : main))
  const durations = keyDurationsText(failover)
  const lastAt = phases.reduce((last, { until }) => Math.max(last, until), failover.from)
  const summary = durations === '' ? [] : [{ at: lastAt, text: `In summary: ${durations}` }]
  return failures.map((failure) => ({
    kind: serverKindOf(failure.process, brokers),
    id: String(failure.process.id ?? failure.process.name),
    name: serverName(failure.process, brokers),
    from: failure.from,
    until: failure.backAt,
    cause: traitsOf(failure).cause,
    causeText: failure.causeText,
    evidence: failure.because.flatMap(({ proof }) => proof.map(context.cite)),
    phases: [
      ...(byFailure.get(failure) ?? []).map((phase) => eventOf(phase, failover, context)),
      ...(failure === main ? summary : []),
    ],
  }))
}

/** `brokers 1 and 2 and ZooKeeper server 1` */
export function failedServersText(failures: readonly ProcessFailure[], brokers: readonly number[]): string {
  const byKind = Map.groupBy(
    failures.filter(({ process }) => process.id !== undefined),
    ({ process }) => serverKindOf(process, brokers),
  )
  const parts = [...byKind].map(([kind, ofKind]) => {
    const ids = [...new Set(ofKind.map(({ process }) => String(process.id)))]
    ids.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    return `${nouns[kind]}${ids.length === 1 ? '' : 's'} ${list(ids)}`
  })
  const withoutId = new Set(
    failures.flatMap(({ process }) => (process.id === undefined ? loggedProcessName(process) : [])),
  )
  return list([...parts, ...withoutId])
}

export function directoryEpisodeOf(
  { broker, path, isFull, exception, from, until, proof }: DirectoryFailure,
  { cite }: Context,
): ServerEpisode {
  const why = isFull ? 'disk full' : exception
  const text = `${path === undefined ? 'A log directory' : `Log directory ${path}`} went offline${why === undefined ? '' : `: ${why}`}`
  const evidence = proof.map(cite)
  return {
    kind: 'broker',
    id: String(broker),
    name: `broker ${broker}`,
    from,
    until,
    cause: isFull ? 'disk_full' : 'disk_failed',
    causeText: `had a ${isFull ? 'full' : 'failed'} log directory`,
    evidence,
    phases: [{ at: from, text, evidence }],
  }
}
