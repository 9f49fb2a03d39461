/**
 * Compares a topic's unwritable seconds with what the brokers and a producer saw. On a busy machine, the producer and
 * the exporter both notice a recovery late, and not by the same time. So the count must lie between two figures:
 * - the time for which the brokers' own metadata ruled out a write;
 * - the producer's stalls, each extended to the exporter's next poll.
 */
import type { Check, Cost, Moment, Watch } from './scenario.ts'
import { polledAt } from './settling.ts'
import { isDead, type Truth } from './truth.ts'
import { stallsOf } from './writers.ts'

/**
 * The tolerance of the comparison, because the exporter knows the start and the end of an outage only from its polls.
 */
const TOLERANCE_S = 3

export class CostWatch implements Watch {
  readonly #cost: Cost
  #last: Moment | undefined
  #ruledOutMs = 0
  #sampledAt: number | undefined
  readonly #polls: { readonly beganAt: number; readonly shownAt: number }[] = []

  constructor(cost: Cost) {
    this.#cost = cost
  }

  step(moment: Moment): void {
    const [since, until] = this.#cost.between
    const { at, acts, cause, metrics, truth } = moment
    const startedAt = acts.get(since)?.startedAt
    if (startedAt === undefined || acts.has(until)) return
    const before = this.#sampledAt ?? startedAt
    this.#sampledAt = Math.max(before, moment.sampledAt)
    if (this.#isRuledOut(truth)) this.#ruledOutMs += this.#sampledAt - before
    if (cause !== 'scrape' || metrics === undefined) return
    this.#last = moment
    this.#polls.push({ beganAt: polledAt(moment), shownAt: at })
  }

  #isRuledOut(truth: Truth): boolean {
    const key = `${this.#cost.topic}/0`
    const leader = truth.named.get(key)?.leader ?? -1
    const isr = truth.brokers.get(leader)?.partitions.get(key)?.isr
    // A running leader may only be slow to respond to the drill.
    if (isr === undefined) return truth.states.get(`kafka${leader}`) !== 'up'
    return isr.length < this.#cost.minIsr || isr.some((id) => isDead(truth, `kafka${id}`))
  }

  checks(): readonly Check[] {
    const { topic, between } = this.#cost
    const name = `${between[0]}: the unwritable seconds of ${topic} agree with the brokers and the producer`
    const act = this.#last?.acts.get(between[0])
    if (this.#last === undefined || act === undefined) return [{ kind: 'rule', name, ok: false, isSetup: true }]
    const { at, metrics, writes } = this.#last
    const [before = NaN, after = NaN] = [act.metrics, metrics].map((scrape) =>
      scrape?.value('kafka_ha_topic_unwritable_seconds_total', { topic }),
    )
    const stalls = stallsOf(writes.get(`${topic}/0`) ?? [], act.startedAt, at)
    const knownAt = (time: number): number => this.#polls.find(({ beganAt }) => beganAt >= time)?.shownAt ?? at
    const counted = after - before
    const [min, max] = [this.#ruledOutMs, stalls.reduce((sum, { from, to }) => sum + knownAt(to) - from, 0)]
    const ok = counted >= min / 1000 - TOLERANCE_S && counted <= max / 1000 + TOLERANCE_S
    const detail = `${counted.toFixed(1)} s counted, ${(min / 1000).toFixed(1)} to ${(max / 1000).toFixed(1)} s seen`
    return [{ kind: 'rule', name, ok, detail }]
  }
}
