/** The exporter's own logger: pino, writing logfmt or JSON lines to stderr. */
import { pino, type Logger } from 'pino'
import { stderrWriter } from './stderr.ts'

export type { Logger } from 'pino'

interface LogOptions {
  readonly level: 'debug' | 'info' | 'warn' | 'error'
  readonly format: 'logfmt' | 'json'
}

export function createLogger({ level, format }: LogOptions): Logger {
  const write = stderrWriter((lines) => logger.error({ lines }, 'log lines were dropped, because stderr was blocked'))
  const logger: Logger = pino(
    {
      level,
      base: null,
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write: (line) => write(format === 'json' ? line : logfmt(line)) },
  )
  return logger
}

/** Converts pino's JSON line to key=value pairs, quoted where necessary. Exported for tests. */
export function logfmt(line: string): string {
  const { time, level, msg, ...fields } = JSON.parse(line) as Record<string, unknown>
  const pairs = Object.entries({ time, level, msg, ...fields }).map(([key, value]) => `${key}=${logfmtValue(value)}`)
  return `${pairs.join(' ')}\n`
}

function logfmtValue(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return /^[^\s="\\\p{Cc}\p{Cf}]+$/u.test(text) ? text : JSON.stringify(text).replaceAll(unsafe, escaped)
}

/**
 * Characters that JSON leaves unescaped but that can control a terminal, break a line or reverse the text direction.
 */
const unsafe = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu

function escaped(character: string): string {
  return character
    .split('')
    .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .join('')
}
