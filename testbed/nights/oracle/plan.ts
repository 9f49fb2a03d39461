/** What a night consists of: a cluster and a script, as plain data. `draw.ts` makes both from a seed. */

/** `kafka1`, `zk2`, `controller3`. A combined KRaft node uses its broker name, such as `kafka1`. */
export type Process = `${'kafka' | 'zk' | 'controller'}${number}`

export type Coordination = 'zookeeper' | 'combined' | 'separate'

export interface TopicPlan {
  readonly name: string
  /** The replicas of each partition, the preferred leader first. */
  readonly assignment: readonly (readonly number[])[]
  /** Absent: the brokers' value applies. */
  readonly minIsr?: number | undefined
  readonly allowsUncleanElection: boolean
  readonly furtherConfig?: Readonly<Record<string, string>>
}

export interface BrokerPlan {
  readonly id: number
  readonly rack?: string | undefined
  /** `min.insync.replicas` in its server.properties. */
  readonly minIsr: number
}

export const WORKLOADS = ['saturation', 'bursts', 'transactions', 'reassignment', 'restarts', 'slow-link'] as const
export type Workload = (typeof WORKLOADS)[number]

/** Workloads that run at the same time on a healthy cluster. */
export interface Load {
  readonly workloads: readonly Workload[]
  readonly minutes: number
}

export interface Setup {
  readonly kafka: string
  readonly coordination: Coordination
  readonly sessionMs: number
  readonly brokers: readonly BrokerPlan[]
  readonly topics: readonly TopicPlan[]
  /** Whether the exporter is given `--zookeeper.server` or `--kafka.controller`. */
  readonly watchesQuorum: boolean
  /** The broker that the exporter reaches through a proxy. Clients and other brokers reach it directly. */
  readonly proxied?: number | undefined
  /** The value of `--alert.wait` for the alerts that a night can trigger. Ignored with `load`. */
  readonly alertWaitSeconds: number
  /** Whether the exporter writes to `CANARY_TOPIC`. */
  readonly hasCanary?: boolean | undefined
  /** Set in a night with impairments. Its cluster runs in network namespaces, on disks that can be frozen. */
  readonly impairable?: { readonly requestThreads: number } | undefined
  /** Set in a night with operations. It begins with only these brokers, and without topics and clients. */
  readonly firstBrokers?: readonly number[] | undefined
  /**
   * Set in a night with workloads, which has no episodes and no consumer group. Kafka, the producers and the exporter
   * keep their default timeouts and waits.
   */
  readonly load?: Load | undefined
}

export const hasOperations = ({ firstBrokers }: Setup): boolean => firstBrokers !== undefined

export const hasWorkload = ({ load }: Setup, workload: Workload): boolean => load?.workloads.includes(workload) === true

/** In a night with operations this broker is added later, so the exporter is not given its address. */
export const ADDED_BROKER = 4

export const CANARY_TOPIC = 'night-canary'

/**
 * A fault that leaves a broker alive and answering. `cannot fetch`, `not fetched from` and `isolated` block its links
 * to all other brokers: the outgoing ones, the incoming ones, or both. With `link`, `broker` cannot fetch from `peer`.
 */
export type Impairment =
  | {
      readonly type: 'frozen disk' | 'slow' | 'cannot fetch' | 'not fetched from' | 'isolated'
      readonly broker: number
    }
  | { readonly type: 'link'; readonly broker: number; readonly peer: number; readonly isMutual: boolean }

export const brokersAffectedBy = (impairment: Impairment): number[] =>
  impairment.type === 'link' ? [impairment.broker, impairment.peer] : [impairment.broker]

export function describeImpairment(impairment: Impairment): string {
  if (impairment.type !== 'link') return `broker ${impairment.broker}, ${impairment.type}`
  return `the link from broker ${impairment.broker} to ${impairment.peer}${impairment.isMutual ? ' and back' : ''}`
}

/** The pairs of follower and leader between which the impairment blocks the network. */
export function blockedLinks({ brokers }: Setup, impairment: Impairment): (readonly [number, number])[] {
  const { broker } = impairment
  const peers =
    impairment.type === 'link' ? [impairment.peer] : brokers.map(({ id }) => id).filter((id) => id !== broker)
  const outgoing = peers.map((peer) => [broker, peer] as const)
  const incoming = peers.map((peer) => [peer, broker] as const)
  switch (impairment.type) {
    case 'frozen disk':
    case 'slow':
      return []
    case 'cannot fetch':
      return outgoing
    case 'not fetched from':
      return incoming
    case 'isolated':
      return [...outgoing, ...incoming]
    case 'link':
      return impairment.isMutual ? [...outgoing, ...incoming] : outgoing
  }
}

/** The names that a caller passes to `may-stop`, and the processes that the caller then stops. */
export interface Target {
  /**
   * For `host` and `zookeeper-address`, the value is a node id. The real address is filled in later, once the cluster
   * runs.
   */
  readonly names: readonly (readonly [
    kind: 'broker' | 'controller' | 'zookeeper' | 'zookeeper-address' | 'rack' | 'host',
    value: string,
  ])[]
  readonly processes: readonly Process[]
}

export interface MinIsrChange {
  readonly scope: 'topic' | 'broker' | 'cluster'
  /** The topic, or the broker's id. */
  readonly name: string
  readonly value: number
}

/** The duration of the turns that callers take. */
export const TURN_SECONDS = 90

