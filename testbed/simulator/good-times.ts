/** When each piece of good news was true in the story. */
import { bounds } from './bounds.ts'
import { canFailOver, isAlive, stepMs, type Broker, type Cluster, type Voter } from './kafka/cluster.ts'
import { answersExporter } from './wire/addresses.ts'
import { canaryTopic } from './story.ts'

/** Voters count from 1. */
export type GoodFact =
  | `broker ${number} ${'runs' | 'is in sync' | 'is shutting down' | 'gives metadata'}`
  | `voter ${number} runs`
  | 'the quorum has a leader'
  | 'the quorum has a margin'
  | 'failover works'
  | 'no throttle is set'
  | 'no write fails visibly'
  | 'every partition has a leader'

/**
 * Whether the voter runs, or may still seem to. Unless the exporter finds its port closed, a controller's failure shows
 * only once the quorum leader misses its fetches.
 */
function seemsToVote({ setup, brokers, now }: Cluster, { id, isUp, since }: Voter): boolean {
  const node = setup.combined === true ? brokers[id - 1] : undefined
  const isSilent = node !== undefined && (node.process !== 'down' || node.hiddenSince !== undefined)
  return isUp || ((isSilent || setup.withoutQuorumAddresses === true) && now - since <= bounds.voterMs)
}

function* goodFactsOf(cluster: Cluster, failsVisibly: boolean): Iterable<GoodFact> {
  const { brokers, voters, partitions, quorumLeader } = cluster
  // A pause shows in no fact until the probes' deadlines have passed.
  const seemsAlive = (broker: Broker): boolean =>
    isAlive(broker) || (broker.process === 'paused' && cluster.now - broker.since <= bounds.silenceMs)
  for (const { id, process } of brokers.filter(seemsAlive)) {
    yield `broker ${id} runs`
    if (process === 'stopping') yield `broker ${id} is shutting down`
    if (
      partitions.every(
        ({ replicas, isr, reassignment }) =>
          !replicas.includes(id) || isr.includes(id) || reassignment?.adding.includes(id) === true,
      )
    )
      yield `broker ${id} is in sync`
  }
  if (cluster.now >= cluster.metadataDelayedUntil)
    for (const { id } of brokers.filter((broker) => answersExporter(cluster, broker)))
      yield `broker ${id} gives metadata`
  for (const [index, { isUp }] of voters.entries()) if (isUp) yield `voter ${index + 1} runs`
  if (quorumLeader !== undefined) yield 'the quorum has a leader'
  if (voters.filter((voter) => seemsToVote(cluster, voter)).length === 3) yield 'the quorum has a margin'
  if (!failsVisibly) yield 'no write fails visibly'
  if (canFailOver(cluster)) yield 'failover works'
  if (!partitions.some(({ isThrottled }) => isThrottled)) yield 'no throttle is set'
  const ofClients = partitions.filter(({ topic }) => topic !== canaryTopic)
  // One failover can be seen just before the next exit is.
  const hasJustExited = ({ process, since }: Broker): boolean =>
    process === 'down' && cluster.now - since <= bounds.exitMs
  const leaders = brokers.filter((broker) => seemsAlive(broker) || hasJustExited(broker))
  if (ofClients.every(({ leader }) => leaders.some(({ id }) => id === leader))) yield 'every partition has a leader'
}

export class GoodTimes {
  readonly #periods = new Map<GoodFact, { readonly from: number; until: number }[]>()

  observe(cluster: Cluster, failsVisibly: boolean): void {
    const { now } = cluster
    for (const fact of goodFactsOf(cluster, failsVisibly)) {
      const periods = this.#periods.get(fact) ?? []
      const last = periods.at(-1)
      if (last?.until === now) last.until += stepMs
      else this.#periods.set(fact, [...periods, { from: now, until: now + stepMs }])
    }
  }

  /** Whether the fact was true all the time. The story's first second stands for the time before it. */
  lasted(fact: GoodFact, from: number, until: number): boolean {
    return this.#periods.get(fact)?.some((each) => each.from <= Math.max(from, stepMs) && each.until > until) ?? false
  }

  /** Whether the fact became true between these times, after it had been false. */
  began(fact: GoodFact, from: number, until: number): boolean {
    return (
      this.#periods.get(fact)?.some((each) => each.from > stepMs && each.from >= from && each.from <= until) ?? false
    )
  }

  /** In how many separate periods between these times the fact was true. */
  count(fact: GoodFact, from: number, until: number): number {
    return this.#periods.get(fact)?.filter((period) => period.from <= until && period.until >= from).length ?? 0
  }
}
