/** How `status` and `check` print their result. */
import type { Writable } from 'node:stream'

/**
 * Resolves once the text is flushed, because `process.exit` would cut off the output to a pipe. Resolves with false if
 * the text could not be written. A reader that stops early, such as `head`, is no failure.
 */
export function print(out: Writable, text: string): Promise<boolean> {
  // The callback gets the error too. Without a listener it would end the process.
  out.once('error', () => undefined)
  return new Promise((resolve) =>
    out.write(text, (error?: NodeJS.ErrnoException | null) => resolve(!error || error.code === 'EPIPE')),
  )
}

/** Also escapes the terminal control characters that JSON.stringify leaves unescaped. */
export function jsonText(value: object): string {
  const escaped = (character: string): string =>
    character
      .split('')
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
      .join('')
  return `${JSON.stringify(value, undefined, 2).replaceAll(/[\u007f-\u009f\p{Cf}\p{Zl}\p{Zp}]/gu, escaped)}\n`
}
