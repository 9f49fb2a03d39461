/** The JSON commands that change a running fake cluster, such as killing a broker or moving leaders. */
import { z } from 'zod'
import type { FakeCluster } from './cluster.ts'
import type { ClusterState, PartitionState, TopicState } from './state.ts'

const ids = z.array(z.number().int())

/** Selects the partitions that meet all given conditions. `share` picks an evenly spread, repeatable fraction of them. */
const where = z.strictObject({
  topic: z.string().optional(),
  partition: z.number().int().optional(),
  ledBy: z.number().int().optional(),
  share: z.number().min(0).max(1).optional(),
})

const partitionChange = z.strictObject({
  /** `next`: the next in the ISR after the leader, -1 if there is none. */
  leader: z.union([z.number().int(), z.literal('next')]).optional(),
  isr: z.union([ids, z.literal('leader'), z.literal('replicas')]).optional(),
  replicas: ids.optional(),
  offline: ids.optional(),
  adding: ids.optional(),
  removing: ids.optional(),
  error: z.number().int().optional(),
  offsetError: z.number().int().optional(),
  /** Added to the leader epoch. */
  epochs: z.number().int().optional(),
})

type Where = z.infer<typeof where>
type PartitionChange = z.infer<typeof partitionChange>

/** Changes the selected partitions for all brokers that are not frozen. Returns how many partitions changed. */

export function changePartitions(state: ClusterState, where: Where, change: PartitionChange): number {
  const { share = 1 } = where
  let taken = 0
  let seen = 0
  return changeEach(state, where.topic, (partition) => {
    if (where.partition !== undefined && partition.partition !== where.partition) return false
    if (where.ledBy !== undefined && partition.leader !== where.ledBy) return false
    seen++
    if (Math.floor(seen * share) <= taken) return false
    taken++
    apply(partition, change)
    return true
  })
}

function apply(partition: PartitionState, change: PartitionChange): void {
  const { leader, isr, epochs = 0, ...rest } = change
  for (const key of ['replicas', 'offline', 'adding', 'removing', 'error', 'offsetError'] as const) {
    if (rest[key] !== undefined) Object.assign(partition, { [key]: rest[key] })
  }
  if (leader === 'next') partition.leader = partition.isr.find((id) => id !== partition.leader) ?? -1
  else if (leader !== undefined) partition.leader = leader
  if (isr === 'leader') partition.isr = partition.leader < 0 ? [] : [partition.leader]
  else if (isr === 'replicas') partition.isr = partition.replicas
  else if (isr !== undefined) partition.isr = isr
  partition.epoch += epochs
}

function changeTopics(
  state: ClusterState,
  name: string | undefined,
  { minIsr, uncleanElection }: { readonly minIsr?: number | undefined; readonly uncleanElection?: boolean | undefined },
): number {
  const topics = state.topics.filter((topic) => name === undefined || topic.name === name)
  for (const topic of topics) {
    topic.minIsr = minIsr ?? topic.minIsr
    topic.uncleanElection = uncleanElection ?? topic.uncleanElection
  }
  return topics.length
}

/**
 * Simulates the controller after brokers were killed: removes them from the metadata and the ISRs, and elects in-sync
 * replicas. A partition without one goes offline.
 */
export function elect(state: ClusterState, alive: ReadonlySet<number>): number {
  state.brokers = state.brokers.filter(({ id }) => alive.has(id))
  if (!alive.has(state.controllerId)) state.controllerId = state.brokers[0]?.id ?? -1
  return changeEach(state, undefined, (partition) => {
    const dead = partition.replicas.filter((id) => !alive.has(id))
    if (dead.join() === partition.offline.join()) return false
    const inSync = partition.isr.filter((id) => alive.has(id))
    partition.offline = dead
    if (!alive.has(partition.leader)) {
      partition.leader = inSync[0] ?? -1
      partition.epoch++
    }
    // The last in-sync replica stays in the ISR, because no other replica may become leader.
    partition.isr = inSync.length > 0 ? inSync : partition.isr.slice(0, 1)
    return true
  })
}

export function changeEach(
  state: ClusterState,
  name: string | undefined,
  change: (partition: PartitionState, topic: TopicState) => boolean,
): number {
  state.clock++
  let changed = 0
  for (const topic of state.topics) {
    if (name !== undefined && topic.name !== name) continue
    for (const partition of topic.partitions) {
      if (!change(partition, topic)) continue
      changed++
      topic.changedAt = state.clock
    }
  }
  return changed
}

