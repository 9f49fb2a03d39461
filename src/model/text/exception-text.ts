/** Reduces a chain of Java exceptions to the words that an operator would search for. Its input is already redacted. */

/** A wrapper repeats its cause with the class, so a name can also stand in the middle of a message. */
const className = /(?<![\w.$])(?:[a-z]\w{0,40}\.){1,12}((?:[A-Z][\w$]{0,100})?(?:Exception|Error|Throwable)): /g

/** Says nothing without its class: a path, a host or a class name, as after NoSuchFileException. */
const onlyName = /^\S+(?: -> \S+)?$/

/** The JVM's own errors keep their names, because "Map failed" or "Metaspace" is known only as an OutOfMemoryError. */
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
