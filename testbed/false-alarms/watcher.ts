/** One exporter with its default settings, and the alarms that its metrics, its status and its direct alerts raise. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ObservedExporter } from '../nights/oracle/exporter.ts'
import { startReceiver } from '../nights/oracle/receiver.ts'
import type { Happening } from '../nights/oracle/record.ts'
import { freePorts } from '../helpers/ports.ts'
import type { Cluster } from '../types.ts'
import { waitUntil } from '../helpers/wait.ts'
import { AlarmLog, brokerOf, signalsOf } from './alarms.ts'
import type { Alarm, ExporterName } from './record.ts'

const POLL_MS = 500
const READY_DEADLINE_MS = 120_000
const CANARY_FLAGS = ['--canary.topic=canary', '--canary.create-topic']

export interface WatcherOptions {
  readonly cluster: Cluster
  readonly build: string
  readonly directory: string
  /** The group id of the slow link. */
  readonly gid: number | undefined
}

export interface Watcher {
  readonly name: ExporterName
  readonly polls: number
  readonly alarms: readonly Alarm[]
  /** Polls until the signal. Rejects if the exporter stops responding. */
  watch(signal: AbortSignal): Promise<void>
  close(): void
}

/** Resolves when the exporter reports a healthy cluster, and the canary has written through every broker. */
export async function startWatcher(name: ExporterName, options: WatcherOptions): Promise<Watcher> {
  const { cluster, build, directory, gid } = options
  const alerts: Alarm[] = []
  const add = (happening: Happening): void => {
    if (happening.kind !== 'alert' || happening.status !== 'firing' || happening.receiver !== 'alertmanager') return
    const { labels } = happening
    const [from, until] = [Date.now(), Date.now()]
    alerts.push({
      exporter: name,
      kind: 'alert',
      name: labels['alertname'] ?? '',
      broker: brokerOf(labels),
      from,
      until,
    })
  }
  const receiver = await startReceiver({ add, note: (text) => console.error(text) })
  const [port = 0] = await freePorts(1)
  const flags = [...addressFlags(cluster), ...receiver.flags, ...(name === 'canary' ? CANARY_FLAGS : [])]
  const logFile = join(directory, `exporter-${name}.log`)
  const exporter = new ObservedExporter({ build, port, flags, logFile, ledger: cluster.directory, gid }, { add })
  await exporter.start()
  const isReady = async (): Promise<boolean> => {
    const verified = (await exporter.exposition()).match(/^kafka_ha_canary_up\{.*\} 1$/gm) ?? []
    const { level, summary } = await exporter.statusJson()
    if (level !== 'ok') throw new Error(summary)
    return name === 'plain' || verified.length === cluster.brokers.length
  }
  await waitUntil(`a healthy cluster at the ${name} exporter`, isReady, READY_DEADLINE_MS, POLL_MS)

  const log = new AlarmLog(name)
  let polls = 0
  return {
    name,
    get polls() {
      return polls
    },
    get alarms() {
      return [...log.alarms, ...alerts]
    },
    async watch(signal) {
      while (!signal.aborted) {
        const [exposition, status] = await Promise.all([exporter.exposition(), exporter.statusJson()])
        log.take(signalsOf(exposition, status), Date.now())
        polls++
        await sleep(POLL_MS)
      }
    },
    close: () => receiver.stop(),
  }
}

function addressFlags({ bootstrap, zookeepers, controllers }: Cluster): string[] {
  return [
    ...bootstrap.map((address) => `--kafka.server=${address}`),
    ...zookeepers.map(({ host, port }) => `--zookeeper.server=${host}:${port}`),
    ...controllers.map(({ host, port }) => `--kafka.controller=${host}:${port}`),
  ]
}
