/** Starts a cluster with tiered storage. The plugin is LocalTieredStorage from Kafka's own tests, which writes to a directory. */
import { existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { atExit } from '../helpers/at-exit.ts'
import { startCluster } from '../cluster.ts'
import { fetchWithMaven } from '../servers/distribution-fetch.ts'
import { cacheRoot } from '../servers/distribution.ts'
import { javaCommand } from '../helpers/java.ts'
import { run } from '../helpers/run.ts'
import type { Cluster, ClusterOptions } from '../types.ts'

export interface TieredCluster extends Cluster {
  /** Makes every upload and remote read fail. Returns the function that ends the outage. */
  breakRemoteStorage(): () => void
  remoteFetches(broker: number): Promise<number>
}

export async function startTieredCluster(options: ClusterOptions): Promise<TieredCluster> {
  const plugin = await pluginOf(options.kafka)
  const remote = mkdtempSync(join(tmpdir(), 'kafka-ha-remote-'))
  const remove = (): void => rmSync(remote, { recursive: true, force: true })
  const cancelCleanUp = atExit(remove)
  const cluster = await startCluster({
    ...options,
    classPath: [join(plugin, '*')],
    jvmOptions: { kafka: ['-Djava.rmi.server.hostname=127.0.0.1'] },
    brokerConfig: {
      'remote.log.storage.system.enable': 'true',
      'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
      'remote.log.metadata.manager.listener.name': 'PLAINTEXT',
      'rsm.config.dir': remote,
      'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
      // Uploads and deletions take seconds instead of minutes.
      'remote.log.manager.task.interval.ms': '2000',
      'log.retention.check.interval.ms': '1000',
      'log.initial.task.delay.ms': '1000',
      'log.segment.delete.delay.ms': '500',
      ...options.brokerConfig,
    },
  })
  return {
    ...cluster,
    breakRemoteStorage() {
      const storage = join(remote, 'kafka-tiered-storage')
      renameSync(storage, `${storage}.away`)
      writeFileSync(storage, '')
      return () => {
        rmSync(storage)
        renameSync(`${storage}.away`, storage)
      }
    },
    async remoteFetches(broker) {
      const args = [
        '-XX:TieredStopAtLevel=1',
        join(import.meta.dirname, 'RemoteFetches.java'),
        String(cluster.pidOf(`kafka${broker}`)),
      ]
      const { code, stdout, stderr } = await run(javaCommand(), args, { deadlineMs: 60_000 })
      if (code !== 0) throw new Error(`could not read the meter of broker ${broker}: ${stderr}`)
      return Number(stdout)
    },
    async destroy() {
      await cluster.destroy()
      remove()
      cancelCleanUp()
    },
  }
}

async function pluginOf(version: string): Promise<string> {
  const directory = join(cacheRoot(), 'tiered-storage', version)
  const classifier = version.localeCompare('4.4', 'en', { numeric: true }) < 0 ? 'test' : 'test-fixtures'
  const artifact = `org.apache.kafka:kafka-storage:${version}:jar:${classifier}`
  if (existsSync(directory) || (await fetchWithMaven(version, directory, artifact))) return directory
  throw new Error(`install Maven, or put ${artifact} into ${directory}`)
}
