/**
 * Decides the replication factor and the min ISR that each topic should have, and what has to change for that. Min ISR
 * is raised only for a topic whose replicas are in place after the plan, and stays below its replication factor.
 */
import { minReplicationFactor, safeMinIsr, safeReplicationFactor } from '../../model/facts/configs.ts'
import type { Partitions } from '../../model/facts/topology.ts'
import type { Racks } from '../../engine/subjects/brokers/racks.ts'
import type { MinIsrValues } from '../../engine/subjects/partitions/min-isr.ts'
import type { LeavingBrokers } from '../../engine/questions/risks/fix-facts.ts'
import { placeReplicas, type Move, type TopicGoal } from './replica-placement.ts'

/**
 * The most partitions in one plan. Larger reassignments go in rounds: the throttle lists each replica in a topic
 * config, whose value KRaft limits to 32 kB, and old tools write the whole plan into one znode of at most 1 MB.
 */
export const maxMovesInPlan = 1_000

/**
 * The most topics in one command, which keeps it readable. kafka-configs.sh changes one topic at a time, so this many
 * take a few minutes.
 */
export const maxTopicsInCommand = 100

export interface TopicFixInputs {
  readonly partitions: Partitions
  readonly racks: Racks
  readonly minIsr: Pick<MinIsrValues, 'byTopic' | 'differing'>
  /** The canary's topic is left alone: its replicas are pinned, so that every broker leads one partition. */
  readonly canaryTopic: string | undefined
  /**
   * The topics to leave alone: their replicas are not copies of the data, or follow placement constraints that a plan
   * would destroy.
   */
  readonly exempt?: ReadonlySet<string>
  readonly mayReassign: boolean
  readonly leaving?: LeavingBrokers
}

export interface MinIsrChange {
  readonly topic: string
  readonly minIsr: number
}

export interface TopicFixes {
  /**
   * The min ISR changes that must precede the moves. From Kafka 3.7 on, min ISR is capped at the number of replicas.
   * New replicas lift that cap before they are in sync, so acks=all writes would fail during the copy. These changes
   * set the value that is in effect anyway.
   */
  readonly beforeMoves: readonly MinIsrChange[]
  readonly moves: readonly Move[]
  /** The number of partitions that need a move, but are not in `moves`. */
  readonly postponed: number
  /** Topics with one replica that are left alone, because their min ISR is not known. */
  readonly unknown: readonly string[]
  readonly afterMoves: readonly MinIsrChange[]
  /** Topic -> its lowest replication factor after the moves, for the topics whose min ISR is known. */
  readonly replicationFactors: ReadonlyMap<string, number>
}

interface Goal extends TopicGoal {
  /** The lowest replication factor among the topic's partitions. */
  readonly replicasNow: number
  /** The lowest and highest min ISR differ if the topic inherits it from brokers with different defaults. */
  readonly lowestMinIsr: number
  readonly highestMinIsr: number
}

export function topicFixes(inputs: TopicFixInputs): TopicFixes {
  const { partitions, racks, mayReassign } = inputs
  const { goals, unknown } = goalsOf(inputs)
  const capped = goals.filter(({ highestMinIsr, replicasNow }) => highestMinIsr > replicasNow)
  // A topic whose min ISR is capped may move only if it fits into the command that first lowers its min ISR.
  const waiting = new Set(cappedBeyondCommand(capped, inputs))
  const now = goals.filter((goal) => !waiting.has(goal))
  const placement = placeReplicas(partitions, racks, now, mayReassign ? maxMovesInPlan : 0, inputs.leaving)
  const postponed = new Map([...placement.postponed, ...placeReplicas(partitions, racks, [...waiting], 0).postponed])
  const moved = new Set(placement.moves.map(({ topic }) => topic))
  const prepared = new Set(capped.filter(({ topic }) => moved.has(topic.name)))
  const replicasAfter = (goal: Goal): number =>
    postponed.has(goal.topic.name) ? goal.replicasNow : goal.replicationFactor
  const finalChange = (goal: Goal): readonly MinIsrChange[] => {
    const { topic, minIsr, replicasNow, lowestMinIsr, highestMinIsr } = goal
    const replicas = replicasAfter(goal)
    if (replicas < safeReplicationFactor) return []
    const [lowest, highest] = prepared.has(goal) ? [replicasNow, replicasNow] : [lowestMinIsr, highestMinIsr]
    const isTooLow = lowest < safeMinIsr && !postponed.has(topic.name)
    return isTooLow || highest >= replicas ? [{ topic: topic.name, minIsr }] : []
  }
  return {
    beforeMoves: [...prepared].map(({ topic, replicasNow }) => ({ topic: topic.name, minIsr: replicasNow })),
    moves: placement.moves,
    postponed: [...postponed.values()].reduce((sum, number) => sum + number, 0),
    unknown,
    // The prepared topics come first, so that a command that is cut off still restores their min ISR.
    afterMoves: [...prepared, ...goals.filter((goal) => !prepared.has(goal))].flatMap(finalChange),
    replicationFactors: new Map(goals.map((goal) => [goal.topic.name, replicasAfter(goal)])),
  }
}

function cappedBeyondCommand(capped: readonly Goal[], { partitions, racks }: TopicFixInputs): readonly Goal[] {
  if (capped.length <= maxTopicsInCommand) return []
  const { postponed: needMoves } = placeReplicas(partitions, racks, capped, 0)
  return capped.filter(({ topic }) => needMoves.has(topic.name)).slice(maxTopicsInCommand)
}

/**
 * The goal for each topic, the most urgent first: internal topics, on which all clients depend, then the topics with
 * the fewest replicas.
 */
function goalsOf({ partitions, racks, minIsr: { byTopic, differing }, canaryTopic, exempt }: TopicFixInputs): {
  readonly goals: readonly Goal[]
  readonly unknown: readonly string[]
} {
  const lowestDefault = Math.min(...(differing?.byBroker.values() ?? []))
  const goals: Goal[] = []
  const unknown: string[] = []
  partitions.layout.topics.forEach((topic, index) => {
    if (topic.name === canaryTopic || topic.count === 0 || exempt?.has(topic.name) === true) return
    const replicasNow = minReplicationFactor(partitions, topic)
    const highestMinIsr = byTopic[index] ?? 0
    if (highestMinIsr < 1) {
      if (replicasNow === 1) unknown.push(topic.name)
      return
    }
    // Two replicas are too few as well: min ISR 1 risks acknowledged records, and min ISR 2 stops writes in a restart.
    const replicationFactor = Math.max(replicasNow, Math.min(safeReplicationFactor, racks.size))
    goals.push({
      topic,
      replicationFactor,
      minIsr: Math.max(1, Math.min(Math.max(safeMinIsr, highestMinIsr), replicationFactor - 1)),
      replicasNow,
      lowestMinIsr: differing?.inherits[index] === 1 ? lowestDefault : highestMinIsr,
      highestMinIsr,
    })
  })
  goals.sort((a, b) => Number(b.topic.internal) - Number(a.topic.internal) || a.replicasNow - b.replicasNow)
  return { goals, unknown }
}
