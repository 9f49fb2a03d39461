/**
 * Remembers when writes last waited or failed unplanned. A yes of may-stop is a claim about the next minutes, and the
 * moment between two pauses of a broker looks healthy. So a stop needs a quiet minute. Times are `mono` ms.
 */
import { episodesOf } from '../../questions/servers/unstable.ts'
import type { Interruption } from '../../records/faults.ts'
import type { Situation, Watched } from '../../situation.ts'
import type { ServerEpisode } from '../../subjects/episodes/server-episodes.ts'
import { isUnconfirmedFailover } from '../failovers/confirmation.ts'
import { maxBackdatingMs, type Ledger } from '../ledger/ledger.ts'
import { maintainedServers } from '../turn-phases.ts'

/** For how long an interruption refuses stops. */
export const quietMinuteMs = 60_000
/** The shortest period without writes that counts. A new topic or a change of leader takes less. */
const minInterruptionMs = 2_000
/** A pause that is shorter than this can be over before the ledger has opened a period for it. */
const briefPauseMs = 10_000
/** How long after a planned restart an interruption still belongs to it. A broker can stall writes as it rejoins the ISRs. */
const rejoinMs = 20_000

type Judged = Situation & { readonly ledger: Ledger }

/** Adds the interruption that has just ended, if any. Returns the same value if nothing has changed. */
export function nextInterruptions(before: Judged, current: Judged): Situation['interruptions'] {
  const now = current.at.mono
  const { recent = [], maintainedAt = -Infinity } = before.interruptions ?? {}
  const isMaintained = maintainedServers(current).length > 0
  const { lastRecovery } = current.ledger
  const lastedMs = lastRecovery === before.ledger.lastRecovery ? 0 : (lastRecovery?.afterMs ?? 0)
  if (lastedMs < minInterruptionMs) return isMaintained ? { recent, maintainedAt: now } : before.interruptions

  // A server has no episodes while it restarts in its turn, so these brokers have failed unplanned.
  const from = now - lastedMs
  const failed = brokerEpisodes(current).filter(
    (episode) =>
      (episode.symptom !== 'slow' || episode.isConfirmed) &&
      episode.isPodRestart !== true &&
      episode.until >= from &&
      episode.from >= from - maxBackdatingMs,
  )
  const brokers = new Set(failed.map(({ broker }) => broker))
  const isPlanned = brokers.size === 0 && (isMaintained || now - maintainedAt < rejoinMs)
  const ended = { until: now, broker: brokers.size === 1 ? failed[0]?.broker : undefined }
  const others = recent.filter(({ broker, until }) => broker !== ended.broker && now - until < quietMinuteMs)
  return { recent: isPlanned ? recent : [...others, ended], maintainedAt: isMaintained ? now : maintainedAt }
}

/** The interruptions of the last minute, oldest first. One that lasts is left to the premises of may-stop. */
export function recentInterruptions(situation: Situation): readonly Interruption[] {
  const briefPauses = brokerEpisodes(situation).filter(
    ({ symptom, isConfirmed, from, until }) => symptom !== 'exited' && isConfirmed && until - from < briefPauseMs,
  )
  return [...(situation.interruptions?.recent ?? []), ...briefPauses]
    .filter(({ until }) => situation.at.mono - until < quietMinuteMs)
    .sort((a, b) => a.until - b.until)
}

/** Whether the exporter's own connection may have been at fault, so that the clients' writes may have gone on. */
export function mayBeOwnInterruption({ failovers, at }: Watched): boolean {
  const recent = failovers.records.filter(({ until = at.wall }) => at.wall - until < quietMinuteMs)
  return recent.length > 0 && recent.every(isUnconfirmedFailover)
}

function brokerEpisodes(situation: Situation): readonly (ServerEpisode & { readonly broker: number })[] {
  return [...situation.judgement.brokers.keys()].flatMap((broker) =>
    episodesOf(situation, { kind: 'broker', id: String(broker) }).episodes.map((episode) => ({ ...episode, broker })),
  )
}
