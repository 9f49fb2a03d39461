/** The exporter's own logger: pino, writing logfmt or JSON lines to stderr synchronously. */
import { pino, type DestinationStream, type Logger } from 'pino'

export type { Logger } from 'pino'

interface LogOptions {
  readonly level: 'debug' | 'info' | 'warn' | 'error'
  readonly format: 'logfmt' | 'json'
}

export function createLogger({ level, format }: LogOptions): Logger {
  const stderr = pino.destination({ fd: 2, sync: true })
  // Write errors are ignored, so that the exporter keeps running if the reader of stderr exits.
  let isTerminalClosed = false
  stderr.on('error', ({ code }: NodeJS.ErrnoException) => {
    // Stop writing after the terminal closes. Otherwise pino would buffer every later line in memory.
    if (code === 'EIO') isTerminalClosed = true
  })
  const stream: DestinationStream = {
    write(line) {
      if (!isTerminalClosed) stderr.write(format === 'json' ? line : logfmt(line))
    },
  }
  return pino(
    {
      level,
      base: null,
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
    },
    stream,
  )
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
