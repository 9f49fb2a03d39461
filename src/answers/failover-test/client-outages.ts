/**
 * Measures for how long the users' topics took no writes during a failover test. The times come from the ledger, which
 * records each topic's periods without writes. The canary cannot measure this, because its topic may have more or fewer
 * replicas to spare than the users' topics.
 */
import { ClockFollower, time } from '../../model/time/time-shift.ts'
import type { State } from '../../engine/store.ts'
import type { AffectedByName } from '../../engine/tracking/ledger/account.ts'

type Moment = Pick<State, 'at' | 'ledger' | 'clockSteps'>

export class ClientOutages {
  /** Topic -> the start of its current period, in Unix ms. */
  readonly open = new Map<string, number>()
  /** Topic -> its longest period that has ended. */
  readonly #closedMs = new Map<string, number>()
  readonly #atStart: AffectedByName
  readonly #canaryTopic: string | undefined
  readonly #clock: ClockFollower
  #last: Moment

  constructor(start: Moment, canaryTopic: string | undefined) {
    this.#last = start
    this.#clock = new ClockFollower(start)
    this.#atStart = start.ledger.unwritable.open
    this.#canaryTopic = canaryTopic
  }

  /** Topic -> its longest period so far. */
  get lengthsMs(): ReadonlyMap<string, number> {
    const lengths = new Map(this.#closedMs)
    for (const [topic, since] of this.open)
      lengths.set(topic, Math.max(lengths.get(topic) ?? 0, this.#last.at.wall - since))
    return lengths
  }

  observe(now: Moment): void {
    for (const step of this.#clock.newSteps(now))
      for (const [topic, since] of this.open) this.open.set(topic, time(since, step))
    const { open, closed } = now.ledger.unwritable
    const hasChanged = open !== this.#last.ledger.unwritable.open
    this.#last = now
    if (!hasChanged) return
    // Count a topic only if more of its partitions are unwritable than before the test.
    const isWorse = (topic: string): boolean =>
      (open.get(topic)?.partitions ?? 0) > (this.#atStart.get(topic)?.partitions ?? 0)
    for (const [topic, since] of this.open) {
      if (isWorse(topic)) continue
      this.#closedMs.set(topic, Math.max(this.#closedMs.get(topic) ?? 0, (closed.get(topic) ?? now.at.wall) - since))
      this.open.delete(topic)
    }
    for (const [topic, { since }] of open)
      if (topic !== this.#canaryTopic && isWorse(topic) && !this.open.has(topic))
        this.open.set(topic, this.#atStart.has(topic) ? now.at.wall : since)
  }
}
