/** Tracks for each ZooKeeper server or KRaft node whether it was leading, following or looking for a leader. */
import type { TimedEvent, ParsedLogs } from '../parsed-logs.ts'
import { zookeeper, type ProcessResolver } from './processes.ts'
import type { Connectivity } from './connectivity.ts'
import { countUntil, lastUntil } from './by-time.ts'
import { runsAt, type OwnLogs } from './own-log.ts'
import type { LoggedProcess } from './types.ts'

/** A normal election takes at most this long. A member that has no leader for longer is considered isolated. */
export const electionMs = 6000

interface MemberState {
  readonly at: number
  /** True: leading or following. False: looking for a leader. Undefined: just started. */
  readonly serves: boolean | undefined
  readonly leader: number | undefined
  readonly event: TimedEvent
}

/** The states of the quorum members, each according to its own log. */
export interface MemberStates {
  /** The member ids. If a log does not show which server wrote it, that server gets a negative id. */
  readonly members: readonly number[]
  /** Undefined if the member's log does not show its state at that time. */
  isServing(member: number, at: number): boolean | undefined
  /** Whether the quorum had no leader at this time, that is, no voter was leading or following. */
  isWithoutLeader(at: number): boolean
  /** The leader that any member reported most recently before that time. */
  leaderAt(at: number): number | undefined
  /**
   * Whether the member was cut off around `at`: the majority had a leader, but this member had none for longer than an
   * election takes.
   */
  isIsolated(member: number, at: number): boolean
  /**
   * Whether the member may have been cut off, when the input has only this member's log. True if the member found no
   * leader and got no response from another machine in the `electionMs` after `at`.
   */
  isOnlyLogAndAlone(member: number, at: number): boolean
  /** Whether the server that logged this line became the leader or found a leader. */
  gotLeader(event: TimedEvent): boolean
  of(member: number): readonly MemberState[]
}

/**
 * Since Kafka 4.0, a KRaft member that loses an election follows its old leader again, even if that leader is down. The
 * member stops following when its fetch times out. So if it follows for less than this time between two elections,
 * treat it as having had no leader.
 */
const failedFollowingMs = 5000

function correctFailedFollowing(states: MemberState[]): void {
  states.forEach((state, index) => {
    const next = states[index + 1]
    if (state.serves !== true || state.event.event !== 'kraft_raft_follower' || next?.serves !== false) return
    if (states[index - 1]?.serves === false && next.at - state.at < failedFollowingMs) {
      states[index] = { ...state, serves: false }
    }
  })
}

/** For each event: whether the server that logged it is leading or following afterwards. Undefined after a start. */
const servesAfter: Readonly<Record<string, boolean | undefined>> = {
  zk_looking: false,
  zk_reset_looking: false,
  zk_leader_shutdown: false,
  zk_leader_stopped: false,
  zk_following: true,
  zk_leading: true,
  zk_observing: true,
  zk_quorum_formed: true,
  zk_started: undefined,
  kafka_starting: undefined,
  kraft_controller_starting: undefined,
  kraft_raft_leader: true,
  kraft_raft_follower: true,
  kraft_raft_candidate: false,
  kraft_raft_prospective: false,
  kraft_raft_unattached: false,
  kraft_raft_voted: false,
  kraft_raft_resigned: false,
  kraft_leader_no_quorum: false,
}
/** Events that only voters log. A KRaft broker without the controller role follows the leader but never votes. */
const voterEvents = new Set([
  'zk_looking',
  'kraft_raft_prospective',
  'kraft_raft_candidate',
  'kraft_raft_voted',
  'kraft_raft_leader',
])
const leaderEvents = new Set(['zk_leading', 'zk_quorum_formed', 'kraft_raft_leader'])

/**
 * Whether the line is the start of the broker in a combined node, whose controller has started just before. The
 * controller may have found the leader by then, and does not log that again.
 */
const isSameStart = ({ event }: TimedEvent, states: readonly MemberState[]): boolean =>
  event === 'kafka_starting' && states.some((state) => state.event.event === 'kraft_controller_starting')

export function memberStatesOf(
  record: ParsedLogs,
  processes: ProcessResolver,
  ownLogs: OwnLogs,
  connectivity: Connectivity,
): MemberStates {
  const members = new Map<number, MemberState[]>()
  const files = record.files.map(({ file }) => file)
  const unknownId = (file: string): number => -1 - files.indexOf(file)
  const leaders: { at: number; leader: number | undefined }[] = []
  // The members are the ZooKeeper servers in ZooKeeper mode, and the Kafka nodes in KRaft mode.
  for (const event of record.events) {
    if (!Object.hasOwn(servesAfter, event.event) || (event.component === 'zookeeper') === processes.kraft) continue
    const serves = servesAfter[event.event]
    const self = processes.writerOf(event) ?? unknownId(event.file)
    const leads = leaderEvents.has(event.event)
    const leader = leads ? self : event.fields.leader
    const states = members.get(self) ?? []
    if (isSameStart(event, states)) continue
    members.set(self, states)
    states.push({ at: event.at, serves, leader, event })
    if (serves !== true) continue
    if (leader !== undefined && leader >= 0) leaders.push({ at: event.at, leader })
    // The former leader now follows another member, whose id the line does not give.
    else if (leaders.at(-1)?.leader === self) leaders.push({ at: event.at, leader: undefined })
  }
  for (const states of members.values()) correctFailedFollowing(states)
  const withLeader = new Set([...members.values()].flat().flatMap(({ serves, event }) => (serves ? event : [])))
  const processOf = (member: number): LoggedProcess => (processes.kraft ? processes.kafka(member) : zookeeper(member))
  const serves = (member: number, at: number): boolean | undefined => lastUntil(members.get(member) ?? [], at)?.serves
  const leader = (at: number): number | undefined => leaders[countUntil(leaders, at - 1) - 1]?.leader
  return {
    members: [...members.keys()].sort((a, b) => a - b),
    isServing: serves,
    isWithoutLeader: (at) => {
      const voters = [...members].filter(([, states]) => states.some(({ event }) => voterEvents.has(event.event)))
      return voters.length > 0 && voters.every(([member]) => serves(member, at) !== true)
    },
    leaderAt: leader,
    isIsolated(member, at) {
      const others = [...members.keys()].filter((other) => other !== member)
      const isAlone = (when: number): boolean =>
        serves(member, when) === false &&
        runsAt(ownLogs(processOf(member)), when) &&
        // Require that the other serving members form a majority, because a paused leader also appears to be serving.
        2 * others.filter((other) => serves(other, when) === true && runsAt(ownLogs(processOf(other)), when)).length >=
          members.size
      return isAlone(at + electionMs) || (isAlone(at) && serves(member, at - electionMs) === false)
    },
    isOnlyLogAndAlone: (member, at) =>
      members.size === 1 &&
      // The log must go on for as long as an election takes. If it ends sooner, the member may still have found a leader.
      runsAt(ownLogs(processOf(member)), at + electionMs) &&
      serves(member, at + electionMs) === false &&
      !connectivity.gotResponse(member, at, at + electionMs),
    gotLeader: (event) => withLeader.has(event),
    of: (member) => members.get(member) ?? [],
  }
}
