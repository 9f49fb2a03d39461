/** Runs the exporter's sources and store in this process, and times their polls. */
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import type { Facts } from '../../src/model/view.ts'
import type { Source } from '../../src/collect/sources/source.ts'
import type { State } from '../../src/engine/store.ts'
import { startFakeCluster } from '../../testbed/fake-kafka/cluster/start.ts'
import type * as partsModule from './parts.ts'
import type { Scenario } from './scenarios.ts'
import { cpuMsSince } from '../../testbed/helpers/cpu.ts'

/** Bundle the sources as the build does, to measure the code that users run. */
const bundle = new URL('../../dist/bench-refresh.js', import.meta.url)
await build({
  entryPoints: [fileURLToPath(new URL('parts.ts', import.meta.url))],
  outfile: fileURLToPath(bundle),
  bundle: true,
  packages: 'external',
  format: 'esm',
  platform: 'node',
})
const parts = (await import(bundle.href)) as typeof partsModule
const { systemClock: clock, sources, Store } = parts
const { ConfigsSource, GroupsSource, LivenessSource, OffsetsSource, ReassignmentsSource, TopologySource } = parts

/** Generous limits, so that a slow poll is measured instead of aborted. */
const relaxedLimits = { deadlineMs: 60_000, maxAgeMs: 600_000 }

type Refreshed = 'liveness' | 'topology' | 'offsets' | 'groups' | 'reassignments' | 'configs'

/** The exporter's sources and store, without the runner: the benchmark triggers each poll. */
export class Exporter {
  readonly #store: partsModule.Store
  readonly #sources: { readonly [Name in Refreshed]: Source<Facts[Name]> }
  readonly #busy: () => number

