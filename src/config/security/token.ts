/** Reads the tokens that clients must send to make changes. */
import type { Validator } from '../validator.ts'
import { Secret } from '../values/secret.ts'

/** The webhook's token is a part of its path, in which Kubernetes allows fewer characters than a header does. */
const formats = {
  'web.token-file': { pattern: /^[!-~]{16,1000}$/, text: '16 to 1,000 ASCII characters without spaces' },
  'evictions.token-file': { pattern: /^[a-z\d-]{16,200}$/, text: '16 to 200 lower-case letters, digits or hyphens' },
} as const

/** Returns undefined if the option is not set. An error never includes the file's content. */
export function readToken(validator: Validator, option: keyof typeof formats): Secret | undefined {
  const path = validator.settings[option]
  const token = path === '' ? undefined : validator.textOfFile(option, path)?.trim()
  if (token === undefined) return undefined
  const { pattern, text } = formats[option]
  if (!pattern.test(token))
    validator.problem([option], `the file must hold ${text}, such as the output of: openssl rand -hex 32`)
  return new Secret(token)
}
