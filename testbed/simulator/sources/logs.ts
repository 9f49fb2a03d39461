/** The fact of the source `logs`: the lines that brokers write as they start and exit, read by the exporter's parser. */
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import type { Logs } from '../../../src/model/facts/logs.ts'
import { createParser } from '../exporter.ts'
import { isVoter, type Cluster, type LifeEvent } from '../kafka/cluster.ts'
import type { LoggedStartError } from '../story.ts'
import { instantAt } from './world.ts'

const exceptions: Readonly<Record<LoggedStartError, string>> = {
  'out-of-memory': 'java.lang.OutOfMemoryError: Java heap space',
  'stray-directory':
    "org.apache.kafka.common.KafkaException: Found directory /a/lost+found, 'lost+found' is not in the form of topic-partition",
}

const lockIsHeld =
  'org.apache.kafka.common.KafkaException: Failed to acquire lock on file .lock in /a. A Kafka instance in another process or thread is using this directory.'
const portIsHeld = [
  `ERROR Unable to start acceptor for CONTROLLER (kafka.network.DataPlaneAcceptor)
org.apache.kafka.common.KafkaException: Socket server failed to bind to 0.0.0.0:9093: Address already in use.`,
  `ERROR Encountered fatal fault: caught exception (org.apache.kafka.server.fault.ProcessTerminatingFaultHandler)
java.lang.RuntimeException: Received a fatal error while waiting for all of the SocketServer Acceptors to be started`,
]

const pathOf = (id: number): string => `/logs/kafka${id}/server.log`

/** Begins at the end of each log, as an exporter without a positions file does. */
export class LogFacts {
  #fact: Logs
  readonly #cluster: Cluster
  readonly #parsers: readonly ReturnType<typeof createParser>[]
  #read: number

  constructor(cluster: Cluster) {
    const counts = { lagBytes: 0, bytes: 0, rotations: 0, truncations: 0, cutLines: 0 }
    const files = cluster.brokers.map(({ id }) => ({ path: pathOf(id), up: true, ...counts }))
    this.#cluster = cluster
    this.#read = cluster.lifeEvents.length
    this.#parsers = files.map(({ path }) => createParser({ file: path, component: 'kafka', timeZone: 'UTC' }))
    this.#fact = { files, lines: [], events: [], newest: [], totalEvents: 0 }
  }

  poll(): Logs {
    const { lifeEvents, now } = this.#cluster
    const newest = [...this.#fact.newest]
    const sink = { line: () => undefined, event: (event: LogEvent) => void newest.push(event) }
    const time = new Date(instantAt(now).wall).toISOString().replace('T', ' ').replace('.', ',').replace('Z', '')
    for (const event of lifeEvents.slice(this.#read).filter(({ isMissed }) => !isMissed)) {
      const parser = this.#parsers[event.broker - 1]
      for (const line of linesOf(event, this.#cluster)) parser?.take(`[${time}] ${line}\n`, sink)
      parser?.flush(sink)
    }
    this.#read = lifeEvents.length
    if (newest.length > this.#fact.totalEvents) this.#fact = { ...this.#fact, newest, totalEvents: newest.length }
    return this.#fact
  }
}

function linesOf({ broker, what }: LifeEvent, cluster: Cluster): readonly string[] {
  const isKraft = cluster.setup.mode !== 'zookeeper'
  const server = isKraft ? 'BrokerServer' : 'KafkaServer'
  const line = (text: string, level = 'INFO'): string =>
    `${level} [${server} id=${broker}] ${text} (kafka.server.${server})`
  const controllerStart = `INFO [ControllerServer id=${broker}] Starting controller (kafka.server.ControllerServer)`
  const brokerStart = isKraft ? line('Starting broker') : 'INFO starting (kafka.server.KafkaServer)'
  const fatal = line(`Fatal error during ${isKraft ? 'broker' : server} startup. Prepare to shutdown`, 'ERROR')
  // A failed start runs the ordinary shutdown, and logs it like a clean one.
  const failure = (exception: string) => [`${fatal}\n${exception}`, line('shutting down'), line('shut down completed')]
  switch (what) {
    case 'starting':
      return isVoter(cluster, broker) ? [controllerStart, brokerStart] : [brokerStart]
    case 'second-process':
      return isVoter(cluster, broker) ? [controllerStart, ...portIsHeld] : [brokerStart, ...failure(lockIsHeld)]
    case 'started':
      return [
        isKraft
          ? `INFO [KafkaRaftServer nodeId=${broker}] Kafka Server started (kafka.server.KafkaRaftServer)`
          : line('started'),
      ]
    case 'signal':
      return [
        'INFO Terminating process due to signal SIGTERM (org.apache.kafka.common.utils.LoggingSignalHandler)',
        line('shutting down'),
      ]
    case 'stopped':
      return [line('shut down completed')]
    case 'out-of-memory':
    case 'stray-directory':
      return failure(exceptions[what])
  }
}
