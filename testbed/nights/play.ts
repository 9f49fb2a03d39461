/** Plays a random night for `analyze`: causes random faults on a real cluster, records them, and keeps the logs. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { modeOf, startCluster } from '../cluster.ts'
import { exporterLogOf, startExporter } from '../demo/exporter.ts'
import { BUILT } from '../exporter/exporter.ts'
import { Prng } from '../helpers/prng.ts'
import { createTestTopic } from '../clients/test-topic.ts'
import type { Cluster, Unit } from '../types.ts'
import type { Act, Night, Verb } from './truth.ts'

export interface Plan {
  readonly kafka: string
  readonly kraft: boolean
  readonly separateControllers: boolean
  readonly seed: number
  readonly faults: number
  /** No fault begins after this time. */
  readonly minutes: number
  readonly sessionMs: number
  readonly directory: string
}

const nodes = [1, 2, 3] as const
/** A shorter pause or network cut might go unnoticed. */
const minOutageMs = 12_000
const maxOutageMs = 35_000
/** After its repair a process gets no new fault for this long. */
const restMs = 8000
const restartTimeoutMs = 90_000
const calmMs = 15_000

/** Starts a cluster, causes the faults, and writes night.json and the logs to the plan's directory. */
export async function playNight(plan: Plan, print: (line: string) => void): Promise<Night> {
  const options = {
    kafka: plan.kafka,
    ...(plan.kraft ? { mode: 'kraft' as const } : {}),
    ...(plan.separateControllers ? { controllers: 'separate' as const } : {}),
  }
  const mode = modeOf(options)
  const from = Date.now() / 1000
  const cluster = await startCluster({ ...options, plan: 'namespaces', sessionTimeoutMs: plan.sessionMs })
  try {
    await createTestTopic(cluster)
    await cluster.createTopic({ name: 'orders', partitions: 6, replicationFactor: 3 })
    const exporter = await startExporter(withoutLogs(cluster), BUILT)
    await sleep(5000)
    const acts = await new RandomActs(cluster, plan, print).play()
    await sleep(calmMs)
    await exporter.stop()
    const night = {
      kafka: plan.kafka,
      mode,
      seed: plan.seed,
      sessionMs: plan.sessionMs,
      from,
      until: Date.now() / 1000,
    }
    keepLogs(cluster, plan.directory)
    writeFileSync(join(plan.directory, 'exporter.log.gz'), gzipSync(readFileSync(exporterLogOf(cluster))))
    const whole: Night = { ...night, acts }
    writeFileSync(join(plan.directory, 'night.json'), `${JSON.stringify(whole)}\n`)
    return whole
  } finally {
    await cluster.destroy()
  }
}

class RandomActs {
  readonly #cluster: Cluster
  readonly #plan: Plan
  readonly #print: (line: string) => void
  readonly #random: Prng
  readonly #acts: Act[] = []
  /** For each process, the time before which it must not get another fault. */
  readonly #busy = new Map<string, number>()
  readonly #processes: readonly string[]

  constructor(cluster: Cluster, plan: Plan, print: (line: string) => void) {
    this.#cluster = cluster
    this.#plan = plan
    this.#print = print
    this.#random = new Prng(plan.seed)
    this.#processes = cluster.roles.flatMap((role) => nodes.map((id) => `${role}${id}`))
  }

