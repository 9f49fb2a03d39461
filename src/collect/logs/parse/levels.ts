/** Maps the level names of log4j, logback and java.util.logging to log levels. */
import type { LogLevel } from '../../../model/facts/log-event.ts'

const levels: ReadonlyMap<string, LogLevel> = new Map([
  ['TRACE', 'trace'],
  ['DEBUG', 'debug'],
  ['INFO', 'info'],
  ['WARN', 'warn'],
  ['ERROR', 'error'],
  ['FATAL', 'fatal'],
  // java.util.logging
  ['FINEST', 'trace'],
  ['FINER', 'trace'],
  ['FINE', 'debug'],
  ['CONFIG', 'info'],
  ['WARNING', 'warn'],
  ['SEVERE', 'error'],
])

/** Regex source that matches an uppercase level. */
export const levelPattern = `(?:${[...levels.keys()].join('|')})(?![\\w\\u00c0-\\uffff])`

/** Case-insensitive. */
export function levelOf(word: string): LogLevel | undefined {
  return levels.get(word) ?? levels.get(word.toUpperCase())
}
