/** Plays one chain and its recovery. Each chain has new exporters and Alertmanagers, so that no alert carries over. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser } from 'playwright-core'
import { TEST_TOPIC } from '../../clients/test-topic.ts'
import { clientOf } from '../../clients/witness/witness.ts'
import { startTraffic } from '../harm/writes.ts'
import { waitUntil, withDeadline } from '../../helpers/wait.ts'
import type { Cluster, Unit } from '../../types.ts'
import type { Chain } from './chains.ts'
import { startChat, type Chat } from './chat.ts'
import { figuresOf } from './figures.ts'
import { drawBoth, type Studio } from './pictures.ts'
import { startReader, type Build, type Reader } from './reader.ts'

const DEADLINE_MS = 300_000
const CLIENT_TIMEOUT_MS = 10_000
/** Long enough for the first scrape, and for the preferred leaders to return. */
const CALM_MS = 8_000
/** The nodes on which the exporters run. Node 1 fails first in every chain, and node 3 never does. */
const EXPORTER_NODES = [1, 3]

export interface Settings {
  readonly builds: readonly Build[]
  readonly holdMs: number
  readonly awaitsResolved: boolean
  readonly out: string
  /** Each build has exporters on two of the nodes. */
  readonly isOnNodes: boolean
  readonly browser: Browser | undefined
  /** Set if the first build's dashboard and page are drawn in each phase. */
  readonly studio: Studio | undefined
}

/** The exporters of one build, and the chat that they feed together. */
interface Site {
  readonly readers: readonly Reader[]
  readonly chat: Chat
}

async function startSite(cluster: Cluster, build: Build, { isOnNodes, out }: Settings): Promise<Site> {
  const nodes = isOnNodes ? EXPORTER_NODES : [undefined]
  const readers = await Promise.all(nodes.map((node) => startReader(cluster, build, out, node)))
  const targets = readers.map(({ target }) => target)
  return { readers, chat: await startChat(cluster, build.checkout, targets) }
}

function isCalm({ samples }: Reader): boolean {
  const lastUnrest = samples.findLast(({ level }) => level !== 'ok') ?? samples[0]
  return lastUnrest !== undefined && Date.now() - lastUnrest.at > CALM_MS
}

function isResolved({ chat }: Site): boolean {
  const lastOfGroups = new Map(chat.messages().map((message) => [`${message.receiver} ${message.chatGroup}`, message]))
  return [...lastOfGroups.values()].every(({ firing }) => firing.length === 0)
}

/** Returns the rows of the table. After an error, the caller's clean-up of the cluster ends the processes. */
export async function play(
  cluster: Cluster,
  { name, verb, phases }: Chain,
  settings: Settings,
): Promise<readonly string[]> {
  const { builds, holdMs, awaitsResolved, browser, studio, out } = settings
  const producers = startTraffic(cluster, TEST_TOPIC)
  const stopConsumer = await startConsumer(cluster)
  const sites = await Promise.all(builds.map((build) => startSite(cluster, build, settings)))
  const readers = sites.flatMap((site) => site.readers)
  const diesWith = (unit: Unit): readonly Reader[] =>
    verb === 'cut' ? [] : readers.filter(({ node }) => node !== undefined && unit === `node${node}`)
  const calm = () => waitUntil('a steady OK', () => readers.every(isCalm), DEADLINE_MS)
  const rows: string[] = []
  const draw = async (phase: string): Promise<void> => {
    const [prometheus, target] = [sites[0]?.chat.prometheus, readers[0]?.target]
    if (studio === undefined || prometheus === undefined) return
    await drawBoth(studio, { prometheus, exporter: `http://${target}/` }, join(out, phase))
  }
  const measure = async (phase: string, act: () => Promise<unknown>): Promise<void> => {
    const from = Date.now()
    await act()
    const statuses = await Promise.all(readers.map((reader) => reader.status(phase)))
    await draw(phase)
    const reports = await Promise.all(readers.map((reader) => reader.saveOutputs(phase, browser)))
    for (const [index, reader] of readers.entries()) {
      const messages = sites.find((site) => site.readers.includes(reader))?.chat.messages() ?? []
      const { row, text } = figuresOf(
        { name: phase, from, until: Date.now() },
        reader,
        { status: statuses[index] ?? '', reports: reports[index] ?? [], messages },
        producers,
      )
      reader.save(`${phase}-summary.txt`, text)
      console.log(`${text}${row}\n`)
      rows.push(row)
    }
  }

  await calm()
  await draw(`${name}-before`)
  for (const [phase, unit] of Object.entries(phases))
    await measure(phase, () =>
      Promise.all([...diesWith(unit).map((reader) => reader.kill()), cluster.act(verb, unit), sleep(holdMs)]),
    )
  await measure(`${name}-recovery`, async () => {
    const units = Object.values(phases)
    await Promise.all([
      ...units.map((unit) => cluster.act(verb === 'cut' ? 'heal' : 'start', unit)),
      ...units.flatMap(diesWith).map((reader) => reader.restart()),
    ])
    try {
      await calm()
      if (awaitsResolved) await waitUntil('all alerts to resolve', () => sites.every(isResolved), DEADLINE_MS, 1_000)
    } catch (error) {
      // The texts of a recovery that does not end are still worth saving.
      console.log(`FAILED: ${String(error)}`)
      process.exitCode = 1
    }
  })
  const chats = sites.map(({ chat }) => chat)
  await Promise.allSettled([stopConsumer(), ...[...chats, ...readers, ...producers].map((each) => each.stop())])
  return rows
}

/**
 * Starts a consumer, and returns the function that stops it. Its group makes Kafka create `__consumer_offsets`, with
 * the reference test's single replica.
 */
export async function startConsumer({ bootstrap }: Cluster): Promise<() => Promise<void>> {
  const retry = { retries: 30, maxRetryTime: 1_000 }
  const client = clientOf(bootstrap, { connectionTimeout: 2_000, requestTimeout: CLIENT_TIMEOUT_MS, retry })
  const consumer = client.consumer({ groupId: 'app', maxWaitTimeInMs: 1_000, retry })
  await consumer.connect()
  await consumer.subscribe({ topic: TEST_TOPIC })
  await withDeadline('consumer: join', consumer.run({ eachMessage: () => Promise.resolve() }), DEADLINE_MS)
  return () => withDeadline('consumer: stop', consumer.disconnect(), CLIENT_TIMEOUT_MS)
}
