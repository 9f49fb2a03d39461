/** Plays one arm of a case. Each arm has a new cluster, because held threads outlive the exporter. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '../../cluster.ts'
import { peakInAuthorizer, withSlowAuthorizer } from '../../faults/slow-authorizer.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { threadDump } from '../../servers/thread-dump.ts'
import type { Cluster } from '../../types.ts'
import { arms, type Arm, type ArmName, type Case } from './case.ts'
import { Exporters } from './exporters.ts'
import type { Outcome } from './judge.ts'
import { perform } from './steps.ts'
import { heldThreads } from './threads.ts'
import { countHealthyWrites, writeMarker } from './writes.ts'

const DEADLINE_MS = 120_000
/** Kafka's default `connections.max.idle.ms`. */
const IDLE_TIMEOUT_SECONDS = 600
/** The exporter's pause before it repeats an unanswered request for the second time. */
const REPEAT_PAUSE_MS = 300_000
/** Long enough for the first poll of every source. */
const START_SECONDS = 4
const DUMPS = 3
const DUMP_EVERY_MS = 500

export interface Run {
  readonly case: Case
  readonly kafka: string
  readonly arm: ArmName
  readonly holdSeconds: number
}

/** `command` runs the exporter. Its outputs and the thread dumps go into `directory`. */
export async function play(run: Run, command: readonly string[], directory: string): Promise<Outcome> {
  const arm: Arm = arms[run.arm]
  mkdirSync(directory, { recursive: true })
  const options = { ...run.case.cluster, kafka: run.kafka, quickStart: true }
  const cluster = await startCluster(run.case.hasSlowAuthorizer === true ? await withSlowAuthorizer(options) : options)
  const exporters = new Exporters(cluster, run.case, command, directory)
  try {
    await perform(cluster, run.case.setUp)
    await beforeFault(cluster, arm, exporters)
    await perform(cluster, run.case.fault)
    const [writes, checked] = await Promise.all([countHealthyWrites(cluster, run.holdSeconds), inFault(arm, exporters)])
    const held = await dumpBrokers(cluster, directory)
    const answers = [...checked, ...(await exporters.answers())]
    if (exporters.count === 0) return { writes, held, answers, freshAfterSeconds: undefined }
    const isReadInFault = await readsNewTopic(cluster, exporters, run.case)
    await perform(cluster, run.case.repair)
    return { writes, held, answers, isReadInFault, freshAfterSeconds: await secondsUntilFresh(cluster, exporters, run) }
  } finally {
    await Promise.allSettled([exporters.stop()])
    await cluster.destroy()
  }
}

/** The writes must go on through all of an arm's starts. */
export function minHoldSeconds({ starts = 0 }: Arm): number {
  return starts * (START_SECONDS + 1)
}

async function beforeFault(cluster: Cluster, { exportersBefore = 0 }: Arm, exporters: Exporters): Promise<void> {
  const offset = await writeMarker(cluster, DEADLINE_MS)
  while (exporters.count < exportersBefore) await exporters.start()
  await waitUntil('offsets before the fault', () => exporters.areFresh(offset), DEADLINE_MS)
  await sleep(START_SECONDS * 1_000)
}

async function inFault({ starts = 0, runsCheck = false }: Arm, exporters: Exporters): Promise<string[]> {
  for (let start = 0; start < starts; start++) {
    await exporters.stop()
    await exporters.start()
    await sleep(START_SECONDS * 1_000)
  }
  return runsCheck ? [await exporters.check()] : []
}

function dumpBrokers(cluster: Cluster, directory: string): Promise<Outcome['held']> {
  const running = cluster.brokers.filter(({ id }) => cluster.isRunning(`kafka${id}`))
  return Promise.all(
    running.map(async ({ id }) => {
      const dumps: string[] = []
      while (dumps.push(await threadDump(cluster, `kafka${id}`)) < DUMPS) await sleep(DUMP_EVERY_MS)
      writeFileSync(join(directory, `threads-${id}.txt`), dumps.join('\n'))
      const { handlers, network } = heldThreads(dumps)
      // A slow authorizer releases each handler after a while, so the dumps can miss the worst moment.
      const missed = peakInAuthorizer(cluster, id) - handlers.filter((api) => api === 'Metadata').length
      return { broker: id, handlers: [...handlers, ...Array.from({ length: missed }, () => 'Metadata')], network }
    }),
  )
}

async function readsNewTopic(cluster: Cluster, exporters: Exporters, { newTopic }: Case): Promise<boolean | undefined> {
  if (newTopic === undefined) return undefined
  const isRead = async (): Promise<void> => {
    const offset = await writeMarker(cluster, DEADLINE_MS)
    const isShown = async (): Promise<boolean> => (await exporters.showTopic(newTopic)) && exporters.areFresh(offset)
    await waitUntil(`topic ${newTopic} and fresh offsets`, isShown, DEADLINE_MS, 250)
  }
  // The write fails too if the exporters hold all handlers. That is a result of the arm, and no failed set-up.
  return isRead().then(
    () => true,
    () => false,
  )
}

async function secondsUntilFresh(cluster: Cluster, exporters: Exporters, { holdSeconds }: Run): Promise<number> {
  // Once the broker has closed the idle waiting connections, no response announces the repair. The exporter then needs
  // its next retry.
  const deadlineMs = DEADLINE_MS + (holdSeconds >= IDLE_TIMEOUT_SECONDS ? REPEAT_PAUSE_MS : 0)
  const from = performance.now()
  const offset = await writeMarker(cluster, DEADLINE_MS)
  return waitUntil('fresh offsets', () => exporters.areFresh(offset), deadlineMs, 250).then(
    () => (performance.now() - from) / 1_000,
    () => Infinity,
  )
}
