/**
 * The product's own `createCluster` on a clock that the caller steps. The simulator, the replay and `bench month` share
 * it, so they test the wiring that is shipped. Without `createSources`, the caller supplies the facts, and no socket is
 * opened.
 */
import { pino } from 'pino'
import type { Config } from '../../src/config/config.ts'
import { loadConfig } from '../../src/config/load.ts'
import type { Store } from '../../src/engine/store.ts'
import type { Clock } from '../../src/model/time/instant.ts'
import { createCluster, type ClusterDeps, type Sources, type WatchedCluster } from '../../src/server/cluster.ts'

export interface SteppedSetup extends Pick<ClusterDeps, 'onJournal' | 'salt' | 'createSources'> {
  readonly clock: Clock
  /** Supplies the fresh facts that a turn or a restart plan waits for. */
  readonly refresh?: () => Promise<void>
  readonly log?: (level: string, message: string, fields: object) => void
  /** Gets the body of each request to the webhook. */
  readonly webhook?: (body: unknown) => void
}

export const build = { version: '0.0.0', revision: 'replay', node: 'replay' }
const webhookFlags = ['--alert.webhook=http://webhook.invalid/', '--web.external-url=http://exporter.invalid']
/**
 * A generous deadline for disk operations: those deadlines run in real time, and a busy machine must not change a
 * result.
 */
const diskDeadlineMs = 60_000

/** Adds a webhook to the flags. `configFile` is the text of the file that `--config.file` names. */
export function configOf(flags: readonly string[], configFile = ''): Config {
  const loaded = loadConfig([...flags, ...webhookFlags], {}, () => Buffer.from(configFile))
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded.config
}

export class SteppedExporter {
  readonly cluster: WatchedCluster
  /** Takes the facts that the sources would report. */
  readonly store: Store
  readonly #setup: SteppedSetup
  #error: string | undefined

  constructor(config: Config, setup: SteppedSetup) {
    const { clock, salt = 'stepped', onJournal, refresh = () => Promise.resolve() } = setup
    this.#setup = setup
    let store: Store | undefined
    this.cluster = createCluster(config, {
      clock,
      salt,
      onJournal,
      build,
      logger: pino({ hooks: { logMethod: (line, _, level) => this.#log(level, line) } }, { write: () => undefined }),
      onOtherCluster: () => undefined,
      createSources: (initial, created, deps) => {
        store = created
        return setup.createSources?.(initial, created, deps) ?? { ...idleSources, refresh }
      },
    })
    if (store === undefined) throw new Error('the cluster has created no sources')
    this.store = store
    this.#interceptWebhook()
  }

  /** Throws if the product has logged an internal error, which a real process would survive. */
  async tick(): Promise<void> {
    await this.cluster.tick()
    this.throwIfFailed()
  }

  /** Applies a new configuration, without waiting for sources that restart. */
  reload(config: Config): void {
    void this.cluster.reconfigure(config)
    this.#interceptWebhook()
  }

  async restore(): Promise<void> {
    await this.cluster.restore()
    this.throwIfFailed()
  }

  async saveState(): Promise<void> {
    await this.cluster.saveState(diskDeadlineMs)
    this.throwIfFailed()
  }

  async stop(): Promise<void> {
    await this.cluster.stop()
    await this.saveState()
  }

  async takeTurn(query: string, name: string): ReturnType<WatchedCluster['view']['takeTurn']> {
    const { signal } = new AbortController()
    const answer = await this.cluster.view.takeTurn(new URLSearchParams(query), { name, signal })
    if (answer?.answer === 'yes') await this.saveState()
    return answer
  }

  async releaseTurn(query: string, name: string): ReturnType<WatchedCluster['view']['releaseTurn']> {
    const answer = await this.cluster.view.releaseTurn(new URLSearchParams(query), { name })
    if (answer?.answer === 'released') await this.saveState()
    return answer
  }

  /**
   * Runs `read` against a single judgement. Otherwise each may-stop query would judge again, which takes a third of a
   * replay's time.
   */
  atOneInstant<Result>(read: () => Result): Result {
    const { store } = this
    const tick = Reflect.get(store, 'tick')
    store.tick()
    store.tick = () => undefined
    try {
      return read()
    } finally {
      store.tick = tick
    }
  }

  #interceptWebhook(): void {
    for (const { endpoint } of this.cluster.directAlerts()?.receivers ?? []) {
      endpoint.send = ({ body }) => {
        this.#setup.webhook?.(body)
        return Promise.resolve({ ok: true, json: undefined, aheadMs: 0 })
      }
    }
  }

  #log(level: number, [fields, message]: readonly unknown[]): void {
    const label = pino.levels.labels[level] ?? ''
    if (label === 'error') this.#error ??= `${String(message)} ${JSON.stringify(fields)}`
    this.#setup.log?.(label, String(message), fields as object)
  }

  throwIfFailed(): void {
    const failure = this.#error ?? this.cluster.view.outputs().stateFileProblem?.cause
    if (failure !== undefined) throw new Error(failure)
  }
}

const idleSources: Omit<Sources, 'refresh'> = {
  canary: undefined,
  isHandingOver: false,
  start: () => undefined,
  stop: () => Promise.resolve(),
  reconfigure: () => Promise.resolve(),
  pollOnChanges: () => undefined,
  noteScrape: () => undefined,
}
