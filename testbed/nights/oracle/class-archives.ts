/**
 * Builds JVM class archives (AppCDS), which halve the cost of starting a server. Server starts use most of a night's
 * CPU time.
 */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { startCluster } from '../../cluster.ts'
import { cacheRoot } from '../../servers/distribution.ts'
import { javaVersion } from '../../helpers/java.ts'
import type { ClusterOptions, Mode, Role } from '../../types.ts'

type JvmOptions = NonNullable<ClusterOptions['jvmOptions']>

const FIRST_JAVA_WITH_ARCHIVES = 13

/** The first call for a version runs a cluster of one node, whose servers write the archives as they exit. */
export async function classArchives(kafka: string, mode: Mode): Promise<JvmOptions> {
  const java = (await javaVersion()) ?? 0
  if (java < FIRST_JAVA_WITH_ARCHIVES) return {}
  const fileOf = (role: Role): string => join(cacheRoot(), 'class-archives', `${kafka}-${mode}-${role}-java${java}.jsa`)
  if (!existsSync(fileOf('kafka'))) await writeArchives(kafka, mode, fileOf)
  // The JVM ignores an archive that is missing or incompatible.
  const using = (role: Role): string[] => [`-XX:SharedArchiveFile=${fileOf(role)}`]
  return { kafka: using('kafka'), controller: using('kafka'), zk: using('zk') }
}

async function writeArchives(kafka: string, mode: Mode, fileOf: (role: Role) => string): Promise<void> {
  const written = (role: Role): string => `${fileOf(role)}.${process.pid}`
  const writing = (role: Role): string[] => ['-Xlog:disable', `-XX:ArchiveClassesAtExit=${written(role)}`]
  mkdirSync(dirname(fileOf('kafka')), { recursive: true })
  const jvmOptions = { kafka: writing('kafka'), zk: writing('zk') }
  const cluster = await startCluster({ kafka, mode, nodes: 1, quickStart: true, jvmOptions })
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
