/**
 * Lists the steps of one failover in time order, each with its log lines. They run from the first symptom of the
 * failure until the broker rejoins the ISR.
 */
import { count, fullList } from '../../../model/text/text.ts'
import { named } from '../wording.ts'
import type { TimedEvent } from '../parsed-logs.ts'
import type { ProcessOutage } from './process-outages.ts'
import { type ProcessResolver, loggedProcessKey, loggedProcessName } from './processes.ts'
import type { ExporterView } from './exporter.ts'
import type { OutageGroup } from './groups.ts'
import type { LoggedLeadership, LoggedIsrChange } from './leadership.ts'
import { type PhaseName, type QuorumLoss, phaseNames, type FailoverPhase, type ProofLine } from './types.ts'
import { electionMs } from './member-states.ts'
import { stepsOf } from './exporter-outages.ts'
import type { Observation, ObservationKind } from './observations.ts'
import { between } from './by-time.ts'
import { followMs, openEnd } from './timing.ts'

/** The input from which the steps of one failover are built. */
export interface FailoverFacts {
  readonly group: OutageGroup
  readonly ids: ReadonlySet<number>
  /** The start time of the next failover on the same nodes. */
  readonly until: number
  readonly processes: ProcessResolver
  readonly exporterView: ExporterView
  readonly leadership: LoggedLeadership
  /** Quorum losses that began during the failover and before the next one. */
  readonly gaps: readonly QuorumLoss[]
  /** Partitions that lost their leader since the failover began, and before `until`. */
  readonly leaderless: LoggedLeadership['leaderless']
  readonly events: readonly TimedEvent[]
  /**
   * Whether this failover was the most recent one at time `at`. An event that mentions no node is assigned to the most
   * recent failover.
   */
  readonly isNewestAt: (at: number) => boolean
}

/** Adds a step, unless `lines` is empty. The lines must be in time order. */
type AddPhase = (name: PhaseName, text: string, lines: readonly ProofLine[]) => void

const firstReturn = ({ outages }: OutageGroup): number =>
  outages.reduce((first, { backAt = openEnd }) => Math.min(first, backAt), openEnd)

const isAmong = ({ file, line }: TimedEvent, proof: readonly ProofLine[]): boolean =>
  proof.some((other) => other.line === line && other.file === file)

const controllerEvents: ReadonlySet<string> = new Set(['kafka_controller_elected', 'kraft_controller_active'])
export const isControllerElection = ({ event }: TimedEvent): boolean => controllerEvents.has(event)
const fetcherEvents: ReadonlySet<string> = new Set(['kafka_fetcher_removed', 'kafka_fetcher_added'])

const maxProofLines = 4

const eventsOf = (matching: readonly { readonly event: TimedEvent }[]): TimedEvent[] =>
  matching.map(({ event }) => event)

export function phasesOf(facts: FailoverFacts): FailoverPhase[] {
  const { from } = facts.group
  const phases: FailoverPhase[] = []
  const add: AddPhase = (name, text, lines) => {
    const [first] = lines
    const last = lines.at(-1)
    if (first === undefined || last === undefined) return
    const proof = lines.length > maxProofLines ? [...lines.slice(0, maxProofLines - 1), last] : lines
    phases.push({ name, at: first.at, until: last.at, afterMs: Math.round(first.at - from), text, proof })
  }
  addObservations(facts, add)
  addQuorum(facts, add)
  addLeaders(facts, add)
  addIsr(facts, add)
  const existing = new Set(phases.map(({ name }) => name))
  const ofExporter = stepsOf(facts.group, facts.exporterView, facts.isNewestAt)
  for (const [name, text, lines] of ofExporter) if (!existing.has(name)) add(name, text, lines)
  return phases.sort((a, b) => a.at - b.at || phaseNames.indexOf(a.name) - phaseNames.indexOf(b.name))
}

