/** The flags that point an exporter at a testbed cluster. */
import { logPatternsOf } from '../servers/log-files.ts'
import type { Cluster, Server } from '../types.ts'

export interface FlagOptions {
  /** `brokers`: the exporter gets no addresses of ZooKeeper servers or controllers. */
  readonly knows?: 'brokers' | undefined
  readonly stateFile?: string | undefined
  readonly withoutLogs?: boolean | undefined
  readonly hasCanary?: boolean | undefined
}

export function flagsOf(
  cluster: Cluster,
  { knows, stateFile, withoutLogs, hasCanary }: FlagOptions = {},
): readonly string[] {
  const flags = (name: string, values: readonly string[]): string[] => values.map((value) => `--${name}=${value}`)
  const addresses = (servers: readonly Server[]): string[] => servers.map(({ host, port }) => `${host}:${port}`)
  const coordinators = [
    ...flags('zookeeper.server', addresses(cluster.zookeepers)),
    ...flags('kafka.controller', addresses(cluster.controllers)),
  ]
  const { kafka, zookeeper } = logPatternsOf(cluster)
  return [
    ...flags('kafka.server', cluster.bootstrap),
    ...(knows === 'brokers' ? [] : coordinators),
    ...(withoutLogs === true ? [] : [...flags('logs.kafka', kafka), ...flags('logs.zookeeper', zookeeper)]),
    ...flags('state.file', stateFile === undefined ? [] : [stateFile]),
    ...(hasCanary === true ? ['--canary.topic=canary', '--canary.create-topic'] : []),
  ]
}
