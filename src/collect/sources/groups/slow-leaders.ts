/**
 * Decides which leaders a poll waits for. While another broker is prompt, a slow leader is read in the background. That
 * read begins right after a poll has read the commits, and gives the next poll the upper bound of the lag
 * (lag-ranges.ts). It causes no poll of its own, which would double the load on the prompt coordinators.
 */
import { slowBrokerTimes } from '../../../model/facts/broker-response-times.ts'
import type { View } from '../../../model/view.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import type { TimedBrokerSetup } from '../broker-source.ts'
import { maxAwaitedMs } from './coordinator.ts'
import { minIntervalShare } from './coordinator-polls.ts'

/**
 * The interval between patient polls. A patient poll also waits for the leaders that are only a little slow. Only such a
 * poll can fetch the age of an old record from them. Even a patient poll leaves out the slower leaders, because waiting
 * for them could take minutes.
 */
const patientPollEveryMs = 300_000

/** The background reads of one leader. Times are in `mono` ms. */
interface Leader<Read> {
  startedAt: number
  isBeingRead: boolean
  /** Undefined once a poll has taken the result. */
  result?: Read | undefined
  /** Whether to read again at once, because a slow coordinator's commits have arrived since `startedAt`. */
  isUrgent: boolean
}

export class SlowLeaders<Read> {
  readonly #setup: TimedBrokerSetup
  readonly #leaders = new Map<number, Leader<Read>>()
  /** When the current series of polls that leave out a slow leader began, in `mono` ms. A patient poll ends the series. */
  #leftOutSince: number | undefined

  constructor(setup: TimedBrokerSetup) {
    this.#setup = setup
  }

  /**
   * The leaders that this poll does not wait for: broker id -> its response time in ms. Empty if all brokers are slow.
   * A leader is "a little slow" if it needs no more than `maxAwaitedMs`, as a distant broker always may. Call this once
   * in each poll.
   */
  select(view: View, brokers: readonly AnsweringBroker[]): ReadonlyMap<number, number> {
    const now = this.#setup.clock().mono
    const isPatient = now - (this.#leftOutSince ?? now) >= patientPollEveryMs
    const slow = new Map<number, number>()
    for (const [id, { probeMs = 0, offsetsMs = 0 }] of slowBrokerTimes(view)) {
      const responseMs = Math.max(probeMs, offsetsMs)
      if (responseMs > (isPatient ? maxAwaitedMs : 0)) slow.set(id, responseMs)
    }
    if (brokers.every(({ id }) => slow.has(id))) slow.clear()
    this.#leftOutSince = isPatient || slow.size === 0 ? undefined : (this.#leftOutSince ?? now)
    for (const id of this.#leaders.keys()) if (!slow.has(id)) this.#leaders.delete(id)
    return slow
  }

  /** The results that have arrived since the last call. */
  takeResults(): readonly Read[] {
    return [...this.#leaders.values()].flatMap((leader) => {
      const { result } = leader
      leader.result = undefined
      return result === undefined ? [] : [result]
    })
  }

  /** Starts a background read of the leader, if one is due. Call this right after the commits have been read. */
  readIfDue(broker: AnsweringBroker, hasSlowCommits: boolean, read: () => Promise<Read>): void {
    const { clock, pace } = this.#setup
    const now = clock().mono
    const leader = this.#leaders.getOrInsert(broker.id, { startedAt: -Infinity, isBeingRead: false, isUrgent: false })
    leader.isUrgent ||= hasSlowCommits
    const isDue = leader.isUrgent || now - leader.startedAt >= minIntervalShare * pace.calmMs
    if (leader.isBeingRead || leader.result !== undefined || !isDue) return
    Object.assign(leader, { startedAt: now, isBeingRead: true, isUrgent: false })
    void Promise.allSettled([read()]).then(([outcome]) => {
      leader.isBeingRead = false
      if (outcome.status === 'fulfilled') leader.result = outcome.value
    })
  }
}
