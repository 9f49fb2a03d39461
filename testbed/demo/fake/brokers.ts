/** Gives the fake's brokers what a real cluster does by itself: sessions that expire, elections, and ISRs that recover. */
import type { FakeCluster } from '../../fake-kafka/cluster/cluster.ts'
import { changeEach, elect } from '../../fake-kafka/cluster/commands.ts'
import type { Listener } from '../../fake-kafka/cluster/listener.ts'
import { waitUntil } from '../../helpers/wait.ts'
import type { Actor } from '../../servers/acts.ts'

/** Kafka's default `zookeeper.session.timeout.ms`. */
export const SESSION_MS = 18_000
/** A broker without a session registers when it has been working for this long. */
const REGISTER_MS = 1_500
/** A follower rejoins the ISR when it and its leader have both been working for this long. */
export const CATCH_UP_MS = 3_000

export class Broker implements Actor {
  readonly pid = undefined
  readonly id: number
  readonly listener: Listener
  isPaused = false
  sessionLeftMs = SESSION_MS
  workedMs = 0

  constructor(id: number, listener: Listener) {
    this.id = id
    this.listener = listener
  }

  get isRunning(): boolean {
    return this.listener.alive
  }

  get isWorking(): boolean {
    return this.isRunning && !this.isPaused
  }

  async start(): Promise<void> {
    if (this.isRunning) throw new Error(`kafka${this.id} is already running`)
    // A real broker cannot register while its old session is alive.
    await waitUntil('the old session to expire', () => this.sessionLeftMs <= 0, 10 * SESSION_MS)
    await this.listener.revive()
  }

  /** A clean shutdown closes the session. */
  async stop(): Promise<void> {
    await this.kill()
    this.sessionLeftMs = 0
  }

  kill(): Promise<void> {
    this.abandon()
    return Promise.resolve()
  }

  abandon(): void {
    this.#mustRun()
    this.isPaused = false
    this.listener.kill()
  }

  pause(): void {
    this.#mustRun()
    this.isPaused = true
    this.listener.hang()
  }

  resume(): void {
    this.#mustRun()
    this.isPaused = false
    this.listener.release()
  }

  #mustRun(): void {
    if (!this.isRunning) throw new Error(`kafka${this.id} is not running`)
  }
}

/** Lets `ms` pass, and then does the controller's work. */
export function control({ state }: FakeCluster, brokers: readonly Broker[], ms: number): void {
  for (const broker of brokers) {
    broker.workedMs = broker.isWorking ? broker.workedMs + ms : 0
    const hasSession = broker.sessionLeftMs > 0 || broker.workedMs >= REGISTER_MS
    broker.sessionLeftMs = broker.isWorking && hasSession ? SESSION_MS : broker.sessionLeftMs - ms
  }
  const registered = brokers.filter(({ sessionLeftMs }) => sessionLeftMs > 0)
  // A dead controller keeps its role, and elects no leaders, until its own session expires.
  if (registered.some(({ id, isWorking }) => id === state.controllerId && !isWorking)) return
  if (!registered.some(({ id }) => id === state.controllerId))
    state.controllerId = registered.find(({ isWorking }) => isWorking)?.id ?? -1
  if (state.controllerId === -1) return

  state.brokers = registered.map(({ id, listener: { host, port } }) => ({ id, host, port }))
  elect(state, new Set(registered.map(({ id }) => id)))
  const steady = brokers.filter(({ workedMs }) => workedMs >= CATCH_UP_MS).map(({ id }) => id)
  changeEach(state, undefined, (partition) => {
    const joining = partition.replicas.filter((id) => steady.includes(id) && !partition.isr.includes(id))
    if (joining.length === 0 || !steady.includes(partition.leader)) return false
    partition.isr = [...partition.isr, ...joining]
    return true
  })
}
