/** The fast path for the default layouts of Kafka and ZooKeeper, which nearly all lines have. */
import { endOf, readCaller, type Head } from './head.ts'
import { levelOf, levelPattern } from './levels.ts'
import { endOfTime, isDigit, type Times } from './log-time.ts'
import { loggerEndingAt } from './logger-name.ts'

/**
 * Parses the line from `start` to `end`. Returns false for any other layout, and then leaves `into` in an undefined
 * state.
 */
export function readKnownLayout(text: string, start: number, end: number, times: Times, into: Head): boolean {
  const isRead =
    text[start] === '['
      ? readKafkaLayout(text, start, end, times, into)
      : isDigit(text.charCodeAt(start)) && readZooKeeperLayout(text, start, end, times, into)
  into.isKnownLayout = isRead
  return isRead
}

/** Includes any separator before the message, as in `%p - %m` or `%p | %m`. */
const kafkaLevel = new RegExp(`\\] ${levelPattern} [ \\t|:>,;=-]*`, 'y')
/** A `[%t]` thread name, followed by a message that starts with its own bracketed prefix. */
const threadBeforePrefix = /\[[^\s\]=]{1,200}\] (?=\[)/y

/** `[time] LEVEL message (logger)` */
function readKafkaLayout(text: string, start: number, end: number, times: Times, into: Head): boolean {
  const timeEnd = endOfTime(text, start + 1)
  if (timeEnd < 0) return false
  const messageAt = endOf(kafkaLevel, text, timeEnd)
  const loggerAt = messageAt > timeEnd ? loggerEndingAt(text, end, messageAt) : -1
  if (loggerAt < 0) return false
  into.reset(start, Math.max(messageAt, loggerAt - 2))
  into.level = levelOf(text.slice(timeEnd + 2, text.indexOf(' ', timeEnd + 2)))
  into.logger = text.slice(loggerAt, end - 1)
  into.messageAt = messageAt
  const behindThread = text[messageAt] === '[' ? endOf(threadBeforePrefix, text, messageAt) : messageAt
  if (behindThread > messageAt) into.laterStarts = [{ at: behindThread, logger: into.logger }]
  into.at = times.at(text, start + 1, timeEnd)
  into.isDateless = into.at === undefined
  return true
}

const zookeeperLevel = new RegExp(` \\[myid:(\\d{0,10})\\] - (${levelPattern}) +`, 'y')

/** `time [myid:1] - LEVEL  [thread:Class@66] - message` */
function readZooKeeperLayout(text: string, start: number, end: number, times: Times, into: Head): boolean {
  const timeEnd = endOfTime(text, start)
  // A line that ends with a control character must be cleaned first, so it takes the slow path.
  if (timeEnd < 0 || text.charCodeAt(end - 1) < 32) return false
  zookeeperLevel.lastIndex = timeEnd
  const found = zookeeperLevel.exec(text)
  if (found === null) return false
  into.reset(start, end)
  if (!readCaller(text, zookeeperLevel.lastIndex, into)) return false
  const [, myid = '', level = ''] = found
  into.isZooKeeperLayout = true
  if (myid !== '') into.myid = Number(myid)
  into.level = levelOf(level)
  into.at = times.at(text, start, timeEnd)
  into.isDateless = into.at === undefined
  return true
}
