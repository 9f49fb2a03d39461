/** Writes bulk data with kcat, which needs far less CPU time than a JVM. */
import { run } from '../helpers/run.ts'
import type { Cluster } from '../types.ts'

const DEADLINE_MS = 300_000

/** Writes random records with acks=all. Returns whether Kafka has acknowledged all of them. */
export async function writeRandom(
  cluster: Cluster,
  topic: string,
  bytes: number,
  timeoutMs = 120_000,
): Promise<boolean> {
  const records = `head -c ${Math.round(bytes * 0.75)} /dev/urandom | base64 -w 10000`
  const producer = `kcat -P -b ${cluster.bootstrap.join()} -t ${topic} -X message.timeout.ms=${timeoutMs}`
  return (await run('sh', ['-c', `${records} | ${producer}`], { deadlineMs: DEADLINE_MS })).code === 0
}
