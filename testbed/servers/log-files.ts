/** The log files of a cluster, and the globs with which the exporter follows them. */
import type { Cluster } from '../types.ts'

/** All log files of the cluster's servers, without duplicates. */
export function logFilesOf({ brokers, zookeepers, controllers }: Cluster): LogPatterns {
  const files = (servers: Cluster['brokers']): string[] => [...new Set(servers.flatMap(({ logFiles }) => logFiles))]
  return { kafka: files([...brokers, ...controllers]), zookeeper: files(zookeepers) }
}

export interface LogPatterns {
  readonly kafka: readonly string[]
  readonly zookeeper: readonly string[]
}

/** Globs as an operator would write them: they match the current logs of all units, and no rotated files. */
export function logPatternsOf(cluster: Cluster): LogPatterns {
  const { kafka, zookeeper } = logFilesOf(cluster)
  const globs = (files: readonly string[]): string[] => [
    ...new Set(files.map((file) => file.replace(/\d+\/logs\/[^/]+$/, '*/logs/*.log'))),
  ]
  return { kafka: globs(kafka), zookeeper: globs(zookeeper) }
}
