/**
 * The turns (restart locks) of the other clusters of a fleet. Two names can lead to one Kafka cluster or to one
 * ZooKeeper ensemble, and a reload can rename a cluster in the middle of a restart. A stop must not overlap with a turn
 * under another name.
 */
import { parseAddressText } from '../../model/helpers/address.ts'
import { list, timeOfDay } from '../../model/text/text.ts'
import { heldTurns, isPartOfBroker, serversIn, serverListText } from '../../model/records/turns.ts'
import type { ServerName, Stop, Turn } from '../../model/records/turns.ts'
import type { LeasedTurns } from '../turns/leased-turns.ts'
import type { State } from '../../engine/store.ts'
import { releaseTurns } from '../turns/turns.ts'
import { quorumServers } from '../../engine/questions/servers/quorum-servers.ts'

/** What one cluster's may-stop needs from the others. The check is synchronous, so that no turn slips in after it. */
export interface OtherTurns {
  /** Why turns under other names forbid this stop. Undefined if they do not. */
  objectionTo(stop: Stop): string | undefined
  /** Reads the Leases of the clusters whose turns could forbid this stop. False if one cannot be read. */
  reread(stop: Stop, timeoutMs: number): Promise<boolean>
  /** Releases these servers from the turns that removed clusters have left behind, and returns those turns. */
  release(servers: readonly ServerName[], holder: string | undefined): readonly Turn[]
}

export interface TurnSharing extends OtherTurns {
  /** The other watched clusters that report the same cluster ID. */
  namesakes(): readonly string[]
  /** Call after loading the state file. A turn that it has restored no longer counts as left behind. */
  adoptRestored(): void
  /** Call when the cluster is no longer watched. Its held turns still count until they expire. */
  leave(): void
}

/** What the other clusters need to know of a cluster. It is also all that is kept of a removed one. */
interface Holdings {
  readonly name: string
  readonly clusterId: string | undefined
  /** The `host:port` of each ZooKeeper server. */
  readonly ensemble: readonly string[]
  readonly turns: readonly Turn[]
  readonly isRemoved: boolean
}

const maxTurnsInText = 3

export class SharedTurns {
  readonly #watched = new Map<() => Holdings, LeasedTurns | undefined>()
  #removed: readonly Holdings[] = []

