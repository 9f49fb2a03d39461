/** Quotes the log line that explains an exit, in a short and in a full form. */
import { quoteOfLine, shortened } from '../../../model/facts/exit-lines.ts'
import type { LogEvent } from '../../../model/facts/log-event.ts'
import { distinctMessages, fairLength, withoutClassNames } from '../../../model/text/exception-text.ts'

/** Fits into the first sentence of an alert. */
const maxShortLength = 230
const maxFullLength = 400

/** These lines say only that the server exits, as the sentence around the quote does. */
const onlyExit =
  /Fatal error during \w+ startup|^Exiting Kafka|^Unexpected exception, exiting|fatal fault: caught exception|^Exception in thread "main"/

/** In alerts and reports, backticks mark the exporter's own commands. */
const displayed = (text: string): string =>
  text.replaceAll('`', "'").replace(/\p{C}/gu, ' ').replace(/ +/g, ' ').trim().replace(/:$/, '')

export function quoteOf(chain: readonly string[], maxLength: number): string {
  // Not every event was redacted when it was read.
  const messages = distinctMessages(chain.map((text) => displayed(quoteOfLine(text, Infinity))))
  const length = fairLength(messages, maxLength)
  return messages
    .map((message) => shortened(message, length))
    .reduce((outer, inner) => `${outer.replace(/\.$/, '')}: ${inner}`)
}

/** The distinct messages of an error's exceptions, or else its line. */
export function messageOf({ fields: { reason }, text, causes = [] }: LogEvent): string {
  return quoteOf(reason === undefined ? [text] : [reason, ...causes], maxShortLength)
}

/** The same after the words of the line, if they add something. */
export function errorOf({ fields: { reason, name }, text, causes = [] }: LogEvent): string {
  if (reason === undefined) return quoteOf([text], maxFullLength)
  const namesSameFile = name !== undefined && text.endsWith(` file ${name}`) && reason.includes(name)
  const line = onlyExit.test(text) || namesSameFile ? [] : [text]
  return quoteOf([...line, reason, ...causes], maxFullLength)
}

/** Whether a quote of `errorOf` has this exception's message, of which it may lack the end. */
export function hasMessage(quote: string, exception: string): boolean {
  const [message = ''] = withoutClassNames(displayed(exception)).split('…')
  const at = quote.lastIndexOf(message.slice(0, 20))
  const [quoted = ''] = quote.slice(at).split('…')
  return quote.includes(message) || (at >= 0 && message.startsWith(quoted))
}
