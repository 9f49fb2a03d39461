import { inspect } from 'node:util'

export const hiddenText = '<secret>'

/** Hides its value from logs, template strings, JSON and `util.inspect`. Only `reveal()` returns the value. */
export class Secret {
  readonly #value: string

  constructor(value: string) {
    this.#value = value
  }

  reveal(): string {
    return this.#value
  }

  toString(): string {
    return hiddenText
  }

  toJSON(): string {
    return hiddenText
  }

  [inspect.custom](): string {
    return hiddenText
  }
}

/** Patterns that find credentials. The capture group of each is the part of the match that may be shown. */
const credentials: readonly RegExp[] = [
  // USER:PASSWORD@HOST. A Kerberos principal has no colon.
  /^(\s*[\w+]+:\/\/|(?=[^@]*:)).*(?=@)/s,
  // Some OAuth token URLs have a client secret in their query.
  /^(\s*https?:[^?#]*[?#]).*/is,
  // A setting that has run into this value, a JAAS line, or the connection string of Event Hubs.
  /((?:password|passwd|secret|token|accesskey)["']?\s?[=:](?!\d{1,5}(?:[,/]|$))|[.\s-]password\s).+/is,
  // A private key or a JWT in place of its file's path.
  /(-----BEGIN|\beyJ(?=[\w-]{10})).+/s,
]

/** Hides the credentials in the value of an option that should have none. */
export function withoutCredentials(text: string): string {
  return credentials.reduce((rest, pattern) => rest.replace(pattern, `$1${hiddenText}`), text)
}
