/** Plays one case on a running cluster, with a new exporter and a producer for each partition. */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Status } from '../../../src/answers/status/status-json.ts'
import type { IncidentListJson } from '../../../src/outputs/report/json.ts'
import type { FailoverList } from '../../../src/outputs/web/contract.ts'
import { Witness } from '../../clients/witness/witness.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { commandOf, Exporter } from '../../exporter/exporter.ts'
import { firingAlertsIn } from '../../exporter/firing-alerts.ts'
import type { Cluster } from '../../types.ts'
import { endsWithinMs } from '../../judges/ending.ts'
import { impactsIn } from '../../judges/impacts.ts'
import { EXPORTER_GID, playFault, type Case } from './faults.ts'
import { findingsOf, firingsOf, isCalm, LATE_MS, nameOf, type Sample } from './judge.ts'

export const TOPIC = 'orders'
const READY_DEADLINE_MS = 180_000
/** Long enough for the first poll of every source. */
const SETTLE_MS = 10_000
/** The default of request.timeout.ms. */
const CLIENT_TIMEOUT_MS = 30_000
/** A record needs several packets, so that `mtu` affects it. */
const RECORD_BYTES = 4_000

export interface Settings {
  readonly main: string
  readonly seconds: number
  readonly out: string
}

function startProducer(cluster: Cluster, partition: number, recordBytes: number): Witness {
  const witness = new Witness({
    bootstrap: () => cluster.bootstrap.slice(0, 1),
    topic: TOPIC,
    partition,
    everyMs: 400,
    connectionTimeout: CLIENT_TIMEOUT_MS,
    requestTimeout: CLIENT_TIMEOUT_MS,
    ackTimeoutMs: CLIENT_TIMEOUT_MS,
    now: () => performance.now(),
    recordOf: () => randomBytes(recordBytes / 2).toString('hex'),
  })
  witness.start()
  return witness
}

const waitedMsOf = ({ writes }: Witness, now: number): number =>
  now - (writes.findLast(({ offset }) => offset !== undefined)?.to ?? now)

/** The share of the period in which the producer had a write that was late or failed. */
function lateShareOf({ writes }: Witness, from: number, until: number): number {
  const late = writes.filter(({ to = until, error, ...write }) => error !== undefined || to - write.from > LATE_MS)
  const lengths = late.map(({ to = until, ...write }) => Math.max(0, Math.min(to, until) - Math.max(write.from, from)))
  return lengths.reduce((sum, ms) => sum + ms, 0) / (until - from)
}

const seconds = (ms: number): string => `${Math.round(ms / 1_000)} s`

/** Prints what happened, and returns the findings. */
export async function play(cluster: Cluster, played: Case, settings: Settings): Promise<readonly string[]> {
  const file = (suffix: string): string => join(settings.out, `${played.name.replaceAll(':', '-')}${suffix}`)
  const producers = [0, 1, 2].map((partition) => startProducer(cluster, partition, RECORD_BYTES))
  // Small records pass a link that drops large packets, and so move the high watermark of the victim's partition.
  const small = startProducer(cluster, 1, 2)
  const exporter = await Exporter.launch(flagsOf(cluster), {
    command: commandOf(settings.main),
    gid: EXPORTER_GID,
    output: file('.log'),
    ledger: cluster.directory,
  })
  try {
    let from = performance.now()
    const sample = async (): Promise<Sample> => {
      const now = performance.now()
      const { level, summary } = (await exporter.json('/api/v1/status')) as Status
      const { answer } = (await exporter.json('/api/v1/may-stop?broker=3')) as { answer: string }
      const firing = firingAlertsIn(await exporter.text('/metrics'))
      const waitedMs = Math.max(...producers.map((producer) => waitedMsOf(producer, now)))
      return { at: now - from, level, summary, answer, firing, waitedMs }
    }
    const isReady = async (): Promise<boolean> => {
      const taken = await sample()
      // If the exporter never gets ready, this line shows why.
      writeFileSync(file('.txt'), lineOf(taken))
      return isCalm(taken)
    }
    await exporter.waitUntilReady(isReady, READY_DEADLINE_MS, 1_000)
    await sleep(SETTLE_MS)

    from = performance.now()
    const samples: Sample[] = []
    let repairedAt = Infinity
    const watch = async (): Promise<void> => {
      for (;;) {
        await sleep(1_000)
        const taken = await sample()
        samples.push(taken)
        if (taken.at > repairedAt + (isCalm(taken) ? SETTLE_MS : endsWithinMs)) return
      }
    }
    const fault = playFault(cluster, played, settings.seconds).finally(() => (repairedAt = performance.now() - from))
    await Promise.all([fault, watch()])

    const { incidents } = (await exporter.json('/api/v1/incidents')) as IncidentListJson
    const { failovers } = (await exporter.json('/api/v1/failovers')) as FailoverList
    const shares = producers.map((producer) => lateShareOf(producer, from, from + repairedAt))
    writeFileSync(file('.json'), JSON.stringify({ incidents, failovers }, undefined, 2))
    writeFileSync(file('.txt'), samples.map(lineOf).join('\n'))
    const calmAt = samples.find((each) => each.at > repairedAt && isCalm(each))?.at
    for (const line of [
      `producers: late for ${shares.map((share) => `${Math.round(100 * share)} %`).join(', ')} of the time`,
      ...[...firingsOf(samples)].map(([name, times]) => `${name} fired at ${times.map(seconds).join(', ')}`),
      `at the repair: ${samples.findLast(({ at }) => at <= repairedAt)?.summary ?? ''}`,
      calmAt === undefined ? 'not OK again' : `OK ${seconds(calmAt - repairedAt)} after the repair`,
      ...incidents.map(({ kind, title }) => `report (${kind}): ${title}`),
    ])
      console.log(`  ${line}`)
    return findingsOf({
      expects: played.expects,
      samples,
      repairedAt,
      lateShare: Math.max(...shares),
      incidents: incidents.length,
      impacts: impactsIn({ failovers, incidents }),
    })
  } finally {
    await Promise.allSettled([exporter.stop(), ...[...producers, small].map((producer) => producer.stop())])
  }
}

function lineOf({ at, level, summary, answer, firing, waitedMs }: Sample): string {
  const alerts = firing.map(nameOf).join(', ')
  return `${seconds(at)}, waited ${seconds(waitedMs)}, may-stop ${answer}, [${alerts}] ${level}: ${summary}`
}