  constructor(ports: readonly number[]) {
    const bootstrapServers = ports.map((port) => ({ host: '127.0.0.1', port }))
    const connection = { clientId: 'bench', tls: undefined, authenticator: undefined }
    const store = new Store({
      clock,
      bootstrapServers: bootstrapServers.map(({ host, port }) => `${host}:${port}`),
      brokerRetentionMs: 3_600_000,
    })
    const counters = {
      liveness: store.addSource('liveness', relaxedLimits.maxAgeMs),
      topology: store.addSource('topology', relaxedLimits.maxAgeMs),
      offsets: store.addSource('offsets', relaxedLimits.maxAgeMs),
      groups: store.addSource('groups', relaxedLimits.maxAgeMs),
      reassignments: store.addSource('reassignments', relaxedLimits.maxAgeMs),
      configs: store.addSource('configs', relaxedLimits.maxAgeMs),
    }
    const nothing = (): void => undefined
    const paceOf = (name: Refreshed): typeof sources.topology.pace => ({ ...sources[name].pace, ...relaxedLimits })
    this.#store = store
    this.#sources = {
      liveness: new LivenessSource({
        bootstrapServers,
        connection,
        clock,
        counters: counters.liveness,
        pace: sources.liveness.pace,
        trigger: nothing,
        alert: nothing,
      }),
      topology: new TopologySource({
        bootstrapServers,
        connection,
        clock,
        counters: counters.topology,
        pace: paceOf('topology'),
      }),
      offsets: new OffsetsSource({
        connection,
        clock,
        counters: counters.offsets,
        topologyIsStale: nothing,
        pace: paceOf('offsets'),
      }),
      groups: new GroupsSource({
        connection,
        clock,
        counters: counters.groups,
        wantsGroup: () => true,
        pace: paceOf('groups'),
      }),
      reassignments: new ReassignmentsSource({
        connection,
        counters: counters.reassignments,
        pace: paceOf('reassignments'),
      }),
      configs: new ConfigsSource({
        connection,
        clock,
        counters: counters.configs,
        isQuorumLost: () => false,
        pace: paceOf('configs'),
      }),
    }
    this.#busy = () => counters.topology.takeBusyMs() + counters.offsets.takeBusyMs()
  }

  get state(): State {
    return this.#store.state
  }

  /** The busy time that the sources have recorded since the previous call. */
  takeBusyMs(): number {
    return this.#busy()
  }

  /** The number of requests that a source has sent to one API so far. */
  sent(source: Refreshed, api: string): number {
    return this.state.sources.get(source)?.sent.get(api) ?? 0
  }

  /** Polls one source and passes the result to the store, as the runner does. */
  async poll<Name extends Refreshed>(name: Name): Promise<Facts[Name] | undefined> {
    const startedAt = clock()
    const fact = await this.#sources[name].observe({ signal: AbortSignal.timeout(120_000), view: this.state.view })
    this.#store.accept(name, {
      startedAt,
      tookMs: clock().mono - startedAt.mono,
      fact,
      failure: undefined,
    })
    return fact
  }

  close(): void {
    for (const source of Object.values(this.#sources)) void source.close?.()
  }
}

/** One refresh: a topology poll and an offsets poll, including the store's work. Times are in ms. */
export interface Refresh {
  readonly wall: number
  /** Processor time of the whole process, garbage collection included. */
  readonly cpu: number
  /** The CPU time of the longest slice of the event loop. Unlike wall time, it does not depend on the machine's load. */
  readonly gap: number
  /** The busy time that the sources recorded. The runner pauses for ten times as long. */
  readonly busy: number
  readonly metadata: number
  readonly listOffsets: number
  readonly probes: number
}

export interface Row {
  readonly refreshes: readonly Refresh[]
  /** Resident memory at the end, in bytes. */
  readonly rss: number
  /** The number of partitions with a known log end offset after the last refresh. */
  readonly known: number
}

/** Unmeasured refreshes that let the JIT compiler optimize the code, as in a long-running process. */
const warmUps = 6

/** Measures one scenario against a new fake cluster. */
export async function measure(
  scenario: Scenario,
  shape: { readonly brokers: number; readonly partitions: number; readonly versions: string },
  rounds: number,
): Promise<Row> {
  const fake = await startFakeCluster({ ...shape, ...scenario.flags })
  const exporter = new Exporter(fake.ports)
  try {
    for (const command of scenario.first(shape.brokers)) await fake.send(command)
    const change = async (): Promise<void> => {
      for (const command of scenario.between) await fake.send(command)
    }
    await refresh(exporter, change)
    for (const command of scenario.then(shape.brokers)) await fake.send(command)
    const refreshes: Refresh[] = []
    for (let i = 0; i < warmUps + rounds; i++) {
      await change()
      refreshes.push(await refresh(exporter, change))
    }
    const known = exporter.state.view.offsets?.value.latest.reduce((sum, end) => sum + (Number.isNaN(end) ? 0 : 1), 0)
    return { refreshes: refreshes.slice(warmUps), rss: process.memoryUsage.rss(), known: known ?? 0 }
  } finally {
    exporter.close()
    await fake.stop()
  }
}

/** One measurement takes two refreshes, one for time and one for the event loop. `between` runs between them. */
async function refresh(exporter: Exporter, between: () => Promise<void>): Promise<Refresh> {
  const probed = exporter.sent('liveness', 'Metadata')
  // Each poll probes half of the brokers, so two polls probe all of them.
  await exporter.poll('liveness')
  await exporter.poll('liveness')
  const probes = exporter.sent('liveness', 'Metadata') - probed

  const metadata = exporter.sent('topology', 'Metadata')
  const listOffsets = exporter.sent('offsets', 'ListOffsets')
  exporter.takeBusyMs()
  const startedAt = performance.now()
  const cpu = process.cpuUsage()
  await exporter.poll('topology')
  await exporter.poll('offsets')
  const used = cpuMsSince(cpu)
  const wall = performance.now() - startedAt
  const asked = {
    metadata: exporter.sent('topology', 'Metadata') - metadata,
    listOffsets: exporter.sent('offsets', 'ListOffsets') - listOffsets,
    probes,
  }
  const busy = exporter.takeBusyMs()
  await between()
  const again = async (): Promise<void> => {
    await exporter.poll('topology')
    await exporter.poll('offsets')
  }
  return { wall, cpu: used, gap: await longestSlice(again), busy, ...asked }
}

/**
 * The CPU time of the longest event loop slice during `work`, in ms. The measurement keeps the loop spinning, so time
 * nothing else meanwhile.
 */
export async function longestSlice(work: () => Promise<unknown>): Promise<number> {
  let longest = 0
  let last = process.cpuUsage()
  let next: NodeJS.Immediate
  const onSlice = (): void => {
    longest = Math.max(longest, cpuMsSince(last))
    last = process.cpuUsage()
    next = setImmediate(onSlice)
  }
  next = setImmediate(onSlice)
  await work()
  await new Promise(setImmediate)
  clearImmediate(next)
  return longest
}
