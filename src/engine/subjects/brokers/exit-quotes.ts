/** Quotes the log line that explains an exit, in a short and in a full form. */
import { quoteOfLine, shortened } from '../../../model/facts/exit-lines.ts'
import type { LogEvent } from '../../../model/facts/log-event.ts'
import { distinctMessages, fairLength, withoutClassNames } from '../../../model/text/exception-text.ts'

/** The maximum length of the short quote, which must fit into the first sentence of an alert. */
const maxShortLength = 230
const maxFullLength = 400

/**
 * Log lines that say only that the server exits. They are not quoted, because the sentence around the quote already
 * says so.
 */
const onlyExit =
  /Fatal error during \w+ startup|^Exiting Kafka|^Unexpected exception, exiting|^Severe unrecoverable error|fatal fault: caught exception|^Exception in thread "main"/

/** The start of a line that only names the server, or says that the error is fatal. */
const emptyPrefix = /^(?:Encountered fatal fault:|\[\w+ (?:id|nodeId)=\d+\]) /

/**
 * Cleans log text for display. Backticks are replaced, because in alerts and reports they mark the exporter's own
 * commands.
 */
const displayed = (text: string): string =>
  text.replaceAll('`', "'").replace(/\p{C}/gu, ' ').replace(/ +/g, ' ').trim().replace(/:$/, '')

export function quoteOf(chain: readonly string[], maxLength: number): string {
  // Redact the text here, because not every event was redacted when it was read.
  const messages = distinctMessages(chain.map((text) => displayed(quoteOfLine(text, Infinity))))
  const length = fairLength(messages, maxLength)
  return messages
    .map((message) => shortened(message, length))
    .reduce((outer, inner) => `${outer.replace(/\.$/, '')}: ${inner}`)
}

/** The log line, if it adds information, followed by the messages of its exceptions. */
export function errorOf({ fields: { reason, name }, text, causes = [] }: LogEvent, maxLength = maxFullLength): string {
  if (reason === undefined) return quoteOf([text], maxLength)
  const namesSameFile = name !== undefined && text.endsWith(` file ${name}`) && reason.includes(name)
  const line = onlyExit.test(text) || namesSameFile ? [] : [text.replace(emptyPrefix, '')]
  return quoteOf([...line, reason, ...causes], maxLength)
}

/** The short quote. It has the same parts as the full one, each cut to a fair share of the length. */
export const messageOf = (event: LogEvent): string => errorOf(event, maxShortLength)

/**
 * Whether a quote from `errorOf` contains this exception's message, even if the quote cuts off the end of the message.
 */
export function hasMessage(quote: string, exception: string): boolean {
  const [message = ''] = withoutClassNames(displayed(exception)).split('…')
  const at = quote.lastIndexOf(message.slice(0, 20))
  const [quoted = ''] = quote.slice(at).split('…')
  return quote.includes(message) || (at >= 0 && message.startsWith(quoted))
}
