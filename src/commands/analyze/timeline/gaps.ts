/**
 * Finds the periods in which the ZooKeeper ensemble or KRaft quorum had no leader, and those in which brokers could not
 * reach ZooKeeper.
 */
import { isFatalEvent } from '../../../model/facts/exit-lines.ts'
import type { TimedEvent, ParsedLogs } from '../parsed-logs.ts'
import { hostOf, isSession, type ProcessResolver } from './processes.ts'
import type { ExplainedOutage } from './causes.ts'
import { electionMs, type MemberStates } from './member-states.ts'
import { between } from './by-time.ts'
import type { QuorumLoss, ZookeeperLoss } from './types.ts'
import { openEnd } from './timing.ts'

interface MemberChange {
  readonly at: number
  readonly member: number
  readonly serves: boolean
  readonly proof: TimedEvent | undefined
}

/** Whether a leader logged that it lost its majority. Such a line proves a quorum loss without any other log. */
const isProofOfQuorumLoss = (event: TimedEvent): boolean =>
  event.event === 'kraft_leader_no_quorum' ||
  (event.event === 'zk_leader_shutdown' && /not sufficient|waiting for a quorum/i.test(event.fields.reason ?? ''))

/**
 * The periods in which no quorum member was leading or following. If the input has only one member's log, the other
 * members may still have had a leader. `seenBy` is then set to that one member.
 */
export function quorumLossesOf(
  record: ParsedLogs,
  states: MemberStates,
  outages: readonly ExplainedOutage[],
): QuorumLoss[] {
  const system = record.files.some(({ roles }) => roles.includes('kraft')) ? 'kraft' : 'zookeeper'
  const onlyMember = states.members.length === 1 ? states.members[0] : undefined
  const changes =
    onlyMember === undefined
      ? [...loggedChanges(states, true), ...changesByOutage(outages, states), ...changesByDecision(record)]
      : // Ignore the starts of the only known member, because they do not show whether the others had a leader.
        loggedChanges(states, false)
  const proofs = record.events.filter(isProofOfQuorumLoss)
  const losses = gapsIn(changes).flatMap(({ from, until, proof }): QuorumLoss[] => {
    const proven = between(proofs, from - electionMs, until ?? openEnd).slice(0, 1)
    const isLong = until === undefined || until - from > electionMs
    const isAnonymous = onlyMember !== undefined && onlyMember < 0
    // If the input has only one member's log, report only periods without a leader that are longer than an election. If
    // that member's id is unknown, also require a line saying that it lost its majority.
    if (onlyMember !== undefined && (!isLong || (isAnonymous && proven.length === 0))) return []
    const seenBy = isAnonymous ? undefined : onlyMember
    return [{ system, kind: isLong ? 'lost' : 'election', seenBy, from, until, proof: [...proven, ...proof] }]
  })
  return joined(losses, joinedQuorumLoss)
}

const loggedChanges = (states: MemberStates, includeStarts: boolean): MemberChange[] =>
  states.members.flatMap((member) =>
    states
      .of(member)
      .filter(({ serves }) => includeStarts || serves !== undefined)
      .map(({ at, serves, event }) => ({ at, member, serves: serves === true, proof: event })),
  )

/**
 * Marks a KRaft controller as serving whenever it unfences a broker. A paused leader that no other voter has replaced
 * logs no election when it resumes, so only its decisions show that it is back.
 */
const changesByDecision = ({ events }: ParsedLogs): MemberChange[] =>
  events.flatMap((proof) => {
    const { event, at, fields } = proof
    return event === 'kraft_broker_unfenced' && fields.self !== undefined
      ? { at, member: fields.self, serves: true, proof }
      : []
  })

/** Marks members that crashed or were paused as not serving, because they cannot log that themselves. */
function changesByOutage(outages: readonly ExplainedOutage[], states: MemberStates): MemberChange[] {
  return outages.flatMap(({ process: { id, role }, from, cause, observations, downtime }) => {
    if (id === undefined || (role !== 'zookeeper' && role !== 'node')) return []
    // Skip a cut-off member, because its own log already shows when it had no leader. Do not skip it if the majority
    // carried on without it: a leader that is isolated like this notices only late.
    if (cause.how === 'cut' && !states.isIsolated(id, from)) return []
    // Skip a member if the only evidence is a missed heartbeat in its own log, because it may still have had a leader.
    if (cause.how === 'unknown' && observations.every(({ kind, isOwn }) => isOwn && kind === 'alone')) return []
    // A combined node stops its broker first. Its controller serves until that shutdown has completed.
    const stoppedAt = cause.how === 'stop' ? downtime?.exitLines.at(-1)?.at : undefined
    // Mark the member as not serving again at its fatal error. With a full disk, it may still win an election between
    // its first error and its exit.
    const exitedAt = downtime?.exitLines.find(isFatalEvent)?.at ?? []
    return [stoppedAt ?? from, exitedAt].flat().map((at) => ({ at, member: id, serves: false, proof: undefined }))
  })
}

interface Gap {
  readonly from: number
  until: number | undefined
  readonly proof: TimedEvent[]
}