/** Simulates the controller after all brokers have caught up: full ISRs, and the preferred leaders. */
function heal(state: ClusterState): number {
  return changeEach(state, undefined, (partition) => {
    const preferred = partition.replicas[0] ?? -1
    const isHealthy = partition.leader === preferred && partition.isr.length === partition.replicas.length
    if (isHealthy && partition.offline.length === 0) return false
    apply(partition, {
      leader: preferred,
      isr: 'replicas',
      offline: [],
      epochs: partition.leader === preferred ? 0 : 1,
    })
    return true
  })
}

const broker = z.number().int().positive()

const command = z.discriminatedUnion('do', [
  z.strictObject({ do: z.literal('partitions'), where: where.default({}), set: partitionChange }),
  z.strictObject({
    do: z.literal('topics'),
    topic: z.string().optional(),
    set: z.strictObject({ minIsr: z.number().int().optional(), uncleanElection: z.boolean().optional() }),
  }),
  z.strictObject({ do: z.literal('kill'), broker, elect: z.boolean().default(false) }),
  z.strictObject({ do: z.literal('revive'), broker }),
  z.strictObject({ do: z.literal('hang'), broker }),
  z.strictObject({ do: z.literal('release'), broker }),
  z.strictObject({ do: z.literal('latency'), broker: broker.optional(), ms: z.number().min(0) }),
  z.strictObject({ do: z.literal('freeze'), broker }),
  z.strictObject({ do: z.literal('thaw'), broker }),
  z.strictObject({ do: z.literal('controller'), broker: z.number().int() }),
  z.strictObject({ do: z.literal('advance'), by: z.number().int(), uncommitted: z.number().int().min(0).default(0) }),
  z.strictObject({ do: z.literal('heal') }),
  z.strictObject({ do: z.literal('flood'), bytes: z.number().int().min(0) }),
  z.strictObject({ do: z.literal('advertise'), domain: z.string() }),
  z.strictObject({ do: z.literal('churn'), topics: z.number().int().min(0), groups: z.number().int().min(0) }),
  z.strictObject({ do: z.literal('counts') }),
])

export type Command = z.input<typeof command>

/** Runs one JSON command. Rejects with an explanation if the line is not a valid command. */
export async function run(cluster: FakeCluster, line: string): Promise<Readonly<Record<string, unknown>>> {
  const parsed = command.safeParse(parseJson(line))
  if (!parsed.success) throw new Error(z.prettifyError(parsed.error))
  const request = parsed.data
  const { state } = cluster
  switch (request.do) {
    case 'partitions':
      return { changed: changePartitions(state, request.where, request.set) }
    case 'topics':
      return { changed: changeTopics(state, request.topic, request.set) }
    case 'kill': {
      find(cluster, request.broker).listener.kill()
      const alive = cluster.brokers.filter(({ listener }) => listener.alive).map(({ id }) => id)
      return request.elect ? { changed: elect(state, new Set(alive)) } : {}
    }
    case 'revive':
      await find(cluster, request.broker).listener.revive()
      state.brokers = cluster.brokers.flatMap(({ id, listener }) =>
        id === request.broker || state.brokers.some((registered) => registered.id === id)
          ? [{ id, host: listener.host, port: listener.port }]
          : [],
      )
      return {}
    case 'hang':
    case 'release':
      find(cluster, request.broker).listener[request.do]()
      return {}
    case 'latency': {
      const slow = request.broker === undefined ? cluster.brokers : [find(cluster, request.broker)]
      for (const { listener } of slow) listener.latencyMs = request.ms
      return {}
    }
    case 'freeze':
      find(cluster, request.broker).state = state.copy()
      return {}
    case 'thaw':
      find(cluster, request.broker).state = state
      return {}
    case 'controller':
      state.controllerId = request.broker
      return {}
    case 'advance':
      state.advanced += request.by
      state.uncommitted = request.uncommitted
      state.clock++
      return {}
    case 'flood':
      for (const { listener } of cluster.brokers) listener.floodBytes = request.bytes
      return {}
    case 'advertise':
      state.brokers = state.brokers.map((node) => ({ ...node, host: `broker-${node.id}.${request.domain}` }))
      return {}
    case 'heal':
      return { changed: heal(state) }
    case 'churn':
      for (let i = 0; i < request.topics; i++) state.replaceTopic()
      state.firstGroup += request.groups
      return {}
    case 'counts':
      return { counts: cluster.takeCounts(), connections: cluster.brokers.map(({ listener }) => listener.connections) }
  }
}

function find(cluster: FakeCluster, id: number): FakeCluster['brokers'][number] {
  const broker = cluster.brokers.find((candidate) => candidate.id === id)
  if (broker === undefined) throw new Error(`no broker ${id}`)
  return broker
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line)
  } catch {
    throw new Error('not a line of JSON')
  }
}
