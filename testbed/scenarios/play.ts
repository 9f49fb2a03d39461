/** Plays one chain and its recovery. Each chain has new exporters and Alertmanagers, so that no alert carries over. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser } from 'playwright-core'
import { TEST_TOPIC } from '../clients/test-topic.ts'
import { clientOf } from '../clients/witness/witness.ts'
import { startTraffic } from '../harm/writes.ts'
import { waitUntil, withDeadline } from '../helpers/wait.ts'
import type { Cluster } from '../types.ts'
import type { Chain } from './chains.ts'
import { figuresOf } from './figures.ts'
import { startReader, type Build, type Reader } from './reader.ts'

const DEADLINE_MS = 300_000
const CLIENT_TIMEOUT_MS = 10_000
/** Long enough for the first scrape, and for the preferred leaders to return. */
const CALM_MS = 8_000

export interface Settings {
  readonly builds: readonly Build[]
  readonly holdMs: number
  readonly awaitsResolved: boolean
  readonly out: string
  readonly browser: Browser
}

function isCalm({ samples }: Reader): boolean {
  const lastUnrest = samples.findLast(({ level }) => level !== 'ok') ?? samples[0]
  return lastUnrest !== undefined && Date.now() - lastUnrest.at > CALM_MS
}

function isResolved(reader: Reader): boolean {
  const lastOfGroups = new Map(
    reader.messages().map((message) => [`${message.receiver} ${message.chatGroup}`, message]),
  )
  return [...lastOfGroups.values()].every(({ firing }) => firing.length === 0)
}

/** Returns the rows of the table. After an error, the caller's clean-up of the cluster ends the processes. */
export async function play(
  cluster: Cluster,
  { name, verb, phases }: Chain,
  settings: Settings,
): Promise<readonly string[]> {
  const { builds, holdMs, awaitsResolved, out, browser } = settings
  const producers = startTraffic(cluster, TEST_TOPIC)
  const stopConsumer = await startConsumer(cluster)
  const readers = await Promise.all(builds.map((build) => startReader(cluster, build, out)))
  const calm = () => waitUntil('a steady OK', () => readers.every(isCalm), DEADLINE_MS)
  const rows: string[] = []
  const measure = async (phase: string, act: () => Promise<unknown>): Promise<void> => {
    const from = Date.now()
    await act()
    const statuses = await Promise.all(readers.map((reader) => reader.status(phase)))
    await Promise.all(readers.map((reader) => reader.saveOutputs(phase, browser)))
    for (const [index, reader] of readers.entries()) {
      const { row, text } = figuresOf(
        { name: phase, from, until: Date.now() },
        reader,
        statuses[index] ?? '',
        producers,
      )
      reader.save(`${phase}-summary.txt`, text)
      console.log(`${text}${row}\n`)
      rows.push(row)
    }
  }

  await calm()
  for (const [phase, unit] of Object.entries(phases))
    await measure(phase, () => Promise.all([cluster.act(verb, unit), sleep(holdMs)]))
  await measure(`${name}-recovery`, async () => {
    await Promise.all(Object.values(phases).map((unit) => cluster.act(verb === 'cut' ? 'heal' : 'start', unit)))
    try {
      await calm()
      if (awaitsResolved) await waitUntil('all alerts to resolve', () => readers.every(isResolved), DEADLINE_MS, 1_000)
    } catch (error) {
      // The texts of a recovery that does not end are still worth saving.
      console.log(`FAILED: ${String(error)}`)
      process.exitCode = 1
    }
  })
  await Promise.allSettled([stopConsumer(), ...[...readers, ...producers].map((each) => each.stop())])
  return rows
}

/** The group makes Kafka create `__consumer_offsets`, with the reference test's single replica. */
async function startConsumer({ bootstrap }: Cluster): Promise<() => Promise<void>> {
  const retry = { retries: 30, maxRetryTime: 1_000 }
  const client = clientOf(bootstrap, { connectionTimeout: 2_000, requestTimeout: CLIENT_TIMEOUT_MS, retry })
  const consumer = client.consumer({ groupId: 'app', maxWaitTimeInMs: 1_000, retry })
  await consumer.connect()
  await consumer.subscribe({ topic: TEST_TOPIC })
  await withDeadline('consumer: join', consumer.run({ eachMessage: () => Promise.resolve() }), DEADLINE_MS)
  return () => withDeadline('consumer: stop', consumer.disconnect(), CLIENT_TIMEOUT_MS)
}
