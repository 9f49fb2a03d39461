/**
 * The conditions that a scenario's steps wait for. They use the drill's own observations of the cluster, so that a bug
 * in the exporter cannot change the course of a scenario.
 */
import type { Metadata, Partition } from './kafka.ts'
import type { Condition } from './scenario.ts'
import { agreed, answers, controllerOf, hasMajority, leadingNode, type Truth } from './truth.ts'
import { longest, stalledNow, STALLED_MS } from './writers.ts'

const partitionsOf = ({ partitions }: Metadata): readonly Partition[] => [...partitions.values()]

/** Holds if all running brokers respond with the same metadata, and that metadata meets the condition. */
function allBrokersReport(name: string, holds: (metadata: Metadata, truth: Truth) => boolean): Condition {
  return {
    name,
    holds: ({ truth }) => {
      const metadata = agreed(truth)
      return metadata !== undefined && holds(metadata, truth)
    },
  }
}

export const healthy = allBrokersReport('every broker registered, every ISR full', (metadata, truth) => {
  const isFull = partitionsOf(metadata).every(
    ({ leader, isr, replicas }) => leader !== -1 && isr.length === replicas.length,
  )
  return isFull && truth.brokerIds.every((id) => metadata.brokers.includes(id) && answers(truth, id))
})

export function answering(broker: number): Condition {
  return { name: `broker ${broker} responds`, holds: ({ truth }) => answers(truth, broker) }
}

export function silent(broker: number): Condition {
  return { name: `broker ${broker} does not respond`, holds: ({ truth }) => !truth.brokers.has(broker) }
}

export function leadsNothing(name: string): Condition {
  return {
    name: `broker ${name} leads no partition`,
    holds: ({ truth, names }) => {
      const broker = Number(names.get(name.replace('$', '')) ?? name)
      return truth.named.size > 0 && [...truth.named.values()].every(({ leader }) => leader !== broker)
    },
  }
}

export function unregistered(...brokers: readonly number[]): Condition {
  return {
    name: `broker ${brokers.join(', ')} unregistered`,
    holds: ({ truth }) => {
      const responses = [...truth.brokers.values()]
      return (
        responses.length > 0 && responses.every((metadata) => brokers.every((id) => !metadata.brokers.includes(id)))
      )
    },
  }
}

/** Kafka reports this leader for the partition; -1 means no leader. */
export function hasLeader(partition: string, leader: number): Condition {
  return {
    name: `Kafka reports ${leader === -1 ? 'no leader' : `leader ${leader}`} for ${partition}`,
    holds: ({ truth }) => truth.named.get(partition)?.leader === leader,
  }
}

/**
 * Extends a condition: also waits until at most `leaderless` partitions are offline. Brokers drop a dead leader up to a
 * second before they learn the new leader, and the exporter must not be blamed for that delay.
 */
export function elected({ name, holds }: Condition, leaderless: number): Condition {
  return {
    name,
    holds: (moment) =>
      holds(moment) && [...moment.truth.named.values()].filter(({ leader }) => leader === -1).length <= leaderless,
  }
}

export function topicSeen(topic: string, partitions: number): Condition {
  return allBrokersReport(`every broker has ${topic} with ${partitions} partitions`, (metadata) => {
    const found = partitionsOf(metadata).filter((partition) => partition.topic === topic)
    return found.length === partitions && found.every(({ leader }) => leader !== -1)
  })
}

export function topicGone(topic: string): Condition {
  return allBrokersReport(`no broker has ${topic}`, (metadata) =>
    partitionsOf(metadata).every((partition) => partition.topic !== topic),
  )
}

/** The majority has elected a new controller after `$controller` was split off. */
export const majorityController: Condition = {
  name: 'the majority has elected a new controller',
  holds: ({ truth, names }) => {
    const alone = Number(names.get('controller'))
    const others = [...truth.brokers].filter(([id]) => id !== alone)
    return others.length > 0 && others.every(([, { controller }]) => controller !== -1 && controller !== alone)
  },
}

/** The given number of seconds has passed since the act began. */
export function elapsed(act: string, seconds: number): Condition {
  return {
    name: `${seconds} s since ${act}`,
    holds: ({ at, acts }) => {
      const startedAt = acts.get(act)?.startedAt
      return startedAt !== undefined && at - startedAt >= seconds * 1000
    },
  }
}

