/**
 * Names the temporary file through which the state file is replaced, and removes temporary files that a killed exporter
 * left behind. The directory may hold the user's files too, such as `state.json.backup.tmp`, so a file is removed only
 * if it is provably the exporter's.
 */
import { randomBytes } from 'node:crypto'
import { promises as fs } from 'node:fs'
import { basename, dirname, join } from 'node:path'

const exporterSuffix = /^\.kafka-ha-[0-9a-f]{8}\.tmp$/
/** The suffix that earlier releases used. A user's file may match it too, so the content must also be checked. */
const legacySuffix = /^\.[0-9a-z]{1,8}\.tmp$/
const [stateStart, stateEnd] = ['{\n"version": 1,\n', '\n}\n']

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
    await removeIfExporterFile(join(directory, entry.name), entry.name.slice(stateName.length)).catch(() => undefined)
  }
}

async function removeIfExporterFile(path: string, suffix: string): Promise<void> {
  if (exporterSuffix.test(suffix) || (legacySuffix.test(suffix) && (await isInterruptedWrite(path))))
    await fs.unlink(path)
}

/** Whether the file starts like a state file but is incomplete. A complete state file may be the user's backup. */
async function isInterruptedWrite(path: string): Promise<boolean> {
  const file = await fs.open(path)
  try {
    const textAt = async (position: number, length: number): Promise<string> => {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position)
      return buffer.toString('latin1', 0, bytesRead)
    }
    const { size } = await file.stat()
    const start = await textAt(0, stateStart.length)
    const end = await textAt(Math.max(0, size - stateEnd.length), stateEnd.length)
    return size > 0 && stateStart.startsWith(start) && end !== stateEnd
  } finally {
    await file.close()
  }
}
