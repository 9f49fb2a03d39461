/** What the trial's cases share: the cluster, its clients and its exporters, and the checks on them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { startSidecar } from '../../exporter/sidecar.ts'
import { waitUntil } from '../../helpers/wait.ts'
import type { Cluster } from '../../types.ts'
import { Watcher } from './watcher.ts'
import { Writers } from './writers.ts'

const SCRAPE_EVERY_MS = 3_000

export class Stage {
  readonly failures = new Set<string>()
  readonly cluster: Cluster
  readonly writers: Writers
  /** The exporters: with the log files, with sidecars, and without logs. */
  readonly withLogs: Watcher
  readonly withSidecars: Watcher
  readonly withoutLogs: Watcher
  readonly #startedAt = performance.now()
  readonly #invariants = new Map<string, (watcher: Watcher) => boolean>()
  #isOver = false

  private constructor(cluster: Cluster, writers: Writers, watchers: readonly [Watcher, Watcher, Watcher]) {
    this.cluster = cluster
    this.writers = writers
    ;[this.withLogs, this.withSidecars, this.withoutLogs] = watchers
  }

  static async open(cluster: Cluster, flags: readonly string[], directory: string): Promise<Stage> {
    // All logs are read from their start, because a broker of Kafka 2.6 takes its first block of ids when it starts.
    const sidecars = await Promise.all(
      cluster.brokers.map(({ id }) => startSidecar(cluster, id, ['--logs.from-start'])),
    )
    const plain = [...flagsOf(cluster, { withoutLogs: true }), ...flags]
    // The exporter with sidecars gets no ZooKeeper, so that it counts producer ids from the logs alone.
    const remote = [...flagsOf(cluster, { withoutLogs: true, knows: 'brokers' }), ...flags]
    const stage = new Stage(cluster, await Writers.connect(cluster.bootstrap), [
      new Watcher('with-logs', [...flagsOf(cluster), '--logs.from-start', ...flags], directory),
      new Watcher('with-sidecars', [...remote, ...sidecars.map(({ url }) => `--logs.sidecar=${url}`)], directory),
      new Watcher('without-logs', plain, directory),
    ])
    await Promise.all(stage.watchers.map((watcher) => watcher.start()))
    stage.repeat(SCRAPE_EVERY_MS, () => stage.#scrape())
    return stage
  }

  get watchers(): readonly Watcher[] {
    return [this.withLogs, this.withSidecars, this.withoutLogs]
  }

  say(text: string): void {
    console.log(`${Math.round((performance.now() - this.#startedAt) / 1_000)} s`.padStart(7), text)
  }

  check(what: string, holds: boolean): void {
    if (holds) this.say(`ok: ${what}`)
    else this.#fail(what)
  }

  /** Waits until the test holds for each of the exporters. Rejects at the deadline. */
  async until(
    what: string,
    watchers: readonly Watcher[],
    minutes: number,
    holds: (watcher: Watcher) => boolean | Promise<boolean>,
  ): Promise<void> {
    for (const watcher of watchers)
      await waitUntil(`${watcher.name}: ${what}`, () => holds(watcher), minutes * 60_000, SCRAPE_EVERY_MS)
    this.say(`ok: ${what} (${watchers.map(({ name }) => name).join(', ')})`)
  }

  /** Fails the trial if the test is true for any scrape. Returns a function that ends the check. */
  never(what: string, isWrong: (watcher: Watcher) => boolean): () => void {
    this.#invariants.set(what, isWrong)
    return () => this.#invariants.delete(what)
  }

  /** Repeats the work until the trial is over, or the returned function is called. An error is only printed. */
  repeat(everyMs: number, work: () => Promise<unknown>): () => void {
    const loop = { isStopped: false }
    const run = async (): Promise<void> => {
      while (!this.#isOver && !loop.isStopped)
        await Promise.all([sleep(everyMs), work().catch((error: unknown) => this.say(String(error)))])
    }
    void run()
    return () => (loop.isStopped = true)
  }

  async play(cases: readonly Promise<void>[]): Promise<void> {
    await Promise.all(cases.map((each) => each.catch((error: unknown) => this.#fail(String(error)))))
  }

  async close(): Promise<void> {
    this.#isOver = true
    await Promise.all([this.writers.close(), ...this.watchers.map((watcher) => watcher.stop())])
  }

  async #scrape(): Promise<void> {
    for (const watcher of this.watchers) {
      await watcher.scrape()
      for (const [what, isWrong] of this.#invariants) if (isWrong(watcher)) this.#fail(`${watcher.name}: ${what}`)
    }
  }

  #fail(what: string): void {
    if (!this.failures.has(what)) this.say(`FAILED: ${what}`)
    this.failures.add(what)
  }
}
