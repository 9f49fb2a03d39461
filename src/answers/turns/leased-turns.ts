/**
 * Shares the turns (restart locks) of one cluster with the exporter's other replicas through a Kubernetes Lease. Every
 * change reads the Lease, decides, and writes on the condition that no other replica has written since. The watch only
 * says when to read, so no decision depends on it.
 */
import type { Clock } from '../../model/time/instant.ts'
import type { LeaseAccess, LeaseFailure, LeaseResult, LeaseStatus, StoredLease } from '../../model/records/lease.ts'
import { heldTurns, isSameTurn, type Turn } from '../../model/records/turns.ts'
import { deadline } from '../../collect/net/deadline.ts'
import { contentOf, parseDocument } from './lease-document.ts'
import { LeaseMirror } from './lease-mirror.ts'
import type { Store } from '../../engine/store.ts'

export interface LeasedTurnsDeps {
  readonly name: string
  readonly clock: Clock
  readonly connect: () => Promise<LeaseResult<LeaseAccess>>
  readonly log: (level: 'info' | 'warn', message: string, fields: object) => void
  /** Called with the turns that another replica has granted or released. */
  readonly onForeignChange: (taken: readonly Turn[], released: readonly Turn[]) => void
  readonly onError: (error: unknown) => void
}

/** A decision on the store's current state. Without `turns`, it changes nothing. */
export interface TurnChange {
  readonly turns?: readonly Turn[] | undefined
}

const syncTimeoutMs = 5_000
/** How long the start and the shutdown wait for the API server. */
const lifecycleTimeoutMs = 2_000
const retryMs = { conflict: 0, unreachable: 2_000, denied: 30_000 } as const
/**
 * The most attempts to write one change. Each conflict means that another write succeeded. So many conflicts in a row
 * mean that something other than an exporter replica keeps writing.
 */
const maxAttempts = 20

const timedOut: LeaseFailure = { ok: false, kind: 'unreachable', detail: 'the API server did not respond in time' }
const todos = {
  denied: 'mount the token of a service account that may get, list, watch, create and update this Lease',
  unreachable: "check the API server, and that the pod's network policies allow connections to it",
  conflict: 'check what else writes to this Lease',
} as const

export class LeasedTurns {
  readonly #store: Store
  readonly #deps: LeasedTurnsDeps
  readonly #mirror: LeaseMirror
  readonly #stopped = new AbortController()
  #access: LeaseAccess | undefined
  #status: LeaseStatus
  #version: string | undefined
  #hasShared = false
  #areRightsProven = false
  #isWatchDenied = false
  #endedAt = -Infinity
  #retryAt = -Infinity
  /** One exchange runs at a time, so that an older response never replaces a newer one. */
  #queue: Promise<unknown> = Promise.resolve()
  #isSyncing = false
  /** The watch's newest report that has not been acted on. */
  #report: LeaseResult<StoredLease['version']> | undefined

  constructor(store: Store, deps: LeasedTurnsDeps) {
    this.#store = store
    this.#deps = deps
    this.#mirror = new LeaseMirror(store, deps.clock)
    this.#status = { name: deps.name, state: 'starting' }
  }

  get status(): LeaseStatus {
    return this.#status
  }

  /** Whether turns go through the Lease. If not, they exist only in this process, as without a Lease. */
  get isUsed(): boolean {
    return this.#hasShared || this.#status.state !== 'unused'
  }

  /**
   * When this replica last learned that another replica had ended a turn (`mono` ms). Data that was polled before this
   * time may not show the stop that the turn allowed.
   */
  get endedAt(): number {
    return this.#endedAt
  }

