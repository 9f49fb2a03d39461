/**
 * Names the temporary file through which the state file is replaced, and removes temporary files that a killed exporter
 * left behind. The directory may hold the user's files too, such as `state.json.backup.tmp`, so a file is removed only
 * if it is provably the exporter's.
 */
import { randomBytes } from 'node:crypto'
import { promises as fs } from 'node:fs'
import { basename, dirname, join } from 'node:path'

const exporterSuffix = /^\.kafka-ha-[0-9a-f]{8}\.tmp$/

/** The name is random, so that two exporters never write to the same temporary file. */
export function temporaryPath(statePath: string): string {
  return `${statePath}.kafka-ha-${randomBytes(4).toString('hex')}.tmp`
}

/** Never rejects, because a leftover file is no reason to stop using the state file. */
export async function removeStaleTemporaryFiles(statePath: string): Promise<void> {
  const [directory, stateName] = [dirname(statePath), basename(statePath)]
  const entries = await fs.readdir(directory, { withFileTypes: true }).catch(() => [])
  for (const entry of entries) {
    if (!entry.isFile() || !entry.name.startsWith(stateName)) continue
    if (exporterSuffix.test(entry.name.slice(stateName.length)))
      await fs.unlink(join(directory, entry.name)).catch(() => undefined)
  }
}
