/**
 * Keeps the store's turns (restart locks) in step with the Kubernetes Lease that the exporter's replicas share, without
 * any I/O. The Lease decides which turns exist. A turn without a `grant` is not in the Lease yet, and is added by the
 * next write.
 */
import { randomUUID } from 'node:crypto'
import type { Clock } from '../../model/time/instant.ts'
import { isComplete, isSameServer, isSameTurn, serverText, stopOf, type Turn } from '../../model/records/turns.ts'
import { heldIn, type LeaseDocument, type LeasedTurn } from './lease-document.ts'
import { firstProgress, progressOf, published, withLeased, type TurnProgress } from './lease-progress.ts'
import type { Store } from '../../engine/store.ts'
import { restoreTurn, saveTurn } from './saved-turns.ts'

/** This replica's knowledge of a turn in the Lease. It outlasts the turn in the store. */
interface Copy {
  readonly leased: LeasedTurn
  readonly turn: Omit<Turn, 'servers' | 'stop'>
  /** The progress of each server, keyed by `serverText`. */
  readonly progress: Map<string, TurnProgress>
}

/**
 * The most completed turns that stay in the Lease. They are kept because a replica that lags would take their removal
 * for a release.
 */
const maxCompleted = 20
/**
 * How long an expired turn stays in the Lease, so that no replica takes its removal for a release. Two replicas'
 * estimates of the API server's time can differ by this much.
 */
const maxSkewMs = 3_000

export class LeaseMirror {
  readonly #store: Store
  readonly #clock: Clock
  #document: LeaseDocument | undefined
  /** The turns in the Lease, keyed by `grant`. */
  #copies: ReadonlyMap<string | undefined, Copy> = new Map()

  constructor(store: Store, clock: Clock) {
    this.#store = store
    this.#clock = clock
    store.subscribe(({ turns }) => {
      for (const { grant, servers } of turns) {
        const progress = this.#copies.get(grant)?.progress
        for (const server of servers)
          progress?.set(serverText(server), progressOf(server, progress.get(serverText(server))))
      }
    })
  }

  get epoch(): string | undefined {
    return this.#document?.epoch
  }