  join(name: string, state: () => State, lease?: LeasedTurns): TurnSharing {
    const own = (): Holdings => holdingsOf(name, state())
    const others = (): readonly Holdings[] =>
      [...this.#watched.keys()].filter((read) => read !== own).map((read) => read())
    this.#watched.set(own, lease)
    return {
      objectionTo: (stop) => objectionTo(stop, own(), [...others(), ...this.#removed], state().at.mono),
      reread: async (stop, timeoutMs) => {
        const isRelated = (other: Holdings): boolean =>
          hasSameId(own(), other) ||
          (stop.zookeepers.size > 0 && other.ensemble.some((id) => isShared({ kind: 'zookeeper', id }, own(), other)))
        const reads = [...this.#watched].flatMap(([read, other]) =>
          read !== own && other?.isUsed === true && isRelated(read()) ? [other.sync(timeoutMs)] : [],
        )
        return (await Promise.all(reads)).every(({ ok }) => ok)
      },
      release: (servers, holder) => {
        const released: Turn[] = []
        this.#updateRemoved(state().at.mono, (other) => {
          const shared = servers.filter((server) => isShared(server, own(), other))
          const result = releaseTurns(other.turns, shared, holder)
          released.push(...result.released)
          return result.turns
        })
        return released
      },
      namesakes: () => others().flatMap((other) => (hasSameId(own(), other) ? other.name : [])),
      adoptRestored: () => {
        const { at, turns: restored } = state()
        this.#updateRemoved(at.mono, ({ turns }) => turns.filter((turn) => !restored.some((own) => isCopy(own, turn))))
      },
      leave: () => {
        if (this.#watched.delete(own)) this.#removed = [...this.#removed, { ...own(), isRemoved: true }]
        this.#updateRemoved(state().at.mono, ({ turns }) => turns)
      },
    }
  }

  /**
   * Sets the turns of each removed cluster to the result of `turnsOf`. A removed cluster without turns is forgotten.
   */
  #updateRemoved(nowMs: number, turnsOf: (removed: Holdings) => readonly Turn[]): void {
    this.#removed = this.#removed
      .map((removed) => ({ ...removed, turns: turnsOf({ ...removed, turns: inForce(removed.turns, nowMs) }) }))
      .filter(({ turns }) => turns.length > 0)
  }
}

function holdingsOf(name: string, state: State): Holdings {
  return {
    name,
    clusterId: state.judgement.clusterId,
    // A getter, because each scrape reads the holdings of the whole fleet, and seldom needs an ensemble.
    get ensemble() {
      return quorumServers(state, 'zookeeper').map(({ id }) => id)
    },
    turns: state.turns,
    isRemoved: false,
  }
}

function inForce(turns: readonly Turn[], nowMs: number): readonly Turn[] {
  return heldTurns(turns).filter(({ until }) => until.mono > nowMs)
}

function isCopy(a: Turn, b: Turn): boolean {
  return a.holder === b.holder && a.takenAt.wall === b.takenAt.wall
}

function hasSameId(a: Holdings, b: Holdings): boolean {
  return a.clusterId !== undefined && a.clusterId === b.clusterId
}

/** Whether a server of the other cluster may also be a server of this one. */
function isShared({ kind, id }: ServerName, own: Holdings, other: Holdings): boolean {
  if (hasSameId(own, other)) return true
  const isOwn = (address: string): boolean => own.ensemble.some((known) => isSameName(known, address))
  return kind === 'zookeeper' && [id, ...other.ensemble].some(isOwn)
}

/** Compares node IDs, or addresses of which one may be less qualified: `zk-0.zk:2181` and `zk-0.zk.kafka.svc:2181`. */
function isSameName(a: string, b: string): boolean {
  if (!a.includes(':') || !b.includes(':')) return a === b
  const [first, second] = [parseAddressText(a), parseAddressText(b)]
  const [one, other] = [`${first.host}.`, `${second.host}.`]
  return first.port === second.port && (one.startsWith(other) || other.startsWith(one))
}

/**
 * Says which turns of other clusters forbid this stop. As within one cluster, a turn for the same servers does not
 * forbid it. The eviction of a pod relies on this exception, because an eviction takes a turn under every name of the
 * cluster.
 */
function objectionTo(stop: Stop, own: Holdings, others: readonly Holdings[], nowMs: number): string | undefined {
  const stopping = serversIn(stop)
  const isStopping = (server: ServerName): boolean =>
    isPartOfBroker(server, stopping) ||
    stopping.some(({ kind, id }) => kind === server.kind && isSameName(id, server.id))
  const texts = others
    .filter((other) => hasSameId(own, other) || stop.zookeepers.size > 0)
    .flatMap((other) =>
      inForce(other.turns, nowMs)
        .filter(({ servers }) => servers.some((server) => isShared(server, own, other) && !isStopping(server)))
        .map((turn) => turnText(turn, own, other)),
    )
  return texts.length === 0 ? undefined : `a turn (restart lock) is held ${list(texts.slice(0, maxTurnsInText))}`
}

function turnText({ servers, holder, until }: Turn, own: Holdings, other: Holdings): string {
  const cluster = `${other.isRemoved ? 'the removed or renamed cluster' : 'the cluster'} ${other.name}`.trim()
  const shared = hasSameId(own, other) ? 'cluster ID' : 'ZooKeeper ensemble'
  const expiry = timeOfDay(new Date(until.wall).toISOString())
  return `for ${serverListText(servers)} (${holder}, until ${expiry} UTC) in ${cluster}, which has the same ${shared}`
}
