/** Started under the name kafka_exporter, as through a link, the program has that exporter's defaults. */

export interface Program {
  /** Also the default client id, by which brokers apply quotas. */
  readonly name: string
  readonly isKafkaExporter: boolean
  /** The default port of the web server, and of the commands that query it. */
  readonly port: number
}

export const kafkaExporterName = 'kafka_exporter'

/** Node does not resolve links in `process.argv`. */
export function startedAs(path = process.argv[1] ?? ''): Program {
  return path.split(/[\\/]/).at(-1) === kafkaExporterName
    ? { name: kafkaExporterName, isKafkaExporter: true, port: 9308 }
    : { name: 'kafka-ha-exporter', isKafkaExporter: false, port: 10308 }
}
