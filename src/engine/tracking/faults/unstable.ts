/** The servers, and the stalls of writes, whose episodes add up to a recurring fault (subjects/episodes/). */
import { parseAddressText } from '../../../model/helpers/address.ts'
import { settlingMs } from '../../questions/servers/exits.ts'
import { crashLoopOf, episodesOf } from '../../questions/servers/unstable.ts'
import type { Situation } from '../../situation.ts'
import {
  quietMs,
  recurrenceOf,
  type Episode,
  type Recurrence,
  type RecurrenceRule,
} from '../../subjects/episodes/recurrence.ts'
import { instabilityOf, pauseRule, type Instability } from '../../subjects/episodes/server-episodes.ts'
import { maxStandstillMs } from '../../subjects/partitions/stalls.ts'
import type { ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'
import type { Detection } from './fault.ts'
import type { FaultSubject } from '../../records/faults.ts'

export interface UnstableServer extends Pick<ServerLifecycle, 'kind' | 'id'>, Instability {}

type Unstable = Detection<UnstableServer | undefined>

/**
 * The detection if no recurrence is found. `holds: false` resolves its alert, so it needs evidence: the subject's
 * state is known, and this process has run for long enough to have seen the next episode. Otherwise `holds` is undefined.
 */
function absence({ at, judgement }: Situation, isKnown: boolean): Detection {
  const isWatched = isKnown && at.mono - judgement.startedAt >= quietMs
  return { holds: isWatched ? false : undefined, allowsStops: true, detail: undefined }
}

function detectionOf(situation: Situation, lifecycle: ServerLifecycle, subject: FaultSubject): Unstable {
  const { kind, id, state } = lifecycle
  const { instability } = episodesOf(situation, lifecycle)
  if (instability !== undefined) return { subject, holds: true, detail: { kind, id, ...instability } }
  return { subject, ...absence(situation, state !== 'unknown') }
}

/** The unstable brokers. If a broker's exits are also a crash loop, only `broker_crash_loop` reports them. */
export function brokerUnstable(situation: Situation): readonly Unstable[] {
  return [...situation.history.lives.values()]
    .filter(({ kind }) => kind === 'broker')
    .map((broker) => {
      const found = { ...detectionOf(situation, broker, { broker: broker.id }), brokers: [Number(broker.id)] }
      const isCrashLoop =
        found.detail?.pattern === 'restarts' && crashLoopOf(situation, Number(broker.id)) !== undefined
      return isCrashLoop ? { ...found, holds: false } : found
    })
}

/**
 * The unstable controllers and ZooKeeper servers. One that shares its host with an unstable broker is shown, but its
 * alert never fires (`waitMs`), because one fault of the host explains both, and the broker's alert reports it.
 */
export function voterUnstable(situation: Situation): readonly Unstable[] {
  const { history, judgement } = situation
  const sharesFault = ({ id: address, until }: UnstableServer): boolean =>
    [...judgement.brokers].some(([id, broker]) => {
      if (!address.includes(':') || broker.address?.host !== parseAddressText(address).host) return false
      // The broker's last episode may have ended before the voter's, so also judge it as of the voter's last episode.
      const { episodes, instability } = episodesOf(situation, { kind: 'broker', id: String(id) })
      return (instability ?? instabilityOf(episodes, undefined, until)) !== undefined
    })
  return [...history.lives.values()]
    .filter(({ kind }) => kind !== 'broker')
    .map((voter) => {
      const found = detectionOf(situation, voter, { address: voter.id })
      return found.detail !== undefined && sharesFault(found.detail) ? { ...found, waitMs: Infinity } : found
    })
}

export function unstableServers(situation: Situation): readonly UnstableServer[] {
  if (situation.history.episodes.size === 0) return []
  return [...brokerUnstable(situation), ...voterUnstable(situation)].flatMap(({ holds, detail }) =>
    holds === true && detail !== undefined ? [detail] : [],
  )
}

/** The kinds that say that a fact is missing, as it is for some seconds in each pause or restart of a server. */
const gapsOfEpisodes: ReadonlySet<string> = new Set([
  'brokers_unsettled',
  'probe_late',
  'follower_unconfirmed',
  'request_unanswered',
  'canary_unanswered',
  'writes_unproven',
  'partitions_unknown',
  'controller_silent',
  'quorum_suspect',
])

/**
 * Whether an unstable server explains why a fact is missing. The cluster's state is then known: that server is unstable.
 * A gap that names no broker is explained only during an episode, and until the polls have caught up after it.
 */
export function isGapOfUnstableServer(situation: Situation, kind: string, brokers: readonly number[]): boolean {
  if (!gapsOfEpisodes.has(kind)) return false
  const unstable = unstableServers(situation)
  if (brokers.length === 0) return unstable.some(({ until }) => situation.at.mono - until < settlingMs)
  return brokers.every((id) => unstable.some((server) => server.kind === 'broker' && server.id === String(id)))
}

/**
 * Stalls need no minimum time in all, because most waits are too short to be seen as a stall. On a link that lost 20 % of
 * its packets, real producers waited for a third of the time, and the exporter saw a stall about every 30 s.
 */
const stallRule: RecurrenceRule = {
  windowMs: pauseRule.windowMs,
  thresholds: [...pauseRule.thresholds, { count: 3, totalMs: 0, withinMs: 120_000 }, { count: 4, totalMs: 0 }],
  // A stall is seen for a few seconds after the pause that caused it, and must not outlast that broker's warning.
  endsAfterMs: quietMs - 10_000,
}

/** A restarted broker can stall writes briefly when it rejoins the ISRs, usually within this time. */
const rejoinsWithinMs = 60_000

/**
 * The recent stalls of writes, if they add up to a recurring fault. A broker's restart begins a new count, because it may
 * have been the repair, and the stalls of a rolling restart are no fault.
 */
export function recurringStallsOf({ conditions, history, at }: Situation): Recurrence | undefined {
  const { periods = [] } = conditions.find(({ condition }) => condition === 'writes_stalled') ?? {}
  if (periods.length === 0) return undefined
  const brokers = [...history.lives.values()].filter(({ kind }) => kind === 'broker')
  const countsFrom = Math.max(...brokers.map(({ returnedAt = -Infinity }) => returnedAt)) + rejoinsWithinMs
  const waits: Episode[] = []
  for (const { from, until } of periods.filter((period) => period.from >= countsFrom)) {
    // Writes had waited before the stall was detected. Waits that overlap are one stall whose reading has flickered.
    const began = from - maxStandstillMs
    const earlier = began <= (waits.at(-1)?.until ?? -Infinity) ? waits.pop() : undefined
    waits.push({ from: earlier?.from ?? began, until })
  }
  // A fault that is already recurring needs fewer stalls. That verdict is not stored, so replay the stalls to find it.
  const judge = (count: number, now: number, wasRecurring: boolean) =>
    recurrenceOf(waits.slice(0, count), stallRule, now, wasRecurring)
  const wasRecurring = waits.reduce((was, { from }, i) => judge(i, from, was) !== undefined, false)
  return judge(waits.length, at.mono, wasRecurring)
}

/**
 * Recurring stalls that no unstable server explains, as when a link between two brokers fails now and then. During a stall
 * the premises of may-stop decide, because a restart may be the repair.
 */
export function stallsRecurring(situation: Situation): readonly Detection<Recurrence | undefined>[] {
  const { holds: isStalled } = situation.conditions.find(({ condition }) => condition === 'writes_stalled') ?? {}
  const detail = recurringStallsOf(situation)
  if (detail !== undefined && unstableServers(situation).length === 0)
    return [{ holds: true, detail, ...(isStalled === true && { allowsStops: true }) }]
  return [absence(situation, isStalled !== undefined)]
}

/** The brokers that had a confirmed episode during these stalls. */
export function brokersBehind(situation: Situation, stalls: Episode): readonly number[] {
  return [...situation.judgement.brokers.keys()].filter((id) =>
    episodesOf(situation, { kind: 'broker', id: String(id) }).episodes.some(
      ({ from, until, isConfirmed }) => isConfirmed && until >= stalls.from && from <= stalls.until,
    ),
  )
}

/** Whether the exporter no longer knows the server with this address, which resolves its alert. */
export function isRemovedVoter({ history, judgement }: Situation, { address }: FaultSubject): boolean {
  return judgement.hasMetadata && ![...history.lives.values()].some(({ id }) => id === address)
}
