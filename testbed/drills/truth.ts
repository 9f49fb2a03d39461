/** The cluster's state according to the drill, independent of the exporter: the injected faults and the servers' own responses. */
import type { Cluster, Role } from '../types.ts'
import type { Metadata, Part } from './kafka.ts'

/** A drill asserts nothing about a server that is `stopping` or `starting`. A server that is `up` may not respond yet. */
export type UnitState = 'up' | 'starting' | 'stopping' | 'stopped' | 'paused' | 'cut'

/** A partition's leader in the highest leader epoch that any broker has reported. */
export interface Named {
  readonly leader: number
  readonly epoch: number
  /** When a broker first reported this leader, in ms of the drill's clock. */
  readonly since: number
}

/** The quorum's members, one on each node: ZooKeeper servers or KRaft voters. */
export interface Coordinators {
  readonly kind: 'zookeeper' | 'kraft'
  readonly role: Role
  /** The members' IDs, in the order of the nodes. */
  readonly ids: readonly number[]
}

export class Truth {
  readonly coordinators: Coordinators
  /** Server (`kafka1`, `zk2`, `controller3`) -> its state according to the drill's actions, regardless of slow responses. */
  readonly states = new Map<string, UnitState>()
  /** Broker ID -> its latest Metadata response; absent while the broker does not respond. */
  readonly brokers = new Map<number, Metadata>()
  /** Node -> the role that its quorum member reports; absent while the member does not respond. */
  readonly members = new Map<number, Part>()
  /** `topic/partition` -> its leader. */
  readonly named = new Map<string, Named>()

  constructor(coordinators: Coordinators, units: ReadonlyMap<string, UnitState>) {
    this.coordinators = coordinators
    for (const [unit, state] of units) this.states.set(unit, state)
  }

  get brokerIds(): readonly number[] {
    return [...this.states.keys()].filter((unit) => unit.startsWith('kafka')).map((unit) => Number(unit.slice(5)))
  }

  /** Records a Metadata response. The highest leader epoch wins, because a restarted or cut-off broker reports stale leaders. */
  hear(broker: number, metadata: Metadata, at: number): void {
    const before = this.brokers.get(broker)
    this.brokers.set(broker, metadata)
    for (const [key, { leader, epoch }] of metadata.partitions) {
      const [known, previous] = [this.named.get(key), before?.partitions.get(key)]
      if (previous?.epoch === epoch && previous.leader === leader) continue
      // When a leader leaves the broker list, brokers report leader -1 in the same epoch until the controller elects a new one.
      const isChange = previous?.epoch === epoch && known?.epoch === epoch
      if (known !== undefined && epoch <= known.epoch && !isChange) continue
      this.named.set(key, { leader, epoch, since: known?.leader === leader ? known.since : at })
    }
    for (const key of before?.partitions.keys() ?? []) if (!metadata.partitions.has(key)) this.named.delete(key)
  }
}

export function truthOf(cluster: Cluster): Truth {
  const { mode, roles, brokers, zookeepers, controllers } = cluster
  const kind = mode
  const role = mode === 'zookeeper' ? 'zk' : roles.includes('controller') ? 'controller' : 'kafka'
  const ids = (mode === 'zookeeper' ? zookeepers : controllers).map(({ id }) => id)
  const units = [...new Set<Role>(['kafka', role])].flatMap((one) => brokers.map(({ id }) => `${one}${id}` as const))
  const states = new Map(units.map((unit) => [unit, cluster.isRunning(unit) ? 'up' : 'stopped'] as const))
  return new Truth({ kind, role, ids }, states)
}

export function isDead(truth: Truth, unit: string): boolean {
  return ['stopped', 'paused', 'cut'].includes(truth.states.get(unit) ?? '')
}

export function areAllDead(truth: Truth): boolean {
  return truth.brokerIds.every((id) => isDead(truth, `kafka${id}`))
}

export function answers(truth: Truth, broker: number): boolean {
  return truth.states.get(`kafka${broker}`) === 'up' && truth.brokers.has(broker)
}

/** The metadata on which all live brokers agree; undefined while they disagree or one of them does not respond. */
export function agreed(truth: Truth): Metadata | undefined {
  const living = truth.brokerIds.filter((id) => !isDead(truth, `kafka${id}`))
  const [first, ...others] = living.map((id) => (answers(truth, id) ? truth.brokers.get(id) : undefined))
  const text = first === undefined ? '' : textOf(first)
  return others.every((said) => said !== undefined && textOf(said) === text) ? first : undefined
}

function textOf({ brokers, partitions }: Metadata): string {
  const rows = [...partitions].map(([key, { leader, replicas, isr }]) => [key, leader, replicas, isr])
  return JSON.stringify([brokers, rows])
}

/** Whether a client could use a partition, given its leader. `silent` means that the leader is paused or cut off. */
export type Usability = 'live' | 'leaderless' | 'stopped' | 'silent' | 'unknown'

export function usability(truth: Truth, leader: number): Usability {
  if (leader === -1) return 'leaderless'
  if (answers(truth, leader)) return 'live'
  if (!isDead(truth, `kafka${leader}`)) return 'unknown'
  return truth.states.get(`kafka${leader}`) === 'stopped' ? 'stopped' : 'silent'
}

/** How many partitions are in one of these states. */
export function partitionsBy(truth: Truth, ...states: readonly Usability[]): number {
  return [...truth.named.values()].filter(({ leader }) => states.includes(usability(truth, leader))).length
}

/** Counts partitions with a live leader and a dead ISR member. Their acks=all writes wait for that member. */
export function unreachableIsrs(truth: Truth): number {
  const said = truth.brokerIds.filter((id) => answers(truth, id)).map((id) => truth.brokers.get(id))[0]
  return [...(said?.partitions.values() ?? [])].filter(
    ({ leader, isr }) => answers(truth, leader) && isr.some((id) => isDead(truth, `kafka${id}`)),
  ).length
}

/** The state of each quorum voter. */
export function voterStates({ coordinators: { role }, states }: Truth): readonly (UnitState | undefined)[] {
  return [...states].filter(([unit]) => unit.startsWith(role)).map(([, state]) => state)
}

/** Whether a majority of voters remains if the voters in the given states are excluded. */
export function hasMajority(truth: Truth, ...gone: readonly UnitState[]): boolean {
  const states = voterStates(truth)
  return states.filter((state) => state !== undefined && !gone.includes(state)).length * 2 > states.length
}

/** The node whose member reports itself as leader; undefined if none or several do, as after a paused leader resumes. */
export function leadingNode({ members }: Truth): number | undefined {
  const leading = [...members].filter(([, part]) => part === 'leads').map(([node]) => node)
  return leading.length === 1 ? leading[0] : undefined
}

/** Broker or voter id of the controller; -1 if there is none or the brokers disagree. */
export function controllerOf(truth: Truth): number {
  if (truth.coordinators.kind === 'kraft') return truth.coordinators.ids[(leadingNode(truth) ?? 0) - 1] ?? -1
  const named = new Set([...truth.brokers.values()].map(({ controller }) => controller))
  return named.size === 1 ? ([...named][0] ?? -1) : -1
}
