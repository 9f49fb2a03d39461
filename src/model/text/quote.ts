/**
 * Shortens text that quotes a log. A quote is cut only at its end, and a cut quote has no order, because the order's
 * condition may be in the part that is lost: "Remove all data. Do that only for a new broker."
 */

const drasticVerb = '(?:delete|remove|erase|wipe|purge|clear|clean|(?:re-?)?format|reset|truncate|kill|drop|rm)'

/** Words that address the reader, or recommend a drastic step. "Failed to delete" and "Delete failed" are no orders. */
const order = new RegExp(
  [
    String.raw`(?<=^|[\s("])(?:you|please|consider)(?=[ ,])`,
    String.raw`(?<=^|[.,;:!] |[("]|\b(?:then|and|or|just|simply|manually|should|must|needs? to|safe to|recommended to) )${drasticVerb} (?!failed|of |request)`,
    String.raw`\btry (?:to ${drasticVerb}|\w+ing) `,
    String.raw`\b(?:should|must|can|may|(?:needs?|ha(?:s|ve)) to) (?:\w+ly )?be (?:\w+ly )?${drasticVerb}[a-z]{0,2}d\b`,
  ].join('|'),
  'i',
)

/** Lets `order` see the whole of an order that begins just before the cut. */
const lookAhead = 60

/** At most `length` characters of a longer text. They end before the sentence with its first order. */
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

/** Sidecars up to 1.7.0 cut a quote in its middle. If such a quote has an order, only its start and its exit cause stay. */
export function withoutSeveredOrder(text: string): string {
  const [quote = '', ...causes] = text.split(' … ')
  const cutAt = quote.indexOf('…')
  if (cutAt < 0 || !order.test(quote.replace('…', '. '))) return text
  return [`${startOf(quote, cutAt)}…`, causes.join(' … ')].join(' ').trimEnd()
}
