/**
 * Shortens text that quotes a log. A quote is cut only at its end. A cut quote ends before an instruction (`order`),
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

/** Matches a drastic verb in any form, and the nouns that begin alike. */
const drasticWord = /\b(?:delet|remov|eras|wip|purg|clear|clean|(?:re-?)?format|reset|truncat|kill|drop|rm\b)/i

/**
 * How many characters beyond the cut are searched, so that an instruction that begins just before the cut is still
 * recognized.
 */
const lookAhead = 60

/**
 * The first `length` characters of a longer text. If they include an instruction, the result ends before the sentence
 * with the first instruction. An instruction in the first sentence stays if no drastic word is near the kept part,
 * because "You must set node.id" is the error itself, and nothing would be left of it.
 */
function startOf(text: string, length: number): string {
  const searched = text.slice(0, length + lookAhead)
  const orderAt = searched.search(order)
  if (orderAt < 0 || orderAt >= length) return text.slice(0, length)
  const sentenceEnd = text.lastIndexOf('. ', orderAt)
  if (sentenceEnd < 0 && !drasticWord.test(searched)) return text.slice(0, length)
  return text.slice(0, sentenceEnd < 0 ? orderAt : sentenceEnd).trimEnd()
}

/**
 * Matches the operating system's reason at the end of a file error: `/a -> /b: Stale file handle`, or `/a (Permission
 * denied)`. It also matches after the ellipsis of a quote that was already cut.
 */
const fileReason = /(?:\/[^\s/]*(?::| (?=\())|…) ?\(?([A-Z][a-z/ -]{3,50})\)?$/

/** The reason of a file error, which a cut would lose behind long paths. */
export function fileReasonOf(text: string): string | undefined {
  const reason = fileReason.exec(text.slice(-400))?.[1]
  return reason === undefined || order.test(`${reason} `) ? undefined : reason
}

/** At most `maxLength` characters, including the ellipsis. */
export function cutQuote(text: string, maxLength: number): string {
  return text.length > maxLength ? `${startOf(text, maxLength - 1)}…` : text
}

/** Like `truncate`, for a sentence that may contain a quote. */
export function truncateQuoting(text: string, maxLength: number): string {
  return text.length > maxLength ? `${startOf(text, maxLength)}...` : text
}