/** Adds the steps for a quorum loss, a new quorum leader and a new controller. */
function addQuorum({ gaps, isNewestAt, events, group, until }: FailoverFacts, add: AddPhase): void {
  for (const gap of gaps) {
    if (!isNewestAt(gap.from)) continue
    const begun = events.find((event) => event.at >= gap.from && isAmong(event, gap.proof))
    const ended = events.find((event) => event.at === gap.until && isAmong(event, gap.proof))
    const name = gap.system === 'kraft' ? 'KRaft' : 'ZooKeeper'
    if (gap.kind === 'lost' && begun !== undefined) {
      const source = gap.seenBy === undefined ? ' and served no requests' : `, according to member ${gap.seenBy}`
      add(`${name} quorum lost`, `${name} had no majority${source}`, [begun])
    }
    if (gap.system === 'zookeeper' && ended !== undefined) {
      const source = ended.fields.self === undefined ? '' : `, according to server ${ended.fields.self}`
      add('ZooKeeper leader elected', `ZooKeeper had a leader again${source}`, [ended])
    }
  }
  const latest = Math.min(until, (group.until ?? openEnd) + electionMs)
  const elected = events.find(
    (event) => isControllerElection(event) && event.at >= group.from && event.at <= latest && isNewestAt(event.at),
  )
  if (elected !== undefined) add('controller elected', controllerText(elected), [elected])
}

export function controllerText({ fields: { self: id, epoch } }: TimedEvent): string {
  const controller = id === undefined ? 'another broker' : `node ${id}`
  return `${controller} became the controller${epoch === undefined ? '' : `, epoch ${epoch}`}`
}

/** The kinds of line in which another process reports that a server went down. */
const failureKinds: readonly ObservationKind[] = [
  'disconnected',
  'timeout',
  'unreachable',
  'leaving',
  'expired',
  'closed',
  'fenced',
  'removed',
  'replaced',
]

/**
 * Describes how a peer noticed that `process` went down. An announced shutdown and a closed session have their own
 * wording, because neither shows that contact was lost.
 */
function noticeText(kind: ObservationKind | undefined, process: string): string {
  if (kind === 'leaving') return `learned that ${process} was shutting down`
  return kind === 'closed' ? `closed the session of ${process}` : `lost contact with ${process}`
}

