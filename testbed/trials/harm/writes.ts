/** The producers of the harm trial. All write with acks=all. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Witness } from '../../clients/witness/witness.ts'
import { waitUntil } from '../../helpers/wait.ts'
import type { Cluster } from '../../types.ts'
import { AFFECTED, BROKER, HEALTHY } from './case.ts'

const EVERY_MS = 500
const TIMEOUT_MS = 10_000
const VAIN_TIMEOUT_MS = 1_500

export interface Writes {
  readonly due: number
  readonly acknowledged: number
}

function witnessOf(cluster: Cluster, topic: string, partition: number, timeoutMs: number): Witness {
  return new Witness({
    bootstrap: () => cluster.bootstrap.slice(BROKER - 1, BROKER),
    topic,
    partition,
    everyMs: 0,
    connectionTimeout: TIMEOUT_MS,
    requestTimeout: timeoutMs,
    ackTimeoutMs: Math.min(timeoutMs, TIMEOUT_MS),
    now: () => performance.now(),
    recordOf: String,
  })
}

/**
 * Counts the acknowledged writes to the healthy topic. The schedule is fixed, so that every arm has the same number of
 * writes. A write counts if it is at most 10 s late.
 */
export async function countHealthyWrites(cluster: Cluster, seconds: number): Promise<Writes> {
  const witness = witnessOf(cluster, HEALTHY, 0, TIMEOUT_MS)
  const due = Math.ceil((seconds * 1_000) / EVERY_MS)
  const from = performance.now()
  let acknowledged = 0
  for (let number = 0; number < due; number++) {
    const lateMs = (): number => performance.now() - from - number * EVERY_MS
    if (lateMs() > TIMEOUT_MS) continue
    await sleep(Math.max(0, -lateMs()))
    await witness.write()
    if (witness.writes.at(-1)?.offset !== undefined && lateMs() <= TIMEOUT_MS) acknowledged++
  }
  await witness.stop()
  return { due, acknowledged }
}

/** Writes one record to the healthy partition, and returns its offset. */
export async function writeMarker(cluster: Cluster, deadlineMs: number): Promise<number> {
  const witness = witnessOf(cluster, HEALTHY, 0, TIMEOUT_MS)
  const offset = (): number => witness.writes.at(-1)?.offset ?? -1
  await waitUntil('a write to the healthy partition', () => witness.write().then(() => offset() >= 0), deadlineMs)
  await witness.stop()
  return offset()
}

export async function writeInVain(cluster: Cluster, partition: number): Promise<void> {
  const witness = witnessOf(cluster, AFFECTED, partition, VAIN_TIMEOUT_MS)
  await witness.write()
  await witness.stop()
}
