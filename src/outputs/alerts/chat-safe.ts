import { withoutControlCharacters } from '../../model/text/text.ts'

/**
 * Makes text safe for chat messages. Any client can choose a consumer group's name, so that name could contain a
 * mention, a disguised link or a line break.
 */
export function chatSafe(text: string): string {
  return withoutControlCharacters(text)
    .replaceAll(/(?<![a-z0-9])@|@(?=everyone|here|channel|all)/gi, '\uff20')
    .replaceAll('<', '\u2039')
    .replaceAll('](', '] (')
}