/** Adds the steps that are about the failed processes themselves, from the shutdown request until they are back. */
function addObservations({ group, ids, processes }: FailoverFacts, add: AddPhase): void {
  const observations = group.outages.flatMap((outage) => outage.observations).sort((a, b) => a.at - b.at)
  const backAt = firstReturn(group)
  const first = (
    kinds: readonly ObservationKind[],
    accept: (observation: Observation) => boolean = () => true,
  ): Observation | undefined =>
    observations.find((observation) => kinds.includes(observation.kind) && accept(observation))
  const addFirst = (
    name: PhaseName,
    observation: Observation | undefined,
    text: (process: string, by: string) => string,
  ): void => {
    if (observation === undefined) return
    const { process, event } = observation
    add(name, text(loggedProcessName(process), writerName(observation, processes)), [event])
  }
  /** Adds one step for all failed processes together, with the first matching line of each. */
  const addForAll = (
    name: PhaseName,
    kinds: readonly ObservationKind[],
    what: string,
    accept: (observation: Observation) => boolean = () => true,
  ): void => {
    const matching = observations.filter((observation) => kinds.includes(observation.kind) && accept(observation))
    const firsts = [...Map.groupBy(matching, ({ process }) => loggedProcessKey(process)).values()].flatMap(
      ([observation]) => observation ?? [],
    )
    const processNames = firsts.map(({ process }) => loggedProcessName(process)).sort()
    const text = `${fullList(processNames)} ${processNames.length > 1 ? 'were' : 'was'} ${what}`
    add(name, text, eventsOf(firsts))
  }
  // Accept only lines that other nodes logged. If several nodes failed, that includes what one failed node logged about
  // another.
  const byOthers = ({ by, at, isOwn }: Observation): boolean =>
    !isOwn && (by === undefined || !ids.has(by) || ids.size > 1) && at < backAt
  // For a session expiry, prefer the ZooKeeper server's line, because the client learns of the expiry only when it
  // reconnects.
  const byServer = ({ event }: Observation): boolean => event.event.startsWith('zk_')
  const byKafka = ({ event }: Observation): boolean => event.event.startsWith('ka')
  const addNotice = (name: PhaseName, isOfSystem: (observation: Observation) => boolean): void => {
    const notice = first(failureKinds, (observation) => isOfSystem(observation) && byOthers(observation))
    addFirst(name, notice, (process, by) => `${by} ${noticeText(notice?.kind, process)}`)
  }
  addFirst('asked to stop', first(['signal', 'stopping']), (process) => `${process} began to shut down`)
  addNotice('noticed by ZooKeeper', byServer)
  addNotice('noticed by Kafka', byKafka)
  const leaving = first(['leaving'])
  addFirst('controlled shutdown', leaving, (process, by) =>
    leaving?.isOwn === true
      ? `${process}, itself the controller, handed over its partition leaderships`
      : `${process} requested a controlled shutdown from the controller, ${by}`,
  )
  const expired =
    first(['expired'], (observation) => byServer(observation) && byOthers(observation)) ?? first(['expired'], byServer)
  addFirst('session expired', expired, (_, by) => `${by} expired ${sessionOf(expired)}${timeoutOf(expired)}`)
  const learned = expired === undefined ? first(['expired']) : undefined
  addFirst('learned of expiry', learned, (process) => `${process} learned that its session had expired`)
  const closed = expired === undefined && learned === undefined ? first(['closed']) : undefined
  addFirst('session closed', closed, () => `${sessionOf(closed)} was closed`)
  const fenced = first(['fenced'])
  // Name a heartbeat timeout as the cause only if the controller itself logged the fencing. A replayed metadata record
  // gives no cause, and the broker may have been fenced by a controlled shutdown.
  const fencingCause = fenced?.event.event === 'kraft_broker_fenced' ? ': heartbeat timeout' : ''
  addFirst('fenced', fenced, (process, by) => `${by}, the controller, fenced ${process}${fencingCause}`)
  addFirst(
    'removed by the controller',
    first(['removed']),
    (process, by) => `${by}, the controller, removed ${process}`,
  )
  const ended = first(['stopped']) ?? first(['fatal'])
  addFirst('process ended', ended, (process) =>
    ended?.kind === 'fatal' ? `${process} logged a fatal error` : `${process} completed its shutdown`,
  )
  addForAll('started again', ['starting', 'started'], 'started again')
  addForAll(
    'in ZooKeeper again',
    ['back', 'serving'],
    'in the ensemble again',
    ({ process }) => process.role === 'zookeeper',
  )
  // Do not mistake an ISR expansion for the broker's registration. Both have the kind `back`, but rejoining the ISR is
  // a later step.
  const isRegistration = ({ process, at, event }: Observation): boolean =>
    process.role === 'broker' && at >= group.from && event.event !== 'kafka_isr_expand'
  addForAll('registered again', ['registered', 'back'], 'registered again', isRegistration)
  const unfenced = observations.find(({ event }) => event.event === 'kraft_broker_unfenced')
  addFirst('unfenced', unfenced, (process, by) => `${by}, the controller, unfenced ${process}`)
}

const sessionOf = (observation: Observation | undefined): string =>
  observation === undefined || observation.process.role === 'client'
    ? `session ${observation?.process.name ?? ''} (owner unknown)`
    : `the session of ${loggedProcessName(observation.process)}`

const timeoutOf = (observation: Observation | undefined): string => {
  const ms = observation?.event.fields.durationMs
  return ms === undefined ? '' : ` (timeout ${ms} ms)`
}

const writerName = ({ by, event }: Observation, processes: ProcessResolver): string =>
  by === undefined ? `the process that wrote ${event.file}` : loggedProcessName(processes.inLine(event, by))

/**
 * If no line shows when a broker left an ISR, its rejoining belongs to the failover only within this time after its
 * return.
 */
const returnMs = 120_000
const maxNames = 4

export const partitionsText = (changes: readonly { readonly partition: string }[]): string => {
  const unique = [...new Set(changes.map(({ partition }) => partition))]
  const more = unique.length > maxNames ? ', ...' : ''
  return `${count(unique.length, 'partition')} (${unique.slice(0, maxNames).join(', ')}${more})`
}