/** In every partition with a leader, all replicas on responding brokers are in the ISR. */
export const caughtUp = allBrokersReport('every responding replica is in sync', (metadata, truth) =>
  partitionsOf(metadata).every(
    ({ leader, isr, replicas }) => leader === -1 || replicas.every((id) => isr.includes(id) || !answers(truth, id)),
  ),
)

/** A reassignment has finished: the topic's partitions have these replicas, all in sync. */
export function movedTo(topic: string, replicas: readonly (readonly number[])[]): Condition {
  return allBrokersReport(
    `the replicas of ${topic} are ${replicas.map((ids) => ids.join()).join(' and ')}`,
    ({ partitions }) =>
      replicas.every((ids, partition) => {
        const found = partitions.get(`${topic}/${partition}`)
        return found?.replicas.join() === ids.join() && found.isr.length === ids.length
      }),
  )
}

/** A reassignment has begun: a broker reports more than `from` replicas for a partition of the topic. */
export function replicasGrow(topic: string, from: number): Condition {
  return {
    name: `${topic} has additional replicas`,
    holds: ({ truth }) =>
      [...truth.brokers.values()]
        .flatMap(partitionsOf)
        .some((partition) => partition.topic === topic && partition.replicas.length > from),
  }
}

/**
 * A majority of the voters is down, and the remaining voters have noticed: ZooKeeper servers stop serving, KRaft
 * leaders resign.
 */
export const quorumLost: Condition = {
  name: 'the remaining voters have stopped serving',
  holds: ({ truth }) => {
    const parts = [...truth.members.values()]
    const serves = truth.coordinators.kind === 'zookeeper' ? parts.some((part) => part !== 'not serving') : false
    return !hasMajority(truth, 'stopped', 'paused', 'cut') && !serves && !parts.includes('leads')
  },
}

/** This many voters serve, and exactly one of them is the leader. */
export function serving(voters: number): Condition {
  return {
    name: `${voters} voters report that they serve`,
    holds: ({ truth }) => {
      const parts = [...truth.members.values()].filter((part) => part !== 'not serving')
      return leadingNode(truth) !== undefined && parts.length === voters
    },
  }
}

/** Each of these partitions has a write that has been pending for more than a second. */
export function stalled(...partitions: readonly string[]): Condition {
  return {
    name: `acks=all writes to ${partitions.join(', ')} stall`,
    holds: (moment) => partitions.every((partition) => stalledNow(moment).includes(partition)),
  }
}

/** Each of these partitions has completed a write that took more than a second. */
export function flowsAgain(...partitions: readonly string[]): Condition {
  return {
    name: `acks=all writes to ${partitions.join(', ')} succeed again`,
    holds: ({ writes }) =>
      partitions.every((partition) =>
        (writes.get(partition) ?? []).some(({ from, to }) => to !== undefined && to - from > STALLED_MS),
      ),
  }
}

/** Each partition has acknowledged `count` writes that began at least `afterS` seconds after the act. */
export function written(act: string, count: number, afterS = 0): Condition {
  return {
    name: `${count} acks=all writes to each partition since ${act}`,
    holds: ({ writes, acts }) => {
      const since = (acts.get(act)?.startedAt ?? Infinity) + afterS * 1000
      return [...writes.values()].every(
        (all) => all.filter(({ from, offset }) => from >= since && offset !== undefined).length >= count,
      )
    },
  }
}

export const noWriteFailed: Condition = {
  name: 'no acks=all write has failed',
  holds: ({ writes }) => [...writes.values()].flat().every(({ error }) => error === undefined),
  detail: ({ writes, at }) => longest(writes, at),
}

/** The brokers agree on a controller, or the voters on a leader. */
export function hasSingle(what: 'controller' | 'leader'): Condition {
  return { name: `there is a single ${what}`, holds: ({ truth }) => nodeOf(what, truth) !== -1 }
}

export function nodeOf(what: 'controller' | 'leader', truth: Truth): number {
  const isEnsemble = truth.coordinators.kind === 'zookeeper'
  return what === 'controller' && isEnsemble ? controllerOf(truth) : (leadingNode(truth) ?? -1)
}
