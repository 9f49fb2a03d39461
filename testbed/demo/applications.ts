/** Runs Applications.java, the demo's producer and consumer groups, with the Java client of the cluster's own version. */
import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { getDistribution, loggingOf } from '../servers/distribution.ts'
import { javaCommand } from '../helpers/java.ts'
import { recordProcess } from '../servers/ledger.ts'
import type { Cluster } from '../types.ts'
import { waitUntil } from '../helpers/wait.ts'
import { GROUP_NAMES, GROUPS, ORDERS_TOPIC, type Group } from './groups.ts'

const SOURCE = fileURLToPath(new URL('Applications.java', import.meta.url))
const READY_DEADLINE_MS = 120_000
const SMALL_JVM = ['-Xmx192m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1']

/** The acknowledged records that a group has not processed, and the age of the oldest. */
export interface Lag {
  readonly records: number
  readonly ms: number
}
export type Lags = Readonly<Partial<Record<Group, Lag>>>

export interface Applications {
  /**
   * Why the applications are not running, if so. The rest of the demo works without them, as it must on a Java without
   * a compiler.
   */
  failure(): string | undefined
  /** Breaks or repairs a group. Throws if the applications are not running. */
  act(act: 'break' | 'repair', group: Group): void
  /** Each group's lag, as the applications themselves count it twice a second. */
  lags(): Lags
}

/** Resolves when every group is consuming, or the process has failed. It exits when the cluster is destroyed. */
export async function startApplications(
  cluster: Cluster,
  replicaAssignment = '3:1:2,1:3:2,2:3:1',
): Promise<Applications> {
  await cluster.createTopic({ name: ORDERS_TOPIC, replicaAssignment })
  const distribution = await getDistribution(cluster.kafka)
  const jvm = [...SMALL_JVM, ...loggingOf(distribution, 'tools'), '-cp', join(distribution.libs, '*')]
  const groups = GROUP_NAMES.map((group) => `${group}=${GROUPS[group].defect}`)
  const outputFile = join(cluster.directory, 'applications.txt')
  const output = openSync(outputFile, 'a')
  const lagFile = join(cluster.directory, 'lags.json')
  const child = spawn(javaCommand(), [...jvm, SOURCE, cluster.bootstrap.join(','), ORDERS_TOPIC, lagFile, ...groups], {
    detached: true,
    stdio: ['pipe', output, output],
  })
  closeSync(output)
  if (child.pid !== undefined) recordProcess(cluster.directory, child.pid)

  let failure: string | undefined
  const fail = (): void => {
    failure = `The producer and the consumers have exited. They need Java's module jdk.compiler; see ${outputFile}`
  }
  child.once('error', fail).once('exit', fail).stdin?.on('error', fail)
  const isConsuming = (group: Group): boolean => readFileSync(outputFile, 'utf8').includes(`${group} is consuming`)
  await waitUntil('the consumers', () => failure !== undefined || GROUP_NAMES.every(isConsuming), READY_DEADLINE_MS)
  return {
    failure: () => failure,
    lags: () => JSON.parse(readFileSync(lagFile, 'utf8')) as Lags,
    act(act, group) {
      if (failure !== undefined) throw new Error(failure)
      child.stdin?.write(`${act} ${group}\n`)
    },
  }
}
