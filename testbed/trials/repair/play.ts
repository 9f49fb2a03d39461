/** Plays one case with a new exporter, and judges the repair by the brokers' logs and by a producer and a consumer. */
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status } from '../../../src/answers/status/status-json.ts'
import { verdictLine } from '../../../src/answers/status/text.ts'
import { TEST_TOPIC } from '../../clients/test-topic.ts'
import { NumberedProducer } from '../../clients/witness/numbered.ts'
import { readStatus } from '../../demo/watch.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { Exporter } from '../../exporter/exporter.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { logsOf } from '../../servers/layout.ts'
import type { Cluster } from '../../types.ts'
import type { Case } from './cases.ts'
import { EagerOperator } from './operator.ts'

const PARTITIONS = [0, 1, 2]
const DEADLINE_MS = 240_000
const READ_EVERY_MS = 200
/**
 * The calm time before the fault. Within it the state file is written, and a new exporter reads the brokers' configs.
 */
const CALM_MS = 6_000

export interface Outcome {
  /** From the first look at the steps until the status shows no fault, and every partition has taken a write. */
  readonly seconds: number
  readonly failedStarts: number
  readonly acknowledged: number
  readonly lost: number
  readonly repeatedErrors: readonly string[]
}

/**
 * Counts the failed starts in the brokers' logs. The testbed retries a start that came too early, so only the logs show
 * it.
 */
function countFailedStarts({ directory, brokers }: Cluster): number {
  const logs = brokers.flatMap(({ id }) => {
    const folder = logsOf(directory, `kafka${id}`)
    const names = readdirSync(folder).filter((name) => name.startsWith('server.log'))
    return names.map((name) => readFileSync(join(folder, name), 'utf8'))
  })
  return logs.join('').match(/Fatal error during (?:Kafka|broker)\w* startup\./gi)?.length ?? 0
}

/** After a repair, the status is a warning until the alerts resolve. Those minutes are no part of the repair. */
function showsNoFault({ level, findings }: Status): boolean {
  const open = findings.filter(({ severity }) => severity !== 'note')
  return level === 'ok' || (level === 'warning' && open.length === 1 && open[0]?.text.includes('still firing') === true)
}

export async function play(
  cluster: Cluster,
  { exporterRestarts, breakCluster }: Case,
  command: readonly string[],
): Promise<Outcome> {
  const keepsState = exporterRestarts === 'with its state file'
  const stateFile = keepsState ? join(mkdtempSync(join(cluster.directory, 'state-')), 'state.json') : undefined
  const launch = async (): Promise<Exporter> => {
    const flags = flagsOf(cluster, { withoutLogs: true, stateFile })
    const launched = await Exporter.launch(flags, { command, ledger: cluster.directory })
    await launched.waitUntilReady(() => launched.text('/healthz'), DEADLINE_MS)
    return launched
  }
  let exporter = await launch()
  const running = () => cluster.bootstrap.filter((_, index) => cluster.isRunning(`kafka${index + 1}`))
  const bootstrap = () => (running().length > 0 ? running().toReversed() : cluster.bootstrap)
  const producer = new NumberedProducer(bootstrap, undefined, { name: TEST_TOPIC, partitions: PARTITIONS })
  await producer.start()
  await waitUntil('an OK', async () => (await readStatus(exporter.url)).level === 'ok', DEADLINE_MS)
  await sleep(CALM_MS)
  const failedBefore = countFailedStarts(cluster)

  await Promise.all([breakCluster(cluster), exporterRestarts && exporter.stop('SIGKILL')])
  if (exporterRestarts !== undefined) exporter = await launch()
  const began = performance.now()
  const seconds = (): number => (performance.now() - began) / 1_000
  const print = (text: string): void => console.log(`${seconds().toFixed(1).padStart(6)} s  ${text}`)
  const operator = new EagerOperator(cluster, print)
  let [said, hasShownFault] = ['', false]
  const isRepaired = async (): Promise<boolean> => {
    const status = await readStatus(exporter.url)
    const line = verdictLine(status)
    const withoutCountdown = line.replace(/\d+ s\b/g, '')
    if (withoutCountdown !== said) print(line)
    said = withoutCountdown
    operator.follow(status)
    hasShownFault ||= status.level !== 'ok'
    const areAllRunning = cluster.brokers.every(({ id }) => cluster.isRunning(`node${id}`))
    const doWritesWork = PARTITIONS.every((partition) => producer.silentSeconds(partition) < 1)
    return hasShownFault && showsNoFault(status) && areAllRunning && doWritesWork
  }
  await waitUntil('the repair', isRepaired, DEADLINE_MS, READ_EVERY_MS)
  const took = seconds()
  await Promise.all([operator.finish(), producer.stop(), exporter.stop()])
  return {
    seconds: took,
    failedStarts: countFailedStarts(cluster) - failedBefore,
    acknowledged: producer.acknowledged,
    lost: await producer.countLost(cluster),
    repeatedErrors: [...operator.repeatedErrors],
  }
}