  /**
   * Applies a Lease that was just read or written. `serverNow` is the API server's time. `decided` are the store's
   * turns from which this replica's write was made: a turn that is in `decided` but not in the Lease has been released.
   */
  adopt(document: LeaseDocument | undefined, serverNow: number, decided: readonly Turn[] = []): void {
    this.merge()
    // Keep the turns if the Lease was deleted or replaced, because their holders still believe that they may stop their
    // servers.
    const isReplaced = this.#document !== undefined && document?.lineage !== this.#document.lineage
    const isLost = document === undefined || isReplaced
    const leasedTurns = document?.turns ?? []
    const added = leasedTurns.filter(({ grant }) => !this.#copies.has(grant))
    const unshared = this.#store.state.turns
      .filter((turn) => (isLost || turn.grant === undefined) && !added.some((leased) => isVersionOf(leased, turn)))
      .filter((turn) => !decided.some((other) => other.grant === undefined && isSameTurn(other, turn)))
      .map((turn) => (turn.grant === undefined ? turn : { ...turn, grant: undefined }))
    const copyOf = (leased: LeasedTurn): Copy => ({
      ...(this.#copies.get(leased.grant) ?? this.#newCopy(leased, serverNow)),
      leased,
    })
    this.#copies = new Map(leasedTurns.map((leased) => [leased.grant, copyOf(leased)]))
    this.#document = document
    this.#updateStore(unshared)
  }

  /** Merges this replica's newest phases with the Lease as it was last read, and updates the store. */
  merge(): void {
    if (this.#copies.size > 0) this.#updateStore(this.#store.state.turns.filter(({ grant }) => grant === undefined))
  }

  /** The Lease after the store's turns have become `turns`, with this replica's progress. Undefined if nothing is new. */
  documentFor(turns: readonly Turn[], serverNow: number): LeaseDocument | undefined {
    const { state } = this.#store
    const nowMs = this.#clock().mono
    const unshared = turns.filter((turn) => turn.grant === undefined && !isComplete(turn))
    const current = [...this.#copies.values()].filter(
      ({ leased, turn }) => isComplete(leased) || turn.until.mono + maxSkewMs > nowMs,
    )
    const kept = current.flatMap(({ leased, progress }) => {
      const [before, after] = [state.turns, turns].map((all) => all.find(({ grant }) => grant === leased.grant))
      const servers = leased.servers
        .filter((server) => before === undefined || after?.servers.some((own) => isSameServer(own, server)) === true)
        .map((server) => {
          const own = progress.get(serverText(server))
          return own === undefined ? server : published(own, server)
        })
      if (servers.length === 0 || unshared.some((turn) => isVersionOf(leased, turn))) return []
      return [haveSameItems(servers, leased.servers) ? leased : { ...leased, servers }]
    })
    const { lineage = randomUUID(), epoch = randomUUID(), turns: known = [] } = this.#document ?? {}
    if (unshared.length === 0 && haveSameItems(kept, known)) return undefined
    const outdated = kept.filter(isComplete).slice(0, -maxCompleted)
    const next = [
      ...kept.filter((leased) => !outdated.includes(leased)),
      ...unshared.map((turn) => ({
        ...saveTurn(turn, state),
        until: Math.round(serverNow + turn.until.mono - nowMs),
        grant: randomUUID(),
      })),
    ]
    const held = new Set(heldIn(next).map(serverText))
    const hasEnded = heldIn(known).some((server) => !held.has(serverText(server)))
    return { lineage, epoch: hasEnded ? randomUUID() : epoch, turns: next }
  }

  #newCopy(leased: LeasedTurn, serverNow: number): Copy {
    const { state } = this.#store
    const restored = restoreTurn(leased, serverNow, this.#clock())
    const renewed = state.turns.find((turn) => isVersionOf(leased, turn))
    const earlier = this.#copies.get(renewed?.grant)
    const isRunningIn = (turn: LeasedTurn | undefined, name: string): boolean =>
      turn?.servers.some((server) => server.phase === 'running' && serverText(server) === name) === true
    const progress = restored.servers.map((server): [string, TurnProgress] => {
      const name = serverText(server)
      // Keep the progress of a server that this replica saw go down while the Lease still listed it as running. A
      // renewal of the turn is then about that same stop.
      const own = isRunningIn(earlier?.leased, name) ? earlier?.progress.get(name) : undefined
      return [name, own?.server.phase === 'down' ? own : firstProgress(server, renewed, state)]
    })
    return { leased, turn: { ...restored, takenAt: renewed?.takenAt ?? restored.takenAt }, progress: new Map(progress) }
  }

  #updateStore(unshared: readonly Turn[]): void {
    const { turns: before } = this.#store.state
    const nowMs = this.#clock().mono
    const shared = [...this.#copies.values()].flatMap((copy): Turn[] => {
      const { leased, progress } = copy
      const servers = leased.servers.flatMap((server) => {
        const own = progress.get(serverText(server))
        if (own === undefined) return []
        const merged = withLeased(own, server, nowMs)
        progress.set(serverText(server), merged)
        return [merged.server]
      })
      const stored = before.find(({ grant }) => grant === leased.grant)
      if (stored !== undefined && haveSameItems(stored.servers, servers)) return [stored]
      const turn = { ...(stored ?? copy.turn), stop: stopOf(servers), servers }
      const isOver = isComplete(turn) || turn.until.mono <= nowMs || unshared.some((own) => isVersionOf(leased, own))
      return isOver ? [] : [turn]
    })
    const turns = [...shared, ...unshared]
    if (!haveSameItems(turns, before)) this.#store.setTurns(turns)
  }
}

/** Whether both are the same turn, perhaps before and after a renewal. */
function isVersionOf({ holder, takenAt, servers }: LeasedTurn, turn: Turn): boolean {
  const isInTurn = servers.some((server) => turn.servers.some((own) => isSameServer(own, server)))
  return holder === turn.holder && takenAt === turn.takenAt.wall && isInTurn
}

function haveSameItems<Item>(a: readonly Item[], b: readonly Item[]): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index])
}
