/**
 * The file of --write-plan. If a check has read all the data that it needs, the file afterwards holds that check's
 * complete plan, or no plan at all. An earlier plan is never deleted: Kafka's tool needs it to verify a reassignment
 * and to remove its throttle.
 */
import { lstat, open, rename, rm, writeFile } from 'node:fs/promises'
import type { ReassignmentFix } from '../../answers/risks/report.ts'
import type { PlanOutcome } from './check-json.ts'

const startOfPlan = /^\s*\{\s*"(version|partitions)"\s*:\s*(1\s*,\s*"partitions"|\[)/
const startBytes = 200

/**
 * Whether the file holds a reassignment plan. Rejects if the path holds anything else, because the path is then
 * probably mistyped.
 */
export async function holdsPlan(file: string): Promise<boolean> {
  const found = await lstat(file).catch(() => undefined)
  // Treat an empty file like a missing one, because mktemp creates such files.
  if (found === undefined || (found.isFile() && found.size === 0)) return false
  if (!found.isFile() || !startOfPlan.test(await startOf(file)))
    throw new Error(`--write-plan: ${file} exists and is not a reassignment plan`)
  return true
}

/** Moves an earlier plan away, and resolves with its new path. */
export async function retirePlan(file: string): Promise<string | undefined> {
  if (!(await holdsPlan(file))) return undefined
  const previous = `${file}.old`
  await rename(file, previous)
  return previous
}

async function startOf(file: string): Promise<string> {
  const handle = await open(file)
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(startBytes), 0, startBytes, 0)
    return buffer.toString('utf8', 0, bytesRead)
  } finally {
    await handle.close()
  }
}

export async function writePlan(file: string, reassignment: ReassignmentFix): Promise<PlanOutcome> {
  if (reassignment.kind !== 'plan')
    return { state: reassignment.kind, file, text: `${file} was not written. ${reassignment.text}` }
  const temporary = `${file}.${process.pid}.tmp`
  try {
    await writeFile(temporary, reassignment.planFileText(), { flag: 'wx', flush: true })
    await rename(temporary, file)
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined)
    // Keep only the start of Node's message, because the rest names the temporary file.
    const [cause] = (error instanceof Error ? error.message : String(error)).split(',', 1)
    return { state: 'failed', file, text: `${file} could not be written (${cause ?? ''}).` }
  }
  const { text, partitions, cost } = reassignment
  const size = cost.unknownPartitions === 0 && { bytes: cost.bytes, seconds: cost.seconds }
  return { state: 'written', file, text: `Wrote ${file}. ${text}`, partitions, ...size }
}
