/**
 * The template for all HTML: the status page, the runbook and the report of `analyze`. Interpolated text is escaped by
 * default, because topic names, group ids and log lines come from outside. A synchronous, typed wrapper of `hono/html`.
 */
import { html, raw } from 'hono/html'
import { withoutControlCharacters } from './text.ts'

/** HTML that is safe to send. `markup` inserts it unchanged, and `toString()` returns its source. */
export interface Html {
  readonly isEscaped: true
  toString(): string
}

/** `undefined` and `false` insert nothing, and the items of a list are concatenated. */
export type HtmlValue = Html | string | number | false | undefined | readonly HtmlValue[]

/**
 * A template tag that escapes each interpolated string, so that it is safe in element content or a quoted attribute. It
 * also replaces control characters in those strings, including newlines. The tag is not called `html`, because Prettier
 * would reformat such templates and so change the whitespace of the page.
 */
export function markup(strings: TemplateStringsArray, ...values: readonly HtmlValue[]): Html {
  // Hono returns a promise only if a value is a promise, which HtmlValue rules out.
  return html(strings, ...values.map(sanitize)) as Html
}

/** Bypasses escaping. Only for constants, such as a style sheet, and for the output of a renderer that escapes. */
export function trustedHtml(source: string): Html {
  return raw(source)
}

/** Like `Array.join`. The separator is HTML source, such as `'\n'` or `'<br>'`, and must be a constant. */
export function joinHtml(items: readonly HtmlValue[], separator: string): Html {
  return markup`${items.map((item, index) => (index === 0 ? item : [trustedHtml(separator), item]))}`
}

function sanitize(value: HtmlValue): HtmlValue {
  if (typeof value === 'string') return withoutControlCharacters(value)
  return Array.isArray(value) ? value.map(sanitize) : value
}
