/** Quotes text for the shell commands that the exporter prints. */

/** One word for a POSIX shell, quoted unless it is plain. */
export function shellWord(text: string): string {
  return /^[\w@=:/.,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
