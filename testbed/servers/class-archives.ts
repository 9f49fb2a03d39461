/** Builds JVM class archives (AppCDS), which halve the cost of starting a server. */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { javaVersion } from '../helpers/java.ts'
import type { Cluster, ClusterOptions, Mode, Role } from '../types.ts'
import { cacheRoot } from './distribution.ts'

type JvmOptions = NonNullable<ClusterOptions['jvmOptions']>
type Start = (jvmOptions: JvmOptions) => Promise<Cluster>

const FIRST_JAVA_WITH_ARCHIVES = 13

/** The attempts to build an archive, by its file. Clusters that start together share one attempt. */
const attempts = new Map<string, Promise<void>>()

/**
 * Returns the JVM options that use the archives. The first call for a version and mode runs `startOneNode`, whose
 * servers write the archives as they exit.
 */
export async function classArchives(kafka: string, mode: Mode, startOneNode: Start): Promise<JvmOptions> {
  const java = (await javaVersion()) ?? 0
  if (java < FIRST_JAVA_WITH_ARCHIVES) return {}
  const fileOf = (role: Role): string => join(cacheRoot(), 'class-archives', `${kafka}-${mode}-${role}-java${java}.jsa`)
  const file = fileOf('kafka')
  if (!existsSync(file) && !attempts.has(file)) {
    console.error(`testbed: archiving the classes of Kafka ${kafka}, once, so that servers start sooner`)
    const goOnWithout = (error: unknown): void => console.error(`testbed: no class archive: ${String(error)}`)
    attempts.set(file, writeArchives(startOneNode, fileOf).catch(goOnWithout))
  }
  await attempts.get(file)
  // The JVM ignores an archive that is missing or incompatible.
  const using = (role: Role): string[] => [`-XX:SharedArchiveFile=${fileOf(role)}`]
  return { kafka: using('kafka'), controller: using('kafka'), zk: using('zk') }
}

async function writeArchives(startOneNode: Start, fileOf: (role: Role) => string): Promise<void> {
  const written = (role: Role): string => `${fileOf(role)}.${process.pid}`
  const writing = (role: Role): string[] => ['-Xlog:disable', `-XX:ArchiveClassesAtExit=${written(role)}`]
  mkdirSync(dirname(fileOf('kafka')), { recursive: true })
  const cluster = await startOneNode({ kafka: writing('kafka'), zk: writing('zk') })
  try {
    await cluster.createTopic({ name: 'warm-up' })
    await cluster.produce('warm-up', 0, 1)
    await cluster.act('stop', 'node1')
    for (const role of cluster.roles) if (existsSync(written(role))) renameSync(written(role), fileOf(role))
  } finally {
    await cluster.destroy()
    for (const role of cluster.roles) rmSync(written(role), { force: true })
  }
}
