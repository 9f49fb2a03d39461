/** An exporter with a fake cluster of its own, which counts that exporter's requests. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { commandOf, mainOf, type Exporter } from '../../testbed/exporter/exporter.ts'
import { startFakeCluster, type RunningFake } from '../../testbed/fake-kafka/cluster/start.ts'
import { atExit } from '../../testbed/helpers/at-exit.ts'
import { launchMeasured } from '../launch.ts'
import { probeFlags } from '../probe.ts'
import { limitCpu } from '../../testbed/helpers/cpu-limit.ts'
import type { OutdatedAt } from './ages.ts'
import { limitEntries } from './entries.ts'
import { options } from './options.ts'

const writeEveryMs = 500
const startsWithinMs = 60_000

interface Program {
  readonly name: string
  readonly command: readonly string[]
  /** False for kafka_exporter, which has neither our endpoints nor our log. */
  readonly isBuild: boolean
}

export interface Subject extends Program {
  readonly cluster: RunningFake
  readonly exporter: Exporter
  readonly log: readonly { readonly at: number; readonly line: string }[]
  traffic: (typeof options.traffic)[number]
  readonly outdatedAt: OutdatedAt
  /** Moves every high watermark, and leaves the log end `uncommitted` records ahead of it. */
  readonly advance: (by: number, uncommitted?: number) => Promise<unknown>
  readonly setStalled: (isStalled: boolean) => Promise<unknown>
  readonly stop: () => Promise<void>
}

/** The exporters to measure, with this build first. */
export function programs(): readonly Program[] {
  const { entries, beside, peer, heap } = options
  const build = (name: string, checkout: string, flags: readonly string[] = []): Program => {
    const [node, main] = commandOf(mainOf(checkout))
    return { name, command: [node, ...(heap ? probeFlags : []), main, ...flags], isBuild: true }
  }
  return [
    build('this build', '.', entries === 0 ? [] : [`--config.file=${writeLimits()}`]),
    ...beside.map((checkout) => build(checkout, checkout)),
    ...(peer === undefined ? [] : [{ name: 'kafka_exporter', command: [peer], isBuild: false }]),
  ]
}

function writeLimits(): string {
  const directory = mkdtempSync(join(tmpdir(), 'outage-'))
  atExit(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'exporter.yaml')
  writeFileSync(file, JSON.stringify({ group: { limits: limitEntries(options.entries, options.groups) } }))
  return file
}

export async function start(program: Program, partitions: number): Promise<Subject> {
  const { name, command, isBuild } = program
  const shape = (['topic-partitions', 'brokers', 'replicas', 'groups', 'group-commits'] as const).map(
    (flag) => [flag, options[flag]] as const,
  )
  const cluster = await startFakeCluster({ partitions, ...Object.fromEntries(shape) })
  await cluster.send({ do: 'latency', ms: options['round-trip'] })
  const log: Subject['log'][number][] = []
  const output = (line: string): void => void log.push({ at: performance.now(), line })
  const exporter = await launchMeasured(
    cluster.ports.map((port) => `--kafka.server=127.0.0.1:${port}`),
    isBuild ? { name, command, output, hasIpc: options.heap } : { name, command },
  )
  await exporter.waitUntilReady(() => exporter.text('/'), startsWithinMs)
  const removeLimit = options.cpu === undefined ? undefined : limitCpu(exporter.pid, options.cpu)
  const outdatedAt = new Map<number, number>()
  let written = 0
  let isStalled = false
  const advance: Subject['advance'] = (by, uncommitted = 0) => {
    if (by > 0) outdatedAt.set(written, Date.now())
    written += by
    return cluster.send({ do: 'advance', by, uncommitted })
  }
  const setStalled: Subject['setStalled'] = (value) => {
    isStalled = value
    return isStalled ? advance(0, 5) : advance(5)
  }
  // Traffic continues between the phases, or the groups would begin the next one as stalled.
  const writer = setInterval(() => {
    const uncommitted = subject.traffic === 'busy' ? 5 : 0
    if (subject.traffic !== 'idle' && !isStalled) void advance(100, uncommitted).catch(() => undefined)
  }, writeEveryMs)
  let stopped: Promise<void> | undefined
  const stop = async (): Promise<void> => {
    clearInterval(writer)
    await exporter.stop()
    await cluster.stop()
    removeLimit?.()
  }
  const traffic = options.traffic[0] === 'idle' ? 'idle' : 'steady'
  const subject: Subject = {
    ...program,
    cluster,
    exporter,
    log,
    traffic,
    outdatedAt,
    advance,
    setStalled,
    stop: () => (stopped ??= stop()),
  }
  return subject
}

/**
 * When the exporter logged a matching line. The log shows when it knew something, without a request that would add to
 * its work.
 */
export function loggedAt({ log }: Subject, message: RegExp, since: number): readonly number[] {
  return log.flatMap(({ at, line }) => (at >= since && message.test(line) ? [at] : []))
}
