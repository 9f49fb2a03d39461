/** Finds the logger name in a line, and derives from it whether Kafka or ZooKeeper wrote the line. */
import type { LogComponent } from '../../../model/facts/log-event.ts'

/** Which program logged a line. Undefined if the logger name does not show it. */
export type LoggerProgram = 'kafka' | 'zookeeper' | undefined

const maxLoggerLength = 160
/** A logger name contains at least one dot. */
const nameAtEnd = /(?<![^ ])\([\w$]*\.[\w.$]*\)$/

/** The start of the logger name in a trailing ` (name)`, or -1 if the line does not end with one. */
export function loggerEndingAt(text: string, end: number, from: number): number {
  if (text[end - 1] !== ')') return -1
  const start = Math.max(from, end - maxLoggerLength)
  const found = text.slice(start, end).search(nameAtEnd)
  return found < 0 ? -1 : start + found + 1
}

/**
 * Loggers that identify a line as Kafka's. They include ZooKeeper's client classes, which run inside the broker. They
 * exclude ZooKeeper's `common` and `util` classes, which run in both Kafka and ZooKeeper.
 */
const kafkaLogger = /^(?:kafka\.|state\.change|org\.apache\.(?:kafka\.|zookeeper\.(?:ClientCnxn|ZooKeeper$)))/

export function originOf(logger: string | undefined): LoggerProgram {
  if (logger === undefined) return undefined
  if (kafkaLogger.test(logger)) return 'kafka'
  return logger.startsWith('org.apache.zookeeper.server.') ? 'zookeeper' : undefined
}

/**
 * The component that logged a line. The logger name takes precedence over the file's configured component, because a
 * ZooKeeper server may write to the same file as Kafka.
 */
export function componentOf(logger: string, isByController: boolean, file: LogComponent): LogComponent {
  const origin = originOf(logger)
  if (origin === undefined) return file
  if (origin === 'zookeeper') return 'zookeeper'
  // Both brokers and the controller write to the state change logger.
  const isController = /^(?:org\.apache\.)?kafka\.controller\./.test(logger)
  if (isController || (isByController && logger.startsWith('state.change'))) return 'controller'
  return file === 'zookeeper' ? 'kafka' : file
}

/** Shortens `org.apache.zookeeper.server.quorum.Leader` to `Leader`. A nested class counts as its outer class. */
export function shortName(logger: string): string {
  const name = logger.slice(logger.lastIndexOf('.') + 1)
  const nested = name.indexOf('$')
  return nested < 0 ? name : name.slice(0, nested)
}
