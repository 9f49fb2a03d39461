/** The ways in which one cluster of a fleet misbehaves in bench/isolation.ts. */
import { appendFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { maxPartitionsOfMember } from '../../src/collect/sources/capacity.ts'
import type { RunningFake } from '../../testbed/fake-kafka/cluster/start.ts'
import { smallCluster, type FleetExporter, type Settings } from '../fleet/exporter.ts'
import { scrape } from '../limits/scrape.ts'
import { deadDomain } from '../../testbed/servers/name-server.ts'

export const troubled = 'troubled'

export interface Scene {
  /** The troubled cluster, in a process of its own. */
  readonly fake: RunningFake
  readonly exporter: FleetExporter
  readonly directory: string
  /** Aborted when the measurement has ended. */
  readonly signal: AbortSignal
}

export interface Case {
  readonly name: string
  /** The flags of the troubled fake cluster. */
  readonly shape: Readonly<Record<string, number>>
  readonly settings?: (directory: string) => Settings
  readonly preload?: string
  /** Causes the trouble, and may keep it up until the measurement has ended. */
  readonly trouble: (scene: Scene) => Promise<void>
  /** Matches the troubled cluster's status and metrics, which proves that the trouble has reached the exporter. */
  readonly shows: RegExp
}

const logIn = (directory: string): string => join(directory, 'server.log')
const logLine = '[2024-02-23 07:47:50,149] INFO [KafkaServer id=1] started (kafka.server.KafkaServer)\n'

const flood =
  (bytes: number) =>
  async ({ fake }: Scene) => {
    await fake.send({ do: 'flood', bytes })
  }

export const cases: readonly Case[] = [
  { name: 'none', shape: smallCluster, trouble: () => Promise.resolve(), shows: /"level":"ok"/ },
  {
    name: 'hang',
    shape: { brokers: 30, partitions: 3_000 },
    async trouble({ fake }) {
      for (let broker = 1; broker <= 30; broker++) await fake.send({ do: 'hang', broker })
    },
    shows: /reason="hung"/,
  },
  { name: 'huge-responses', shape: smallCluster, trouble: flood(250_000_000), shows: /does not fit/ },
  { name: 'endless-responses', shape: smallCluster, trouble: flood(30_000_000), shows: /reason="protocol"/ },
  {
    name: 'large-and-failing',
    shape: { brokers: 30, partitions: maxPartitionsOfMember },
    async trouble({ fake, exporter, signal }) {
      while (!signal.aborted) {
        await fake.send({ do: 'kill', broker: 3, elect: true })
        await exporter.text(`/clusters/${troubled}/`)
        await sleep(4_000)
        await fake.send({ do: 'revive', broker: 3 })
        await fake.send({ do: 'heal' })
        await Promise.all([scrape(`${exporter.url}/clusters/${troubled}/metrics`), sleep(4_000)])
      }
    },
    shows: new RegExp(`"total":${maxPartitionsOfMember}`),
  },
  {
    name: 'too-large',
    shape: { brokers: 30, partitions: 1_000_000 },
    trouble: () => Promise.resolve(),
    shows: /does not fit/,
  },
  {
    name: 'huge-log',
    shape: smallCluster,
    settings: (directory) => ({ logs: { kafka: [logIn(directory)], 'from-start': true } }),
    async trouble({ directory, signal }) {
      const megabytes = Buffer.from(logLine.repeat(100_000))
      await writeFile(logIn(directory), '')
      for (let i = 0; i < 60 && !signal.aborted; i++)
        await appendFile(logIn(directory), megabytes).then(() => sleep(200))
    },
    shows: /^kafka_ha_log_lines_total.* \d{6,}$/m,
  },
  {
    name: 'dead-name-server',
    shape: { brokers: 12, partitions: 120 },
    trouble: async ({ fake }) => {
      await fake.send({ do: 'advertise', domain: deadDomain })
    },
    shows: /reason="no_route"/,
  },
  {
    name: 'exception',
    shape: smallCluster,
    preload: new URL('throw.mjs', import.meta.url).href,
    trouble: ({ exporter }) => Promise.resolve(void process.kill(exporter.pid, 'SIGUSR2')),
    shows: /internal error/,
  },
]
