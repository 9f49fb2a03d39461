/** Measures how soon the exporter shows that a broker of one of its clusters was killed. */
import { readFileSync } from 'node:fs'
import { waitUntil } from '../../testbed/helpers/wait.ts'
import type { RunningFake } from '../../testbed/fake-kafka/cluster/start.ts'
import { clusterName, type FleetExporter } from './exporter.ts'

const broker = 2
const giveUpAfterMs = 30_000

export interface Detection {
  readonly ms: number
  /** The CPU time of the exporter's main thread within `ms`. Unlike `ms`, it hardly depends on the machine's load. */
  readonly cpuMs: number
}

/** The time includes the request that shows it. Resolves after the broker is back and shown as up. */
export async function detectKill(exporter: FleetExporter, fake: RunningFake, index: number): Promise<Detection> {
  const series = new RegExp(`^kafka_ha_broker_up\\{.*broker="${broker}".*\\} (\\d)$`, 'm')
  const shows = (up: string) => async (): Promise<boolean> =>
    series.exec(await exporter.text(`/clusters/${clusterName(index)}/metrics`))?.[1] === up
  await fake.send({ do: 'kill', broker }, index)
  const [killedAt, cpuBeforeMs] = [performance.now(), mainThreadMs(exporter.pid)]
  await waitUntil('showing the kill', shows('0'), giveUpAfterMs, 25)
  const detection = { ms: performance.now() - killedAt, cpuMs: mainThreadMs(exporter.pid) - cpuBeforeMs }
  await fake.send({ do: 'revive', broker }, index)
  await waitUntil('showing the return', shows('1'), giveUpAfterMs, 250)
  return detection
}

function mainThreadMs(pid: number): number {
  return Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6
}

export function slowestOf(detections: readonly Detection[]): string {
  const most = (key: keyof Detection): string => Math.max(...detections.map((one) => one[key])).toFixed(0)
  return `slowest of ${detections.length} kills ${most('ms')} ms (${most('cpuMs')} ms of CPU)`
}