  /** Call after the state file is loaded, and before the sources start. */
  async start(): Promise<void> {
    const access = await this.#deps.connect()
    if (!access.ok) {
      this.#setOutcome(access)
      return
    }
    this.#access = access.value
    await this.sync(lifecycleTimeoutMs)
    access.value.watch((report) => this.#onReport(report), this.#stopped.signal)
  }

  /** Stops the watch, and writes the newest progress to the Lease for a successor. */
  async stop(): Promise<void> {
    this.#stopped.abort()
    if (this.#hasNews()) await this.sync(lifecycleTimeoutMs)
  }

  /** Call once a second. Sends nothing unless a turn has changed, or an exchange has failed. */
  tick(): void {
    const hasNews = this.#hasNews()
    if (this.#access === undefined || this.#isSyncing || this.#stopped.signal.aborted) return
    const report = this.#report
    this.#report = undefined
    const isShared = this.#status.state === 'shared'
    const isReported = report !== undefined && !(isShared && report.ok && report.value === this.#version)
    const isDue = isShared ? hasNews : this.#deps.clock().mono >= this.#retryAt
    if (!isReported && !isDue) return
    this.#isSyncing = true
    this.sync(syncTimeoutMs)
      .finally(() => (this.#isSyncing = false))
      .then(() => (this.#report === undefined ? undefined : this.tick()))
      .catch(this.#deps.onError)
  }

  /** Reads the Lease, and writes what only this replica knows. */
  sync(timeoutMs: number): Promise<LeaseResult<unknown>> {
    return this.change(() => ({ turns: this.#store.state.turns }), timeoutMs)
  }

  /**
   * Loads the Lease's turns into the store, calls `decide`, and writes the turns that it returns to the Lease and then
   * to the store. After a conflict `decide` is called again, so it must have no side effects.
   */
  async change<Change extends TurnChange>(decide: () => Change, timeoutMs: number): Promise<LeaseResult<Change>> {
    const access = this.#access
    if (access === undefined) return { ...timedOut, detail: 'it has not been read yet' }
    const endsAt = this.#deps.clock().mono + timeoutMs
    const leftMs = (): number => endsAt - this.#deps.clock().mono
    const done = this.#queue.then(async () => {
      if (leftMs() <= 0) return timedOut
      let result = await this.#attempt(access, decide, leftMs)
      for (let attempts = 1; attempts < maxAttempts && !result.ok && result.kind === 'conflict'; attempts++)
        result = await this.#attempt(access, decide, leftMs)
      this.#setOutcome(result)
      return result
    })
    this.#queue = done.catch(() => undefined)
    return (await deadline(done, Math.max(1, timeoutMs))) ?? timedOut
  }

  async #attempt<Change extends TurnChange>(
    access: LeaseAccess,
    decide: () => Change,
    leftMs: () => number,
  ): Promise<LeaseResult<Change>> {
    const inTime = <Value>(send: (ms: number) => Promise<LeaseResult<Value>>): Promise<LeaseResult<Value>> =>
      leftMs() > 0 ? send(leftMs()) : Promise.resolve(timedOut)
    const read = await inTime((ms) => access.read(ms))
    if (!read.ok) return read
    if (!this.#areRightsProven) {
      const tried = await inTime((ms) => access.tryWrite(read.value, ms))
      if (!tried.ok) return tried
      this.#areRightsProven = true
    }
    this.#adoptForeign(read.value, access.now())
    const change = decide()
    const document = change.turns && this.#mirror.documentFor(change.turns, access.now())
    if (document === undefined) {
      // A turn that never reached the Lease only has to be released in the store.
      if (change.turns !== undefined && change.turns !== this.#store.state.turns) this.#store.setTurns(change.turns)
      return { ok: true, value: change }
    }
    const considered = this.#store.state.turns
    const written = await inTime((ms) => access.write(read.value, contentOf(document), ms))
    if (!written.ok) return written
    this.#version = written.value.version
    this.#mirror.adopt(document, access.now(), considered)
    return { ok: true, value: change }
  }

  #adoptForeign({ version, text }: StoredLease, serverNow: number): void {
    const document = parseDocument(text)
    const isChanged = version !== this.#version
    if (isChanged && document === undefined && (text ?? this.#mirror.epoch) !== undefined)
      this.#log('warn', 'the Lease was deleted or damaged: each replica restores the turns that it knows')
    if (document?.epoch !== this.#mirror.epoch) this.#endedAt = this.#deps.clock().mono
    this.#version = version
    const before = this.#store.state.turns
    this.#mirror.adopt(document, serverNow)
    const { turns, at } = this.#store.state
    const isIn = (all: readonly Turn[], turn: Turn): boolean => all.some((other) => isSameTurn(other, turn))
    const isGone = (turn: Turn): boolean =>
      !isIn(turns, turn) && document?.turns.some(({ grant }) => grant === turn.grant) !== true
    if (isChanged && this.#hasShared) {
      this.#deps.onForeignChange(
        heldTurns(turns).filter((turn) => !isIn(before, turn)),
        heldTurns(before).filter((turn) => isGone(turn) && turn.until.mono > at.mono),
      )
    }
    this.#hasShared = true
  }

  #hasNews(): boolean {
    if (!this.#hasShared || this.#access === undefined) return false
    this.#mirror.merge()
    return this.#mirror.documentFor(this.#store.state.turns, this.#access.now()) !== undefined
  }

  #onReport(report: LeaseResult<StoredLease['version']>): void {
    if (!report.ok && report.kind === 'denied' && this.#status.state === 'shared' && !this.#isWatchDenied) {
      this.#isWatchDenied = true
      const fields = { problem: report.detail, todo: todos.denied }
      this.#log('warn', 'the Lease cannot be watched: maintenance under other replicas is noticed late', fields)
    }
    this.#report = report
    // Wait for the running exchange: the report may be of this replica's own write, whose response is still on its way.
    this.#queue.then(() => this.tick()).catch(this.#deps.onError)
  }

  #setOutcome(result: LeaseResult<unknown>): void {
    const { name, state: before } = this.#status
    if (result.ok) {
      this.#status = { name, state: 'shared' }
      if (before !== 'shared') this.#log('info', 'turns are shared through a Lease')
      return
    }
    const { kind, detail: problem } = result
    this.#retryAt = this.#deps.clock().mono + Math.max(retryMs[kind], result.retryAfterMs ?? 0)
    if (kind === 'denied') this.#areRightsProven = false
    else if (before === 'unused' && !this.#hasShared) return
    const state = kind === 'denied' && !this.#hasShared ? 'unused' : 'failing'
    this.#status = { name, state, problem, todo: todos[kind] }
    if (state === before) return
    const message =
      state === 'unused'
        ? 'turns are not shared with other replicas: the exporter has no access to the Lease'
        : 'the Lease is unavailable: no turn is granted'
    this.#log('warn', message, { problem, todo: todos[kind] })
  }

  #log(level: 'info' | 'warn', message: string, fields: object = {}): void {
    this.#deps.log(level, message, { lease: this.#deps.name, ...fields })
  }
}
