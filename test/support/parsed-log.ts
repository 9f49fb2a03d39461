/** The fact `Logs`, as the exporter's own parser makes it of a few lines. */
import { createParser } from '../../src/collect/logs/parse/line-parser.ts'
import type { ParserSink } from '../../src/collect/logs/parse/parser.ts'
import { RecentErrors } from '../../src/collect/logs/parse/recent-errors.ts'
import type { LogComponent, LogEvent } from '../../src/model/facts/log-event.ts'
import type { Logs } from '../../src/model/facts/logs.ts'
import { logsOf } from '../../testbed/scenes/logs.ts'

/** A line in Kafka's default layout. `at` is in Unix ms. */
export function logLine(at: number, text: string): string {
  return `[${new Date(at).toISOString().replace('T', ' ').replace('.', ',').slice(0, -1)}] ${text}\n`
}

export function parsedLog(
  lines: readonly string[],
  { component = 'kafka', host }: { readonly component?: LogComponent; readonly host?: string } = {},
): Logs {
  const [file, errors] = ['/logs/server.log', new RecentErrors()]
  const newest: LogEvent[] = []
  const sink: ParserSink = {
    line: () => undefined,
    event: (event) => newest.push({ ...event, host }),
    error: (error) => errors.add(file, error, error.at ?? 0),
  }
  const parser = createParser({ file, component, timeZone: 'UTC' })
  parser.take(lines.join(''), sink)
  parser.flush(sink)
  return logsOf({ newest, errors: errors.all.map((error) => ({ ...error, host })) })
}