const brokersText = (ids: readonly number[]): string => (ids.length === 0 ? 'brokers' : named('broker', ids))

/** Adds the steps for new partition leaders, offline partitions and replica fetchers that switched. */
function addLeaders(facts: FailoverFacts, add: AddPhase): void {
  const { group, ids, until, leadership, events, isNewestAt, processes } = facts
  const backAt = group.until ?? openEnd
  const moved = between(leadership.leaders, group.from, until).filter(
    ({ at, before, leader }) =>
      at >= group.from &&
      at <= Math.min(until, backAt + followMs) &&
      (before === undefined ? !ids.has(leader) && isNewestAt(at) && at < backAt : ids.has(before) && !ids.has(leader)),
  )
  const leaders = [...new Set(moved.map(({ leader }) => leader))].sort((a, b) => a - b)
  const got = moved.length === 1 ? 'new leader' : 'new leaders'
  add('leaders elected', `${partitionsText(moved)}: ${got} on ${brokersText(leaders)}`, eventsOf(moved))
  const leaderless = facts.leaderless.filter(({ from }) => isNewestAt(from) && from <= backAt + followMs)
  const names = partitionsText(leaderless)
  const begins = leaderless.flatMap(({ proof }) => proof.slice(0, 1))
  const ends = leaderless.flatMap(({ proof }) => proof.slice(1)).sort((a, b) => a.at - b.at)
  add('leaderless', `${names}: offline, no leader available`, begins)
  if (leaderless.every(({ until }) => until !== undefined)) add('leaderless no more', `${names}: online again`, ends)
  const first = moved[0]
  const last = moved.at(-1)
  if (first === undefined || last === undefined) return
  const moves = events.filter(
    (event) =>
      fetcherEvents.has(event.event) &&
      event.at >= first.at - 1000 &&
      event.at <= last.at + followMs &&
      !ids.has(processes.writerOf(event) ?? -1),
  )
  const brokers = [...new Set(moves.flatMap((event) => processes.writerOf(event) ?? []))].sort((a, b) => a - b)
  add('fetchers moved', `replica fetchers changed on ${brokersText(brokers)}`, moves)
}

/** Adds the steps in which the failed brokers left and rejoined the ISRs. */
function addIsr(facts: FailoverFacts, add: AddPhase): void {
  const { left, joined } = isrChangesOf(facts)
  add('ISR shrunk', `${partitionsText(left)}: removed from the ISR`, eventsOf(left))
  add('back in ISR', `${partitionsText(joined)}: back in the ISR`, eventsOf(joined))
}

export function lacksRejoin(facts: FailoverFacts): boolean {
  const { left, joined } = isrChangesOf(facts)
  const rejoined = new Set(joined.map(({ partition }) => partition))
  return left.some(({ partition }) => !rejoined.has(partition))
}

function isrChangesOf({ group, until, leadership }: FailoverFacts) {
  // Leave out ZooKeeper servers, because one may have the same id as a broker that never failed.
  const brokers = group.outages.filter(({ process }) => process.role === 'broker' || process.role === 'node')
  const isrs = between(leadership.isrs, group.from, until)
  const left = isrs.filter((change) =>
    brokers.some(
      ({ process: { id = -1 }, backAt = openEnd }) => change.left.includes(id) && change.at <= backAt + followMs,
    ),
  )
  const joined = brokers.flatMap((outage) => rejoinsOf(outage, isrs)).sort((a, b) => a.at - b.at)
  return { left, joined }
}

/** The changes in which a broker rejoined the ISRs that it had left in this outage, and not in a later one. */
function rejoinsOf({ process: { id }, backAt }: ProcessOutage, isrs: readonly LoggedIsrChange[]): LoggedIsrChange[] {
  if (id === undefined || backAt === undefined) return []
  const joins = isrs.filter(({ at, joined }) => joined.includes(id) && at >= backAt - followMs)
  return [...Map.groupBy(joins, ({ partition }) => partition).values()]
    .flatMap(([first]) => first ?? [])
    .filter(({ at, outSince }) => (outSince === undefined ? at <= backAt + returnMs : outSince <= backAt + followMs))
}
