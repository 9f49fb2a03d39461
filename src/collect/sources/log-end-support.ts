/**
 * Finds out whether the cluster reports log end offsets. A Kafka-compatible service may reject the replica id that asks
 * for them, or close the connection, which also fails the requests for the other offsets.
 */
import type { ListedOffsets } from '../kafka/list-offsets.ts'
import type { Result } from '../../model/helpers/result.ts'

/**
 * The cluster counts as not reporting log end offsets after this many refused polls. A restart or a leader change can
 * make one or two polls look like a refusal.
 */
const minRefusedPolls = 3
/** How rarely log end offsets are requested from a cluster that refuses them. Each try may make the whole poll fail. */
const retryMs = 300_000

export class LogEndSupport {
  #isProven = false
  #isPollRefused = false
  #refusedPolls = 0
  #retryAt = -Infinity

  /** Whether a poll that begins at `now` (`mono` ms) should request log end offsets. */
  shouldAsk(now: number): boolean {
    return now >= this.#retryAt
  }

  /** Records one leader's responses. A timeout is no refusal, and neither is an error that both responses have. */
  record(logEnds: Result<ListedOffsets>, highWatermarks: Result<ListedOffsets>): void {
    if (this.#isProven) return
    if (hasOffset(logEnds)) this.#isProven = true
    else if (hasOffset(highWatermarks) || (!logEnds.ok && logEnds.failure.reason === 'closed'))
      this.#isPollRefused = true
  }

  /**
   * Ends a poll that requested log end offsets, and returns whether the cluster now counts as one that does not report
   * them.
   */
  endPoll(now: number): boolean {
    const isRefused = this.#isPollRefused && !this.#isProven
    this.#isPollRefused = false
    if (!isRefused || ++this.#refusedPolls < minRefusedPolls) return false
    this.#retryAt = now + retryMs
    return true
  }
}

function hasOffset(listed: Result<ListedOffsets>): boolean {
  return listed.ok && listed.value.offsets.some((offset) => !Number.isNaN(offset))
}
