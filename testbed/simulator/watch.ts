/** The exporter's process in a story: its start with its sources, a reload, and a restart. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Prng } from '../helpers/prng.ts'
import { Exporter } from './exporter.ts'
import type { Restart } from './invariants/restart.ts'
import { stepMs } from './kafka/cluster.ts'
import { Pollers } from './sources/pollers.ts'
import { brokerAddress, instantAt, isBootstrapServer } from './sources/world.ts'
import { canaryTopic, type ExporterRestart } from './story.ts'
import type { Truth } from './truth.ts'

export class Watch {
  /** The exporter, and its twin in a story with a reload. Empty while the exporter is down. */
  readonly exporters: Exporter[] = []
  pollers: Pollers
  readonly #truth: Truth
  readonly #newPollers: () => Pollers
  readonly #directory = mkdtempSync(join(tmpdir(), 'simulator-state-'))
  #files = 0
  #hasCanary = false
  #restart: { readonly at: number; readonly stopped: Exporter; readonly keepsState: boolean } | undefined

  constructor(truth: Truth, random: Prng, isCoarse: boolean) {
    this.#truth = truth
    this.#newPollers = () => new Pollers(truth.cluster, random, isCoarse)
    this.pollers = this.#newPollers()
  }

  /**
   * Starts the exporter and, with `hasTwin`, a twin that gets the same facts but starts with the settings that the
   * reload will bring. A restart ends the twin.
   */
  start(hasTwin: boolean): void {
    const { isCanaryWriting } = this.#truth.cluster
    this.#hasCanary = isCanaryWriting
    this.#add(isCanaryWriting)
    if (hasTwin) this.#add(!isCanaryWriting)
    this.pollers.start()
  }

  #add(hasCanary: boolean): Exporter {
    const [{ cluster }, { pollers }] = [this.#truth, this]
    const exporter = new Exporter({
      clock: () => instantAt(pollers.now),
      bootstrapServers: cluster.brokers
        .filter(({ id }) => isBootstrapServer(cluster, id))
        .map(({ id }) => brokerAddress(id)),
      canaryTopic: hasCanary ? canaryTopic : undefined,
      refresh: (readTwice) => pollers.refresh(readTwice),
      stateFile: this.#newFile(),
      keepsJournal: this.exporters.length === 0,
    })
    this.exporters.push(exporter)
    pollers.exporters.push(exporter)
    return exporter
  }

  reload(): void {
    const [{ cluster }, [exporter]] = [this.#truth, this.exporters]
    this.#hasCanary = !this.#hasCanary
    if (exporter === undefined) return
    cluster.isCanaryWriting = this.#hasCanary
    this.#truth.canarySince = cluster.now + stepMs
    this.pollers.setCanary(this.#hasCanary)
    exporter.reload(this.#hasCanary ? canaryTopic : undefined)
  }

  stop({ downSeconds, keepsState }: ExporterRestart): void {
    const [{ cluster }, [stopped]] = [this.#truth, this.exporters.splice(0)]
    if (stopped === undefined) return
    cluster.isCanaryWriting = false
    this.#restart = { at: cluster.now + (downSeconds + 1) * stepMs, stopped, keepsState }
  }

  /** Returns whether a new process has started in this second. */
  async restartIfDue(onRestored: (restart: Restart) => void): Promise<boolean> {
    const { cluster } = this.#truth
    if (this.#restart === undefined || cluster.now < this.#restart.at) return false
    const [{ stopped, keepsState }, before] = [this.#restart, this.pollers]
    this.#restart = undefined
    cluster.isCanaryWriting = this.#hasCanary
    cluster.watchedSince = cluster.now
    this.#truth.noteRestart(before.now, keepsState)
    this.pollers = this.#newPollers()
    const started = this.#add(this.#hasCanary)
    this.pollers.register()
    if (keepsState) {
      onRestored(await this.#handOver(stopped, started))
      this.pollers.brokers.rememberAddresses(before.brokers)
    }
    this.pollers.pollFirst()
    return true
  }

  /** Few stories restart the exporter after an incident has finished, so each story ends with a restart. */
  async restartAtEnd(): Promise<Restart> {
    const [stopped] = this.exporters
    if (stopped === undefined || stopped.incidents().every(({ until }) => until === undefined))
      return { before: [], after: [] }
    return this.#handOver(stopped, this.#add(this.#hasCanary))
  }

  close(): void {
    rmSync(this.#directory, { recursive: true })
  }

  /**
   * Passes the state file from the stopped exporter to the new one. The stopped exporter's clock has not advanced, so
   * it writes the file as it would have at its exit.
   */
  async #handOver(stopped: Exporter, started: Exporter): Promise<Restart> {
    const path = this.#newFile()
    // Reading the reports judges again, which extends their timelines. So they are read before the file is written.
    const before = stopped.incidents()
    await stopped.saveState(path)
    await started.loadState(path)
    started.messages.push(...stopped.messages)
    return { before, after: started.incidents() }
  }

  #newFile(): string {
    return join(this.#directory, `${++this.#files}.json`)
  }
}
