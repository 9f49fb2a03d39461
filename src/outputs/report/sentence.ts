/**
 * Puts a sentence into HTML. Commands become code, and no line breaks inside a flag (`--kafka.server`), a port or an
 * amount (`3 min 31 s`).
 */
import { markup, type HtmlValue } from '../../model/text/html.ts'

const amount = String.raw`\d[\d.,]{0,12} (?:ms|s|min|h|days|%|[KMGTP]iB)(?![\w-])`
const unbreakable = new RegExp(String.raw`(--[\w.-]{0,60}\w|:\d{4,5}\b|\+?\b${amount}(?: ${amount})?)`)

/**
 * Matches a command in backticks, as `code` in wording/sentences.ts writes it. Backticks inside a word, as in a group's
 * name, are plain text, and so are those around something that does not begin like a program's name.
 */
const command = /(?<=^|[ (])`([\w./][^` ]+ [^`]*[^` ])`(?=$|[ .,:;)])/

/** `renderText` renders what is outside the commands. */
export function sentence(text: string, renderText = keptTogether): HtmlValue {
  return text
    .split(command)
    .map((part, index) => (index % 2 === 1 ? markup`<code>${keptTogether(part)}</code>` : renderText(part)))
}

/**
 * Prevents line breaks inside flags, ports and amounts. It uses an element and not a no-break space, so that copied
 * text can be searched for and used in a command.
 */
export function keptTogether(text: string): HtmlValue {
  // With a capture group, `split` puts the matches at the odd indexes.
  return text
    .split(unbreakable)
    .map((part, index) => (index % 2 === 1 ? markup`<span class="nowrap">${part}</span>` : part))
}
