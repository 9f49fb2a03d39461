import { promises as fs } from 'node:fs'

/** Replaces a file atomically, by writing a temporary file and renaming it. */
export async function replaceFile(
  path: string,
  text: string | AsyncIterable<string>,
  { neighbour = `${path}.tmp`, flush = false } = {},
): Promise<void> {
  await fs.writeFile(neighbour, text, { flush })
  await fs.rename(neighbour, path)
}
