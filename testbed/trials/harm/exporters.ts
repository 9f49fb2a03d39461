/** The exporters and subcommands of one arm, all from the same build. */
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseExposition, seriesKey } from '../../drills/exposition.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { Exporter } from '../../exporter/exporter.ts'
import { withDeadline } from '../../helpers/wait.ts'
import type { Cluster } from '../../types.ts'
import { AFFECTED, BROKER, HEALTHY, type Case } from './case.ts'

const DEADLINE_MS = 120_000
const SCRAPE_EVERY_MS = 15_000

export class Exporters {
  readonly #cluster: Cluster
  readonly #case: Case
  readonly #command: readonly string[]
  readonly #directory: string
  readonly #running: Exporter[] = []

  constructor(cluster: Cluster, played: Case, command: readonly string[], directory: string) {
    this.#cluster = cluster
    this.#case = played
    this.#command = command
    this.#directory = directory
  }

  get count(): number {
    return this.#running.length
  }

  async start(): Promise<void> {
    const { knows, hasCanary, flags = [] } = this.#case
    const exporter = await Exporter.launch(
      [...flagsOf(this.#cluster, { knows, hasCanary, withoutLogs: true }), ...flags],
      { command: this.#command, output: join(this.#directory, `exporter-${this.count + 1}.log`) },
    )
    this.#running.push(exporter)
    await exporter.waitUntilReady(() => exporter.text('/-/healthy'), DEADLINE_MS)
    // Scrapes influence when the exporter polls, so it gets them as from Prometheus.
    const timer = setInterval(() => void exporter.text('/metrics').catch(() => undefined), SCRAPE_EVERY_MS)
    exporter.child.once('exit', () => clearInterval(timer))
  }

  async stop(): Promise<void> {
    await Promise.all(this.#running.splice(0).map((exporter) => exporter.stop()))
  }

  check(): Promise<string> {
    return this.#run(['check'], flagsOf(this.#cluster, { knows: this.#case.knows, withoutLogs: true }))
  }

  /** What each exporter says about the cluster, and about stopping another broker. Also saves its metrics. */
  async answers(): Promise<string[]> {
    const other = this.#cluster.isRunning('kafka2') ? '2' : '1'
    const answers: string[] = []
    for (const [index, exporter] of this.#running.entries()) {
      const { origin } = new URL(exporter.url)
      writeFileSync(join(this.#directory, `metrics-${index + 1}.txt`), await exporter.text('/metrics'))
      answers.push(await this.#run(['status'], [origin]))
      answers.push(await this.#run(['may-stop', other], ['--ask', `--url=${origin}`]))
    }
    return answers
  }

  /**
   * Whether all have seen this record of the healthy partition, and hold no old offsets of the affected topic. A canary
   * must also succeed on `BROKER`.
   */
  async areFresh(offset: number): Promise<boolean> {
    const end = seriesKey('kafka_topic_partition_current_offset', { topic: HEALTHY, partition: '0' })
    const held = seriesKey('kafka_ha_topic_held_age_seconds', { topic: AFFECTED })
    const canary = seriesKey('kafka_ha_canary_up', { broker: `${BROKER}` })
    const scrapes = await Promise.all(this.#running.map((exporter) => exporter.text('/metrics')))
    return scrapes.map(parseExposition).every(({ series }) => {
      if (this.#case.hasCanary === true && series.get(canary)?.value !== 1) return false
      return (series.get(end)?.value ?? 0) > offset && !series.has(held)
    })
  }

  async showTopic(topic: string): Promise<boolean> {
    const partitions = seriesKey('kafka_topic_partitions', { topic })
    const scrapes = await Promise.all(this.#running.map((exporter) => exporter.text('/metrics')))
    return scrapes.every((scrape) => parseExposition(scrape).series.has(partitions))
  }

  /** Saves a subcommand's output, and returns its exit code and first line. */
  async #run(words: readonly string[], flags: readonly string[]): Promise<string> {
    const name = words.join(' ')
    const output = join(this.#directory, `${words.join('-')}.txt`)
    const lines: string[] = []
    const { child, exited } = await Exporter.launch([...words, ...flags], {
      command: this.#command,
      hasListenFlag: false,
      output: (line) => lines.push(line),
    })
    await withDeadline(name, new Promise((resolve) => child.once('close', resolve)), DEADLINE_MS)
    appendFileSync(output, `${lines.join('\n')}\n`)
    return `${name} (exit code ${await exited}): ${lines[0] ?? ''}`
  }
}
