/**
 * Limits the ListOffsets requests that search a log by time. Each partition in such a request costs its leader a disk
 * read. If the topic is tiered, the search also holds a request thread. From Kafka 4 on, it holds a place in the pool
 * that serves the consumers' remote reads instead, which has 110 places by default.
 */
import type { Result } from '../../model/helpers/result.ts'
import type { View } from '../../model/view.ts'
import { errorCodes } from '../kafka/api.ts'
import type { ListedOffsets } from '../kafka/list-offsets.ts'

export interface Search {
  readonly mayBeRemote: boolean
}

type Storage = 'local' | 'remote'

export const storageOf = ({ mayBeRemote }: Search): Storage => (mayBeRemote ? 'remote' : 'local')

/** The most searches in one request. A source sends a leader one request at a time. */
const maxSearches = { local: 250, remote: 5 }
const remotePauseMs = 600_000
/**
 * The error codes that cause no pause. A broker returns these errors before it reads anything, for example after each
 * leader change of a rolling restart.
 */
const harmlessCodes: readonly number[] = [0, errorCodes.notLeaderOrFollower, errorCodes.unknownTopicOrPartition]

export function mayBeTiered(topic: string, { configs, service }: Pick<View, 'configs' | 'service'>): boolean {
  return (
    service.tieredTopics.has(topic) ||
    configs?.value.topics.has(topic) !== true ||
    configs.value.deniedTopics.has(topic)
  )
}

/** All times are in `mono` ms. */
export class SearchBudgets {
  /** Broker id -> the time until which the broker gets no search that may read remote storage. */
  readonly #pausedUntil = new Map<number, number>()

  /** How many searches the next request may have. The caller may decrement the returned numbers. */
  placesAt(leader: number, now: number): Record<Storage, number> {
    const isPaused = now < (this.#pausedUntil.get(leader) ?? now)
    return { local: maxSearches.local, remote: isPaused ? 0 : maxSearches.remote }
  }

  /**
   * Pauses the remote searches on a leader after one has failed, because a remote read that hangs keeps its place in
   * the broker after the exporter's request has timed out.
   */
  noteFailed(leader: number, searches: readonly Search[], answer: Result<ListedOffsets>, now: number): void {
    if (answer.ok ? answer.value.errors.every((code) => harmlessCodes.includes(code)) : answer.failure.isUnsent) return
    if (searches.some(({ mayBeRemote }) => mayBeRemote)) this.#pausedUntil.set(leader, now + remotePauseMs)
  }
}