function gapsIn(changes: readonly MemberChange[]): Gap[] {
  const serving = new Set<number>()
  const gaps: Gap[] = []
  let open: Gap | undefined
  for (const { at, member, serves, proof } of changes.toSorted((a, b) => a.at - b.at)) {
    const wasServing = serving.size > 0
    if (serves) serving.add(member)
    else serving.delete(member)
    const lines = proof === undefined ? [] : [proof]
    if (open === undefined && serving.size === 0 && (wasServing || lines.some(isProofOfQuorumLoss))) {
      open = { from: at, until: undefined, proof: lines }
      gaps.push(open)
    } else if (open !== undefined && serving.size > 0) {
      open.until = at
      open.proof.push(...lines)
      open = undefined
    }
  }
  return gaps
}

/** A quorum loss ends only if the new leader stays leader for at least this long. */
const stableMs = 2000

function joinedQuorumLoss(last: QuorumLoss, gap: QuorumLoss): QuorumLoss | undefined {
  if (last.until === undefined || gap.from - last.until > stableMs) return undefined
  const kind = last.kind === 'lost' || gap.kind === 'lost' ? 'lost' : 'election'
  return { ...last, kind, until: gap.until, proof: [...last.proof.slice(0, 3), ...gap.proof.slice(-1)] }
}

/** Merges neighbouring gaps of a sorted list. `join` returns the merged gap, or undefined to keep the two separate. */
function joined<T>(gaps: readonly T[], join: (last: T, gap: T) => T | undefined): T[] {
  const result: T[] = []
  for (const gap of gaps) {
    const last = result.at(-1)
    const both = last && join(last, gap)
    if (both === undefined) result.push(gap)
    else result[result.length - 1] = both
  }
  return result
}

/**
 * Report that a broker could not reach ZooKeeper only if that lasted at least this long. Shorter interruptions are
 * normal when one ZooKeeper server fails and the others elect a leader.
 */
const minZookeeperGapMs = 6000
const maxProofLines = 3

const failureEvents: ReadonlySet<string> = new Set([
  'zkc_eof',
  'zkc_reconnect',
  'zkc_session_timed_out',
  'zkc_socket_error',
])
/** Events that end a broker's period without ZooKeeper: the broker has a session again, or its process has exited. */
const gapEndEvents: ReadonlySet<string> = new Set(['zkc_session_established', 'kafka_starting', 'kafka_stopped'])
const relevantEvents: ReadonlySet<string> = new Set([
  ...failureEvents,
  ...gapEndEvents,
  'zkc_connecting',
  'zkc_new_session',
])

/** The periods in which a broker with a session could not reach any ZooKeeper server, according to the broker's log. */
export function zookeeperLossesOf({ events }: ParsedLogs, processes: ProcessResolver): ZookeeperLoss[] {
  const relevant = events.filter(({ event, component }) => component !== 'zookeeper' && relevantEvents.has(event))
  const losses = [...Map.groupBy(relevant, (event) => processes.writerOf(event))].flatMap(([id, ofBroker]) =>
    id === undefined ? [] : lossesOfBroker(id, ofBroker),
  )
  return joined(
    losses.sort((a, b) => a.from - b.from),
    joinedZookeeperLoss,
  )
}

function lossesOfBroker(id: number, events: readonly TimedEvent[]): ZookeeperLoss[] {
  const losses: ZookeeperLoss[] = []
  /** The number of servers in `zookeeper.connect`. Undefined if the log does not include the broker's start. */
  let servers: number | undefined
  let hadSession = false
  let failures: TimedEvent[] = []
  let tried = new Set<string>()
  const close = (end?: TimedEvent): void => {
    const [first] = failures
    const last = failures.reduce<TimedEvent | undefined>((a, b) => (a && a.lastAt > b.lastAt ? a : b), undefined)
    if (first !== undefined && last !== undefined && (end?.at ?? last.lastAt) - first.at >= minZookeeperGapMs) {
      const proof = [...new Set([...failures.slice(0, maxProofLines), end ?? last])]
      losses.push({ brokers: [id], from: first.at, until: end?.at, tried: tried.size, servers, proof })
    }
    failures = []
    tried = new Set()
  }
  for (const event of events) {
    const { session, address } = event.fields
    if (event.event === 'zkc_new_session') servers = address?.split(',').length
    else if (gapEndEvents.has(event.event)) {
      close(event)
      hadSession = event.event === 'zkc_session_established'
    } else {
      // Ignore connection errors during the broker's startup, before it had a session.
      const isFailure = failureEvents.has(event.event) && (failures.length > 0 || hadSession || isSession(session))
      if (isFailure) failures.push(event)
      if (address !== undefined && failures.length > 0) tried.add(hostOf(address))
    }
  }
  close()
  return losses
}

/** Merges the overlapping periods in which different brokers could not reach ZooKeeper. */
function joinedZookeeperLoss(last: ZookeeperLoss, gap: ZookeeperLoss): ZookeeperLoss | undefined {
  if (last.until !== undefined && gap.from > last.until) return undefined
  return {
    brokers: [...new Set([...last.brokers, ...gap.brokers])].sort((a, b) => a - b),
    from: last.from,
    until: last.until === undefined || gap.until === undefined ? undefined : Math.max(last.until, gap.until),
    tried: Math.min(last.tried, gap.tried),
    servers: last.servers ?? gap.servers,
    proof: [...last.proof, ...gap.proof],
  }
}