  async play(): Promise<Act[]> {
    const { faults, minutes } = this.#plan
    const end = Date.now() + minutes * 60_000
    const running: Promise<void>[] = []
    const watch = setInterval(() => this.#noticeDeaths(running), 500)
    for (let done = 0; done < faults && Date.now() < end;) {
      const fault = this.#drawFault()
      if (fault === undefined) {
        await sleep(500)
        continue
      }
      done++
      running.push(this.#breakAndRepair(fault.verb, fault.processes, fault.forMs))
      // A third of the faults are followed by the next one within a second.
      const share = this.#random.next()
      const eachMs = (minutes * 60_000) / faults
      await sleep(share < 0.33 ? share * 3000 : share * 1.8 * eachMs)
    }
    // Loop until the list is empty, because a process that crashes during this wait adds its restart to the list.
    while (running.length > 0) await running.shift()
    clearInterval(watch)
    return this.#acts.toSorted((a, b) => a[0] - b[0])
  }

  /** Draws a fault. Returns undefined if one of its processes is down or has only just recovered. */
  #drawFault(): { verb: Verb; processes: string[]; forMs: number } | undefined {
    const kind = this.#random.next()
    const id = this.#random.pick(nodes)
    const ofNode = this.#processes.filter((name) => name.endsWith(String(id)))
    const ofRole = (role: string): string[] => this.#processes.filter((name) => name.startsWith(role))
    const verb = this.#random.pick(['stop', 'kill', 'pause'] as const)
    const isRestart = verb !== 'pause' && this.#random.next() < 0.2
    const forMs = isRestart ? 0 : minOutageMs + this.#random.next() * (maxOutageMs - minOutageMs)
    const fault =
      kind < 0.08
        ? { verb: this.#random.pick(['stop', 'kill'] as const), processes: ofRole('kafka'), forMs }
        : kind < 0.22
          ? { verb: 'cut' as const, processes: ofNode, forMs: Math.max(forMs, minOutageMs) }
          : kind < 0.4
            ? { verb, processes: ofNode, forMs }
            : { verb, processes: [kind < 0.72 ? `kafka${id}` : this.#random.pick(this.#processes)], forMs }
    return fault.processes.every((name) => (this.#busy.get(name) ?? 0) < Date.now()) ? fault : undefined
  }

  async #breakAndRepair(verb: Verb, processes: readonly string[], forMs: number): Promise<void> {
    for (const name of processes) this.#busy.set(name, Infinity)
    this.#print(`${verb} ${processes.join(' ')} for ${Math.round(forMs / 1000)} s`)
    if (verb === 'cut') await this.#cable('cut', processes)
    // Stop a node's broker before its coordinator, as an operator would.
    else if (verb === 'stop' && new Set(processes.map((name) => name.at(-1))).size === 1)
      for (const name of processes.toReversed()) await this.#act(verb, name)
    else await Promise.all(processes.map((name) => this.#act(verb, name)))
    await sleep(forMs)
    if (verb === 'cut') await this.#cable('heal', processes)
    else if (verb === 'pause') for (const name of processes) await this.#act('resume', name)
    else await Promise.all(processes.map((name) => this.#start(name)))
    this.#print(`repaired ${processes.join(' ')}`)
    for (const name of processes) this.#busy.set(name, Date.now() + restMs)
  }

  async #cable(verb: 'cut' | 'heal', processes: readonly string[]): Promise<void> {
    this.#note(verb, ...processes)
    await this.#cluster.act(verb, `node${Number(processes[0]?.at(-1))}`)
  }

  async #act(verb: Verb, name: string): Promise<void> {
    this.#note(verb, name)
    try {
      await this.#cluster.act(verb as 'stop', name as Unit)
    } catch (error) {
      this.#print(`${verb} ${name}: ${messageOf(error)}`)
      if (verb === 'stop' && this.#cluster.isRunning(name as Unit)) await this.#act('kill', name)
    }
  }

  /** Retries the start, because a broker exits or blocks while ZooKeeper or the KRaft quorum is down. */
  async #start(name: string): Promise<void> {
    this.#note('start', name)
    const end = Date.now() + restartTimeoutMs
    while (Date.now() < end) {
      try {
        if (!this.#cluster.isRunning(name as Unit)) await this.#cluster.act('start', name as Unit)
        this.#note('up', name)
        return
      } catch (error) {
        this.#print(`start ${name}: ${messageOf(error)}`)
        await sleep(1000)
      }
    }
    this.#print(`${name} did not come back`)
  }

  /** Restarts processes that have exited by themselves, as a broker may when its disk or coordinator fails. */
  #noticeDeaths(running: Promise<void>[]): void {
    for (const name of this.#processes) {
      if (this.#busy.get(name) === Infinity || this.#cluster.isRunning(name as Unit)) continue
      this.#busy.set(name, Infinity)
      this.#note('died', name)
      this.#print(`${name} exited by itself`)
      running.push(this.#start(name).then(() => void this.#busy.set(name, Date.now() + restMs)))
    }
  }

  #note(verb: Verb, ...processes: string[]): void {
    for (const name of processes) this.#acts.push([Date.now() / 1000, verb, name])
  }
}

const messageOf = (error: unknown): string =>
  error instanceof Error ? (error.message.split('\n')[0] ?? '') : String(error)

/** Hides the log files from the exporter, so that its own log reflects only what it learns through the APIs. */
const withoutLogs = (cluster: Cluster): Cluster => {
  const without = <Server>(servers: readonly Server[]): readonly Server[] =>
    servers.map((server) => ({ ...server, logFiles: [] }))
  const { brokers, zookeepers, controllers } = cluster
  return { ...cluster, brokers: without(brokers), zookeepers: without(zookeepers), controllers: without(controllers) }
}

/** Saves each server's log files, compressed, in one directory per server. The log cleaner's file is skipped. */
export function keepLogs({ brokers, zookeepers, controllers }: Cluster, directory: string): void {
  const directories = new Set(
    [...brokers, ...zookeepers, ...controllers].flatMap(({ logFiles }) => logFiles.map(dirname)),
  )
  for (const logs of directories) {
    const server = logs.split('/').at(-2) ?? ''
    mkdirSync(join(directory, server), { recursive: true })
    for (const name of readdirSync(logs)) {
      if (!/^(server|controller|state-change|zookeeper)\.log/.test(name)) continue
      const text = readFileSync(join(logs, name))
      if (text.length > 0) writeFileSync(join(directory, server, `${name}.gz`), gzipSync(text))
    }
  }
}
