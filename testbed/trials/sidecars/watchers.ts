/** Two exporters that have only sidecars, and one that has the files, each with its own webhook. */
import { readStatus } from '../../demo/watch.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { Exporter } from '../../exporter/exporter.ts'
import { waitUntil } from '../../helpers/wait.ts'
import type { Webhook } from '../../monitoring/webhook.ts'
import type { Cluster } from '../../types.ts'

const DEADLINE_MS = 200_000

export class Watcher {
  readonly name: string
  readonly #cluster: Cluster
  readonly #webhook: Webhook
  #exporter: Exporter | undefined

  constructor(name: 'first' | 'second' | 'local', cluster: Cluster, webhook: Webhook) {
    this.name = name
    this.#cluster = cluster
    this.#webhook = webhook
  }

  get exporter(): Exporter {
    if (this.#exporter === undefined) throw new Error(`${this.name} has not been started`)
    return this.#exporter
  }

  /** Restarts the exporter without a state file, so that only the sidecars know the past. */
  async restart(): Promise<void> {
    await this.#exporter?.stop()
    const withoutLogs = this.name !== 'local'
    const flags = [
      ...flagsOf(this.#cluster, { withoutLogs }),
      withoutLogs ? '--logs.sidecar=http://{host}:10310' : '--logs.from-start',
      `--alert.webhook=${this.#webhook.url}${this.name}`,
      '--alert.wait=KafkaHaRemoteLogsNotRead=0s',
    ]
    const { directory } = this.#cluster
    this.#exporter = await Exporter.launch(flags, { ledger: directory, output: `${directory}/${this.name}.txt` })
    await this.#exporter.waitUntilReady(() => this.exporter.text('/-/ready'), DEADLINE_MS)
  }

  /** The name and the description of each alert that was sent as firing. */
  alertsSince(from: number): readonly string[] {
    return this.#webhook.deliveries
      .filter(({ receiver, at, status }) => receiver === this.name && at >= from && status === 'firing')
      .map(({ labels, annotations }) => `${labels['alertname']}: ${annotations['description']}`)
  }

  /** Waits for a string in the JSON at `path` that matches, and returns it. */
  async shows(path: string, pattern: RegExp): Promise<string> {
    return this.#first(path, pattern, async () => (await this.exporter.text(path)).match(/"(?:[^"\\]|\\.)*"/g) ?? [])
  }

  async isOk(): Promise<void> {
    const holds = async (): Promise<boolean> => (await readStatus(this.exporter.url)).level === 'ok'
    await waitUntil(`the exporter "${this.name}" to say OK`, holds, DEADLINE_MS, 1_000)
  }

  sends(from: number, pattern: RegExp): Promise<string> {
    return this.#first('an alert', pattern, () => Promise.resolve(this.alertsSince(from)))
  }

  async #first(what: string, pattern: RegExp, read: () => Promise<readonly string[]>): Promise<string> {
    let found: string | undefined
    const isFound = async (): Promise<boolean> =>
      (found = (await read()).find((text) => pattern.test(text))) !== undefined
    await waitUntil(`${String(pattern)} in ${what} of the exporter "${this.name}"`, isFound, DEADLINE_MS, 200)
    return found ?? ''
  }
}