/** Asks `may-stop`, and on a yes stops the target. */
export interface AskMove {
  readonly do: 'ask'
  readonly target: Target
  /** How long the caller retries after a no. */
  readonly retryForMs: number
  /** Whether the caller accepts the `may-stop` reasons `single-replica`, `strict-min-isr` and `only-copy`. */
  readonly accepts: boolean
  readonly replacesDisk: boolean
  /** Whether the caller restarts the target. Otherwise the target stays down until the recovery. */
  readonly restarts: boolean
}

/**
 * Two overlapping users of `may-stop`. The first takes a turn and restarts only some of its servers. Then the second
 * asks. Finally, all remaining servers that got a yes stop together.
 */
export interface TwoCallersMove {
  readonly do: 'two-callers'
  readonly first: Target
  readonly restartsFirst: readonly Process[]
  readonly second: Target
}

/** Planned work. A reassignment only begins, and `finish-reassignment` waits for its end. */
export type Operation =
  | { readonly type: 'create-topics' | 'first-group' | 'first-transaction' | 'finish-reassignment' }
  /** `drain` moves the replicas of all topics, including Kafka's and the canary's. */
  | { readonly type: 'add-broker' | 'drain' | 'remove-broker' | 'unregister'; readonly broker: number }
  /** Writes enough for a throttled copy of the partition to take a minute. */
  | { readonly type: 'fill'; readonly partition: string }
  | { readonly type: 'throttle'; readonly topic: string; readonly bytesPerSecond: number }
  | { readonly type: 'remove-throttle'; readonly topic: string }
  | { readonly type: 'move'; readonly topic: string; readonly from: number; readonly to: number }
  | { readonly type: 'replication-factor'; readonly topic: string; readonly factor: number }
  /** Starts a stopped server with an empty disk. */
  | { readonly type: 'replace-disk'; readonly process: Process }

/** What planned work leaves behind. */
export type Leftover = 'throttle' | 'fenced broker'

export type Move =
  | { readonly do: 'operate'; readonly operation: Operation }
  /** Waits, with a deadline, until the exporter prints the command that removes the leftover. */
  | { readonly do: 'look-for'; readonly leftover: Leftover }
  /** Leaves an outage alone until a critical alert has come, or is overdue. */
  | { readonly do: 'await-alert' }
  | AskMove
  | TwoCallersMove
  /** A fault, which happens without a call of `may-stop`. With `start` and `resume` a server returns by itself. */
  | {
      readonly do: 'fault'
      readonly verb: 'stop' | 'kill' | 'pause' | 'start' | 'resume' | 'empty-disk'
      readonly processes: readonly Process[]
    }
  /** Lasts until a next step, or the end of the episode, repairs it. */
  | { readonly do: 'impair'; readonly impairment: Impairment }
  /** Returns every partition to its preferred leader, as `auto.leader.rebalance.enable` does after five minutes. */
  | { readonly do: 'rebalance' }
  | { readonly do: 'wait'; readonly ms: number }
  /** Waits, with a deadline, until Kafka has unregistered the dead brokers, the running ones are in sync, or all are. */
  | { readonly do: 'await'; readonly what: 'failover' | 'sync' | 'health' }
  | { readonly do: 'min-isr'; readonly change: MinIsrChange }
  | { readonly do: 'proxy'; readonly isUp: boolean }
  | { readonly do: 'exporter'; readonly verb: 'stop' | 'kill' | 'start' }
  | { readonly do: 'burst'; readonly partition: string; readonly records: number }
  | { readonly do: 'preferred-election' | 'unclean-election'; readonly partition: string }
  /** Follows the first of the exporter's next steps, which leaves the cluster half recovered. */
  | { readonly do: 'next-step' }

/**
 * One failure scenario: a sequence of moves that starts from a healthy cluster. Afterwards the cluster is recovered,
 * and all records are read back.
 */
export interface Episode {
  readonly name: string
  readonly moves: readonly Move[]
}

export interface NightPlan {
  readonly seed: number
  readonly setup: Setup
  readonly episodes: readonly Episode[]
}

/** Nodes 1 to 3 have a ZooKeeper server or a controller. */
export const VOTER_NODES: readonly number[] = [1, 2, 3]

/** From Kafka 4.1 on eligible leader replicas are enabled, and min ISR is the same on all brokers. */
export const hasMinIsrByBroker = (kafka: string): boolean => !kafka.startsWith('4.')

export const brokerProcess = (id: number): Process => `kafka${id}`

export const nodeOf = (process: Process): number => Number(/\d+$/.exec(process)?.[0])

export const isBroker = (process: Process): boolean => process.startsWith('kafka')

export const brokerIds = (processes: readonly Process[]): number[] => processes.filter(isBroker).map(nodeOf)

export const brokersOf = ({ brokers }: Setup): Process[] => brokers.map(({ id }) => brokerProcess(id))

export function votersOf({ coordination }: Setup): Process[] {
  const role = ({ zookeeper: 'zk', combined: 'kafka', separate: 'controller' } as const)[coordination]
  return VOTER_NODES.map((id): Process => `${role}${id}`)
}

export const processesOf = (setup: Setup): Process[] => [...new Set([...votersOf(setup), ...brokersOf(setup)])]

export interface PartitionPlan {
  /** `orders-0` */
  readonly name: string
  readonly topic: TopicPlan
  readonly replicas: readonly number[]
}

export function partitionsOf({ topics }: Setup): PartitionPlan[] {
  return topics.flatMap((topic) =>
    topic.assignment.map((replicas, index) => ({ name: `${topic.name}-${index}`, topic, replicas })),
  )
}

export const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))
