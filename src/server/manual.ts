/** Reads the manual that is installed beside the program. It is read once, so that a hung disk cannot block its pages. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'

export interface Manual {
  readonly runbook?: string | undefined
  /** Every page in Markdown, by its path below the folder. */
  readonly manual?: ReadonlyMap<string, string>
}

/** Returns nothing if the installation does not include the folder `docs`. */
export function readManual(docs: URL): Manual {
  try {
    const folder = fileURLToPath(docs)
    const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.md'))
    const manual = new Map(paths.map((path) => [path.replaceAll(sep, '/'), readFileSync(join(folder, path), 'utf8')]))
    return { runbook: manual.get('runbooks.md'), manual }
  } catch {
    return {}
  }
}
