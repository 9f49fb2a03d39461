/** Gives the brokers an authorizer that can hold a request handler for each topic of a Metadata request. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { compileClasses } from '../clients/java-client.ts'
import { unitDirectoryOf } from '../servers/layout.ts'
import type { Cluster, ClusterOptions } from '../types.ts'

const SOURCE = join(import.meta.dirname, 'SlowAuthorizer.java')

/** Adds the authorizer to a cluster's options. It adds no delay until `delayAuthorizer` is called. */
export async function withSlowAuthorizer(options: ClusterOptions): Promise<ClusterOptions> {
  const { classes } = await compileClasses(SOURCE, { version: options.kafka })
  return {
    ...options,
    classPath: [...(options.classPath ?? []), classes],
    brokerConfig: { ...options.brokerConfig, 'authorizer.class.name': 'SlowAuthorizer' },
  }
}

/** The most handlers of the broker that Metadata requests for several topics have held at once, since the first delay. */
export function peakInAuthorizer(cluster: Cluster, broker: number): number {
  const file = join(unitDirectoryOf(cluster.directory, `kafka${broker}`), 'authorizer-peak')
  return existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0
}

/** Sets the time that every broker needs for each topic, or for only one topic. */
export function delayAuthorizer(cluster: Cluster, ms: number, topic = '.*'): void {
  for (const { id } of cluster.brokers) {
    const file = join(unitDirectoryOf(cluster.directory, `kafka${id}`), 'authorizer-delay')
    // Replace the file atomically, because the broker reads it for each topic.
    writeFileSync(`${file}.new`, `${ms} ${topic}`)
    renameSync(`${file}.new`, file)
  }
}
