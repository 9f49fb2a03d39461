import { withoutCredentials } from './secret.ts'

/** A validation error. The message follows the option's name, as in `--log.level: "loud" is not one of ...`. */
export interface Invalid {
  readonly problem: string
}

export function isInvalid(parsed: unknown): parsed is Invalid {
  return typeof parsed === 'object' && parsed !== null && (parsed as Partial<Invalid>).problem !== undefined
}

const maxShownLength = 60

/**
 * Formats a user's value for an error: quoted, escaped, truncated and without credentials. For a list or a mapping,
 * only the type is shown.
 */
export function show(given: unknown): string {
  if (Array.isArray(given)) return 'a list'
  if (given === null || given === undefined) return 'an empty value'
  if (typeof given === 'number' || typeof given === 'boolean') return show(String(given))
  if (typeof given !== 'string') return 'a mapping'
  // Hide the path of a URL, because a webhook's path is its token.
  const text = withoutCredentials(given).replace(/(https?:\/\/[^/]*\/).+/is, '$1…')
  return JSON.stringify(text.length > maxShownLength ? `${text.slice(0, maxShownLength)}…` : text)
}

/**
 * Formats an unknown flag, variable or key for an error. It cuts off a value that a wrong separator has attached to the
 * name.
 */
export function showName(name: string): string {
  const [start = ''] = /^[\w.-]*?password(?:[_-]?file)?|^-[a-z](?=[a-z]*[A-Z\d])|^[\w.-]*/.exec(name) ?? []
  return start === name ? name : `${start}…`
}

/** Names the first character that an editor shows as a space or not at all. Text from a chat or a wiki often has one. */
export function invisibleIn(text: string): string | undefined {
  const code = /(?! )[\p{Zs}\p{Cf}]/u.exec(text)?.[0].codePointAt(0)
  if (code === undefined) return undefined
  const name = code === 0xa0 || code === 0x202f ? 'a no-break space' : 'an invisible character'
  return `${name} (U+${code.toString(16).toUpperCase().padStart(4, '0')})`
}
