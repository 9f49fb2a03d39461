/** What the command lines of stories and months share. */

export const print = (text: string): void => void process.stdout.write(`${text}\n`)

/** Returns what `read` makes of the user's input. If it throws, exits with 2, because 1 means a violation. */
export function fromInput<Value>(read: () => Value): Value {
  try {
    return read()
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}. See --help.\n`)
    process.exit(2)
  }
}

export function wholeNumber(flag: string, text: string, min: number, max = Infinity): number {
  return fromInput(() => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
    throw new Error(
      `--${flag} needs a whole number from ${min}${max < Infinity ? ` to ${max}` : ''}, and not "${text}"`,
    )
  })
}
