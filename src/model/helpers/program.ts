/**
 * The defaults that depend on the program's name. If it is started as `kafka_exporter`, for example through a link, it
 * uses that exporter's defaults.
 */

export interface Program {
  /** The program's name. It is also the default client id, by which brokers apply quotas. */
  readonly name: string
  readonly isKafkaExporter: boolean
  /** The default port of the web server, and of the commands that query it. */
  readonly port: number
}

export const kafkaExporterName = 'kafka_exporter'

/**
 * Identifies the program by the name under which it was started. This works for a link, because Node does not resolve
 * links in `process.argv`.
 */
export function startedAs(path = process.argv[1] ?? ''): Program {
  return path.split(/[\\/]/).at(-1) === kafkaExporterName
    ? { name: kafkaExporterName, isKafkaExporter: true, port: 9308 }
    : { name: 'kafka-ha-exporter', isKafkaExporter: false, port: 10308 }
}
