/** Six real brokers with small disks, the producers that fill them, and an operator who follows the printed steps. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status, StepStatus } from '../../../src/answers/status/status-json.ts'
import { kafkaShell } from '../../clients/kafka-scripts.ts'
import { writeRandom } from '../../clients/kcat.ts'
import { startCluster } from '../../cluster.ts'
import { SmallDisk } from '../../drills/small-disk.ts'
import { Exporter } from '../../exporter/exporter.ts'
import type { Cluster } from '../../types.ts'

export const MB = 1_000_000
export const DEADLINE_MS = 300_000
export const PAGE = 'KafkaDiskAlmostFull'
/** How long before the crash a disk that fills in 20 minutes must page. */
export const MIN_NOTICE_SECONDS = 600
const BROKERS = [1, 2, 3, 4, 5, 6]
const WRITE_EVERY_MS = 2_000

export class Site {
  readonly findings: string[] = []
  readonly cluster: Cluster
  readonly shell: (lines: readonly string[]) => Promise<string>
  readonly #out: string
  readonly #disks = new Map(BROKERS.map((id) => [id, new SmallDisk(id)]))
  readonly #writers = new Map<string, NodeJS.Timeout>()
  readonly #startedAt = performance.now()

  private constructor(cluster: Cluster, shell: Site['shell'], out: string) {
    this.cluster = cluster
    this.shell = shell
    this.#out = out
  }

  /** Brokers 1 to 3 are also the controllers. */
  static async start(kafka: string, out: string): Promise<Site> {
    const options = { nodes: BROKERS.length, coordinators: 3, quickStart: true, copiesStorage: true }
    const cluster = await startCluster({ kafka, mode: 'kraft', ...options })
    const site = new Site(cluster, await kafkaShell(cluster), out)
    await Promise.all(BROKERS.map((id) => cluster.act('kill', `kafka${id}`)))
    for (const disk of site.#disks.values()) await disk.mount(cluster)
    await Promise.all(BROKERS.map((id) => cluster.act('start', `kafka${id}`)))
    return site
  }

  async destroy(): Promise<void> {
    this.stopWriters()
    const running = BROKERS.filter((id) => this.isRunning(id))
    await Promise.all(running.map((id) => this.cluster.act('kill', `kafka${id}`)))
    for (const disk of this.#disks.values()) disk.unmount(this.cluster)
    await this.cluster.destroy()
  }

  print(text: string): void {
    console.log(`${String(Math.round((performance.now() - this.#startedAt) / 1_000)).padStart(5)} s  ${text}`)
  }

  check(claim: string, holds: boolean, seen = ''): void {
    this.print(`${holds ? 'ok' : 'FAILED'}: ${claim}${seen === '' ? '' : ` (${seen})`}`)
    if (!holds) this.findings.push(claim)
  }

  isRunning(broker: number): boolean {
    return this.cluster.isRunning(`kafka${broker}`)
  }

  disk(broker: number): SmallDisk {
    return this.#disks.get(broker) ?? new SmallDisk(broker)
  }

  freeBytes(broker: number): number {
    return this.disk(broker).freeBytes(this.cluster)
  }

  leave(broker: number, freeBytes: number): Promise<void> {
    return this.disk(broker).leave(this.cluster, freeBytes)
  }

  write(topic: string, bytes: number, timeoutMs?: number): Promise<boolean> {
    return writeRandom(this.cluster, topic, bytes, timeoutMs)
  }

  /** Keeps writing, whatever Kafka responds. */
  startWriter(topic: string, bytesPerSecond: number): void {
    const write = (): void => void this.write(topic, (bytesPerSecond * WRITE_EVERY_MS) / 1_000, 10_000)
    this.#writers.set(topic, setInterval(write, WRITE_EVERY_MS))
  }

  stopWriters(topics: readonly string[] = [...this.#writers.keys()]): void {
    for (const topic of topics) clearInterval(this.#writers.get(topic))
  }

  async launch(name: string): Promise<Exporter> {
    const flags = this.cluster.bootstrap.map((address) => `--kafka.server=${address}`)
    const from = performance.now()
    const exporter = await Exporter.launch(flags, { name, output: join(this.#out, `${name}.log`) })
    // In its first seconds, an exporter has not read the disks yet.
    const hasReadDisks = async (): Promise<boolean> =>
      (await exporter.text('/metrics')).includes('\nkafka_ha_log_dir_usable_bytes{')
    await exporter.waitUntilReady(hasReadDisks, DEADLINE_MS)
    this.print(`${name} has read the disks after ${((performance.now() - from) / 1_000).toFixed(1)} s`)
    return exporter
  }

  /**
   * Carries out the steps in their order. Given a command, the operator runs it and leaves the producers running.
   * Making room adds `roomBytes` to the disk.
   */
  async follow(steps: readonly StepStatus[], roomBytes: number): Promise<void> {
    for (const step of steps) {
      const { action, kind, targets, text, why } = step
      this.print(`step: ${text} ${why}`)
      // A controller is named by its address, and starts with its broker.
      const ids = targets.map(
        (target) =>
          this.cluster.controllers.find(({ host, port }) => `${host}:${port}` === target)?.id ?? Number(target),
      )
      const [command] = commandsOf(step)
      if (action === 'limit_writes' && command !== undefined) await this.shell([command])
      else if (action === 'limit_writes') this.stopWriters(targets)
      else if (action === 'make_room') for (const id of ids) await this.leave(id, this.freeBytes(id) + roomBytes)
      else if (action === 'start' && kind !== 'topic')
        await Promise.all(ids.filter((id) => !this.isRunning(id)).map((id) => this.cluster.act('start', `kafka${id}`)))
      else this.check('the operator knows the step', action === 'wait', text)
    }
  }
}

export function commandsOf({ why }: StepStatus): readonly string[] {
  return [...why.matchAll(/`([^`]+)`/g)].map(([, command = '']) => command)
}

export async function statusOf(exporter: Exporter): Promise<Status> {
  return (await exporter.json('/api/v1/status')) as Status
}

export const pause = (seconds: number): Promise<void> => sleep(seconds * 1_000)
