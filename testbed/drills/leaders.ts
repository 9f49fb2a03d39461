/**
 * Checks for every partition that /metrics comes to show Kafka's leader, and then no other leader until Kafka elects
 * one, even if a broker that is cut off or has just restarted reports stale metadata.
 */
import { seriesKey } from './exposition.ts'
import type { Check, Moment, Watch } from './scenario.ts'
import { polledAt, SHOWN_DEADLINE_S } from './settling.ts'
import { areAllDead, type Named, type Truth } from './truth.ts'

/**
 * How long the judgement of a mismatch waits for newer metadata from the brokers, because the exporter may see a change
 * before the drill does.
 */
const AHEAD_MS = 1500

/** A leader on which Kafka and the exporter have agreed. */
interface Agreed extends Pick<Named, 'leader' | 'since'> {
  /** The last broker that led before it. */
  readonly previous: number | undefined
}

/** A scrape that showed another leader, and not because the exporter was behind. */
interface Mismatch {
  readonly key: string
  readonly at: number
  readonly shown: number
  readonly agreed: Agreed
}

/**
 * Whether the shown leader may be the next one. The exporter may learn of an election long before the drill: from a
 * broker that exits right after its controlled shutdown, while the others still wait for their disks. Such a head start
 * cannot explain -1, or the previous leader.
 */
const mayBeNext = ({ shown, agreed }: Mismatch): boolean => shown >= 0 && shown !== agreed.previous

/** An exporter that is behind may show the last agreed leader, none, or a broker that led briefly before it went down too. */
function mayHaveLed(shown: number, agreed: Agreed, { states }: Truth): boolean {
  return shown === agreed.leader || shown === -1 || (states.get(`kafka${shown}`) ?? 'up') !== 'up'
}

const describe = ({ at, key, shown, agreed }: Mismatch): string =>
  `at +${(at / 1000).toFixed(1)} s ${key} showed ${shown === agreed.previous ? 'the previous ' : ''}leader ${shown}, Kafka names ${agreed.leader}`

export class LeaderWatch implements Watch {
  /** By `topic/partition`. */
  readonly #agreed = new Map<string, Agreed>()
  #hasBegun = false
  #behind: string[] = []
  #suspects: Mismatch[] = []
  readonly #wrong: Mismatch[] = []

  step(moment: Moment): void {
    const { at, cause, truth, metrics } = moment
    if (cause !== 'scrape' || metrics === undefined) return
    this.#suspects = this.#suspects.filter((mismatch) => {
      const outcome = outcomeOf(mismatch, moment)
      if (outcome === 'wrong') this.#wrong.push(mismatch)
      return outcome === 'open'
    })
    this.#behind = []
    // A new exporter has no earlier leader to show.
    if (!this.#hasBegun)
      for (const [key, { leader, since }] of truth.named) this.#agreed.set(key, { leader, since, previous: undefined })
    this.#hasBegun = true
    // After a total outage the exporter sees fenced leaders and elections before the drill samples the brokers again.
    if (truth.brokers.size === 0 && !areAllDead(truth)) {
      this.#agreed.clear()
      return
    }
    for (const [key, { leader, since }] of truth.named) {
      const [, topic = '', partition = ''] = /^(.*)\/(\d+)$/.exec(key) ?? []
      const series = seriesKey('kafka_topic_partition_leader', { topic, partition })
      const shown = metrics.exposition.series.get(series)?.value
      const agreed = this.#agreed.get(key)
      if (agreed?.since === since) {
        if (shown !== undefined && shown !== leader) this.#suspects.push({ key, at, shown, agreed })
      } else if (shown !== leader) {
        if (!areAllDead(truth)) this.#behind.push(`${key} leader ${leader}`)
        if (agreed !== undefined && shown !== undefined && !mayHaveLed(shown, agreed, truth))
          this.#suspects.push({ key, at, shown, agreed: { leader, since, previous: undefined } })
      } else if (agreed !== undefined && agreed.leader !== leader) {
        this.#agreed.set(key, { leader, since, previous: agreed.leader >= 0 ? agreed.leader : agreed.previous })
      } else if (polledAt(moment) >= since) {
        // The leader was gone for a moment, as when a broker is fenced briefly. Until this poll, the exporter might
        // still have shown that gap.
        this.#agreed.set(key, { leader, since, previous: agreed?.previous })
      }
    }
  }

  awaited(): readonly string[] {
    return this.#wrong.length > 0 ? [] : [...this.#behind, ...this.#suspects.map(describe)]
  }

  checks(): readonly Check[] {
    const [first] = this.#wrong
    return [
      {
        kind: 'rule',
        name: 'no other leader is shown than the one Kafka names',
        ok: first === undefined,
        ...(first !== undefined && { detail: `${this.#wrong.length} times, first ${describe(first)}` }),
      },
    ]
  }
}

function outcomeOf(mismatch: Mismatch, { at, sampledAt, truth }: Moment): 'ahead' | 'open' | 'wrong' {
  const named = truth.named.get(mismatch.key)
  const hasChanged = named?.since !== mismatch.agreed.since
  const isRecent = sampledAt < mismatch.at + AHEAD_MS
  if (!mayBeNext(mismatch)) return hasChanged ? 'ahead' : isRecent ? 'open' : 'wrong'
  if (named === undefined || named.leader === mismatch.shown || (hasChanged && isRecent)) return 'ahead'
  // A broker reports -1 while the old leader has left its broker list and the election's result has not arrived.
  const isUndecided = !hasChanged || named.leader === -1
  return isUndecided && at - mismatch.at < SHOWN_DEADLINE_S * 1000 ? 'open' : 'wrong'
}
