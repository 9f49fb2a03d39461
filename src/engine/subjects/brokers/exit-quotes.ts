/** Quotes the log line that explains an exit, in a short and in a full form. */
import { quoteOfLine } from '../../../model/facts/exit-lines.ts'
import { quoteText } from '../../../model/facts/log-errors.ts'
import type { LogEvent } from '../../../model/facts/log-event.ts'

/** The message of a file system exception is only a path, so such an exception keeps its name. */
const exceptionName = /^java\.nio\.file\.|^(?:org\.apache\.kafka\.common\.KafkaException: )+|^(?:[\w$]+\.)+[\w$]+: /

/** Fit for alerts and reports. In those, backticks mark the exporter's own commands. */
const displayed = (text: string, maxLength = 200): string =>
  quoteOfLine(text, maxLength).replaceAll('`', "'").replace(/\p{C}/gu, ' ')

/** An error's message without the class of its exception. */
export function messageOf({ fields, text }: LogEvent): string {
  return displayed(quoteOfLine(fields.reason ?? text, Infinity).replace(exceptionName, ''))
}

export function errorOf({ fields: { reason }, text }: LogEvent): string {
  if (reason === undefined || text.includes(reason)) return displayed(text)
  return quoteText({ message: displayed(text, 100), exception: displayed(reason, 300) })
}
