/** Copies strings that the parser keeps, so that they do not retain the input chunk they were sliced from. */
import { quoteOfLine, quotesOfChain } from '../../../model/facts/exit-lines.ts'
import type { EventFields } from '../../../model/facts/log-event.ts'
import { cutQuote } from '../../../model/text/quote.ts'
import { withoutControlCharacters } from '../../../model/text/text.ts'

const defaultMaxLength = 300

/** Shorter strings need no copy, because V8 already copies them when slicing. */
const minSlicedLength = 13

/**
 * Copies a string, because in V8 a substring keeps its whole 64 KiB input chunk in memory. Prepending a space and
 * slicing it off again forces V8 to make the copy.
 */
export function owned(text: string): string {
  return text.length < minSlicedLength ? text : ` ${text}`.slice(1)
}

/** Returns a copy that is safe to print in a terminal, and at most `length` characters long. */
export function printable(text: string, length = defaultMaxLength): string {
  return owned(withoutControlCharacters(cutQuote(text, length)))
}

/**
 * Like `printable`, but also hides credentials, and keeps the words that show an exit cause when it shortens the text.
 */
export function quotable(text: string, length = defaultMaxLength): string {
  return printable(quoteOfLine(text, length), Infinity)
}

/** The longest quote of an exception. It is longer than that of a message, because of the class names. */
const maxExceptionLength = 400

/** Like `quotable`, for the chain of exceptions of a logged `message`, the outermost first. */
export function quotableChain(message: string, chain: readonly string[]): readonly string[] {
  const lines = chain.map((text) => text.replaceAll('\t', ' ').trim())
  return quotesOfChain(message, lines, maxExceptionLength).map((quote) => printable(quote, Infinity))
}

export function withEachText(fields: EventFields, change: (text: string) => string): EventFields {
  const changed: Record<string, unknown> = { ...fields }
  for (const key in changed) {
    const value = changed[key]
    if (typeof value === 'string') changed[key] = change(value)
  }
  return changed
}
