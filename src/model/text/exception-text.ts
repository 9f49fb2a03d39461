/** Reduces a chain of Java exceptions to the words that an operator would search for. Its input is already redacted. */

/**
 * Matches an exception's class name anywhere in a message, because a wrapping exception repeats its cause together with
 * the class name.
 */
const className = /(?<![\w.$])(?:[a-z]\w{0,40}\.){1,12}((?:[A-Z][\w$]{0,100})?(?:Exception|Error|Throwable)): /g

/**
 * Matches a message that is only a path, a host or a class name, as after NoSuchFileException. Such a message is
 * meaningless without the exception's class.
 */
const onlyName = /^\S+(?: -> \S+)?$/

/**
 * Removes the class names from an exception. The JVM's own errors keep their names, because "Map failed" or "Metaspace"
 * is recognizable only as an OutOfMemoryError.
 */
export function withoutClassNames(exception: string): string {
  return exception.replace(className, (found: string, name: string, at: number) => {
    const message = exception.slice(at + found.length)
    const isWrapper = /^[\w.$]+(?:Exception|Error)$/.test(message)
    return name.endsWith('Error') || (onlyName.test(message) && !isWrapper) ? `${name}: ` : ''
  })
}

/** The messages of a chain, the outermost first, without those that another one contains. */
export function distinctMessages(chain: readonly string[]): readonly string[] {
  const messages = [...new Set(chain.map(withoutClassNames))]
  return messages.filter((message) => !messages.some((other) => other !== message && other.includes(message)))
}

/** The length to which the longest texts must be cut so that all fit. The short ones, which often say most, stay whole. */
export function fairLength(texts: readonly string[], total: number): number {
  const lengths = texts.map(({ length }) => length).sort((a, b) => a - b)
  let room = total
  for (const [i, length] of lengths.entries()) {
    const share = Math.floor(room / (lengths.length - i))
    if (length > share) return share
    room -= length
  }
  return total
}
