/** The files that a page of the manual asks its reader to save: YAML blocks whose first line has their name. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const textOfPage = (page: string): string =>
  readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8')

export function saveFilesOf(page: string, directory: string): void {
  for (const [, name = '', text = ''] of textOfPage(page).matchAll(/^```yaml\n# (\S+)\n([^]*?)^```$/gm))
    writeFileSync(join(directory, name), text)
}
