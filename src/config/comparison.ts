/** Compares parts of two configurations. `isDeepStrictEqual` cannot, because it does not see the value of a `Secret`. */
import { GoPattern } from './values/go-regex.ts'
import { Secret } from './values/secret.ts'

export function isSame(a: unknown, b: unknown): boolean {
  return a === b || textOf(a, true) === textOf(b, true)
}

/** Ignores passwords, keys and certificates, which can be replaced without closing a connection. */
export function isSameExceptCredentials(a: unknown, b: unknown): boolean {
  return a === b || textOf(a, false) === textOf(b, false)
}

/**
 * Like `isSameExceptCredentials`, but also ignores user names and the paths of the credentials' files, because a
 * rotation may change both.
 */
export function isSameExceptIdentity(a: unknown, b: unknown): boolean {
  const ignored = ['pem', 'path', 'keyPath', 'username']
  return textOf(a, false, ignored) === textOf(b, false, ignored)
}

/** The result contains secrets, so it must not leave this file. */
function textOf(value: unknown, withCredentials: boolean, credentialKeys: readonly unknown[] = ['pem']): string {
  const nested = (item: unknown): string => textOf(item, withCredentials, credentialKeys)
  if (value instanceof Secret) return withCredentials ? nested(value.reveal()) : ''
  if (value instanceof GoPattern) return nested(value.text)
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value !== 'object' || value === null || value instanceof RegExp) return String(value)
  if (Array.isArray(value)) return `[${value.map(nested).join()}]`
  const entries: readonly (readonly [unknown, unknown])[] = value instanceof Map ? [...value] : Object.entries(value)
  const pairs = entries
    .filter(([key]) => withCredentials || !credentialKeys.includes(key))
    .map(([key, item]) => `${nested(key)}:${nested(item)}`)
  return `{${pairs.sort().join()}}`
}
