/**
 * Keeps text from outside, such as a group id or a log line, as text in GitHub Flavored Markdown: it cannot become
 * HTML, a link, an image, a mention or another table cell.
 */
import { withoutControlCharacters } from '../../model/text/text.ts'

/** Inline syntax, or what a renderer turns into a link, mention or emoji. `_` inside a word has no meaning. */
const syntax = /[\\`*[\]<>&|~$@#]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])|:\/\/|:[a-z][\w+-]*:|www\./iu
/** Characters that must not go into a code span, because renderers disagree on them inside a table. */
const unsafeInCode = /[\\`|]/
const punctuation = /[!-/:-@[-`{-~]/g

/** A word with Markdown syntax becomes a code span, which is easier to read in the source than backslashes. */
export function markdownText(text: string): string {
  const words = withoutControlCharacters(text).trim().split(' ').map(wordOf)
  // Escape a leading list marker such as `1.` or `-`. At the start of a list item, it would begin a nested list or a
  // rule.
  return words.join(' ').replace(/^(\d+(?=[.)](?: |$))|(?=[-+](?:[- ]|$)))/, '$1\\')
}

function wordOf(word: string): string {
  if (!syntax.test(word)) return word
  if (unsafeInCode.test(word)) return word.replace(punctuation, '\\$&')
  // Keep the sentence's punctuation outside the code span, because the reader may copy the name.
  return /\w[.,;]$/.test(word) ? `\`${word.slice(0, -1)}\`${word.slice(-1)}` : `\`${word}\``
}

/** A fenced code block that no line can close. */
export function codeBlock(lines: readonly string[]): string {
  const text = lines.map(withoutControlCharacters).join('\n')
  const longestRun = (text.match(/`+/g) ?? []).reduce((max, run) => Math.max(max, run.length), 2)
  const fence = '`'.repeat(longestRun + 1)
  return `${fence}text\n${text}\n${fence}`
}

export function markdownTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  return [line(header), line(header.map(() => '---')), ...rows.map((row) => line(row.map(markdownText)))].join('\n')
}
