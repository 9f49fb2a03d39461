/**
 * Shortens text that quotes a log. A quote is cut only at its end. A cut quote never includes an instruction (`order`),
 * because the instruction's condition may be in the part that was cut off: "Remove all data. Do that only for a new
 * broker."
 */

const drasticVerb = '(?:delete|remove|erase|wipe|purge|clear|clean|(?:re-?)?format|reset|truncate|kill|drop|rm)'

/**
 * Matches an instruction: words that address the reader, or recommend a drastic step. "Failed to delete" and "Delete
 * failed" are not instructions.
 */
const order = new RegExp(
  [
    String.raw`(?<=^|[\s("])(?:you|please|consider)(?=[ ,])`,
    String.raw`(?<=^|[.,;:!] |[("]|\b(?:then|and|or|just|simply|manually|should|must|needs? to|safe to|recommended to) )${drasticVerb} (?!failed|of |request)`,
    String.raw`\btry (?:to ${drasticVerb}|\w+ing) `,
    String.raw`\b(?:should|must|can|may|(?:needs?|ha(?:s|ve)) to) (?:\w+ly )?be (?:\w+ly )?${drasticVerb}[a-z]{0,2}d\b`,
  ].join('|'),
  'i',
)

/**
 * How many characters beyond the cut are searched, so that an instruction that begins just before the cut is still
 * recognized.
 */
const lookAhead = 60

/**
 * The first `length` characters of a longer text. If they include an instruction, the result ends before the sentence
 * with the first instruction.
 */
function startOf(text: string, length: number): string {
  const orderAt = text.slice(0, length + lookAhead).search(order)
  if (orderAt < 0 || orderAt >= length) return text.slice(0, length)
  const sentenceEnd = text.lastIndexOf('. ', orderAt)
  return text.slice(0, sentenceEnd < 0 ? orderAt : sentenceEnd).trimEnd()
}

/** At most `maxLength` characters, including the ellipsis. */
export function cutQuote(text: string, maxLength: number): string {
  return text.length > maxLength ? `${startOf(text, maxLength - 1)}…` : text
}

/** Like `truncate`, for a sentence that may contain a quote. */
export function truncateQuoting(text: string, maxLength: number): string {
  return text.length > maxLength ? `${startOf(text, maxLength)}...` : text
}

/**
 * Removes an instruction from a quote that was cut in its middle, as sidecars up to 1.7.0 do. Only the start of such a
 * quote and its exit cause are kept.
 */
export function withoutSeveredOrder(text: string): string {
  const [quote = '', ...causes] = text.split(' … ')
  const cutAt = quote.indexOf('…')
  if (cutAt < 0 || !order.test(quote.replace('…', '. '))) return text
  return [`${startOf(quote, cutAt)}…`, causes.join(' … ')].join(' ').trimEnd()
}
