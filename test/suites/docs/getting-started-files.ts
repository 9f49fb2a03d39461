/** The files that docs/getting-started.md asks its reader to save: YAML blocks whose first line has their name. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const gettingStarted = readFileSync(new URL('../../../docs/getting-started.md', import.meta.url), 'utf8')

export function saveGettingStartedFiles(directory: string): void {
  for (const [, name = '', text = ''] of gettingStarted.matchAll(/^```yaml\n# (\S+)\n([^]*?)^```$/gm))
    writeFileSync(join(directory, name), text)
}
