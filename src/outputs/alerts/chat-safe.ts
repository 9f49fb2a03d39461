import { withoutControlCharacters } from '../../model/text/text.ts'

/**
 * Makes text safe for chat messages. Any client can choose a consumer group's name, so that name could contain a
 * mention, a disguised link or a line break.
 */
export function chatSafe(text: string): string {
  return templateSafe(withoutControlCharacters(text))
    .replaceAll(/(?<![a-z0-9])@|@(?=everyone|here|channel|all)/gi, '\uff20')
    .replaceAll('<', '\u2039')
    .replaceAll('](', '] (')
}

/**
 * Breaks up `{{`, so that a text cannot be read as a template. Alertmanager 0.30 to 0.33 expands an alert's text as a
 * template in PagerDuty's details, and drops the page if that fails. A broker whose configuration was not rendered logs
 * such a text: `Invalid value {{ hours }}`.
 */
export function templateSafe(text: string): string {
  return text.replaceAll(/\{(?=\{)/g, '{ ')
}

/** Restores an identifier that has passed through `templateSafe`. */
export function fromTemplateSafe(text: string): string {
  return text.replaceAll(/\{ (?=\{)/g, '{')
}
