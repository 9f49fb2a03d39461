/** Checks that a release opens the state file and the positions files of another release whole. */
import { readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { waitUntil } from '../helpers/wait.ts'

const DEADLINE_MS = 120_000
/** The keys whose values identify a record, such as a topic, a failover or a log file. */
const IDENTITIES = new Set(['clusterId', 'id', 'name', 'topic', 'trouble', 'from', 'path', 'ino'])
/**
 * The parts of 2.0.0's state file that an upgrade converts to another form, or drops because they are derived.
 * upgrade-figures.ts checks the converted values.
 */
const CONVERTED = /^incidentProgress\.draft\.(impact|facts\.fingerprint)$|^availability\b.*\.moreDays$/

/** The path of every value, and each identity under the name of its top-level part. Other values change with time. */
function contentsOf(value: unknown, path: readonly string[] = []): readonly string[] {
  if (CONVERTED.test(path.join('.'))) return []
  if (Array.isArray(value)) return value.flatMap((item) => contentsOf(item, path))
  if (typeof value === 'object' && value !== null)
    return Object.entries(value).flatMap(([key, item]) => contentsOf(item, [...path, key]))
  const key = path.at(-1) ?? ''
  return [path.join('.'), ...(IDENTITIES.has(key) ? [`${path[0]} with ${key} ${String(value)}`] : [])]
}

/**
 * Call this between the exit of one process and the start of the next. The returned function waits until the file is
 * rewritten, and returns a finding for everything that it has lost. Both versions are copied to `evidence`.
 */
export function watchFile(file: string, evidence: string): () => Promise<readonly string[]> {
  const before = readFileSync(file, 'utf8')
  return async () => {
    await waitUntil(`a write of ${file}`, () => readFileSync(file, 'utf8') !== before, DEADLINE_MS)
    const after = readFileSync(file, 'utf8')
    for (const [when, text] of Object.entries({ before, after }))
      writeFileSync(join(evidence, `${when}-${basename(file)}`), text)
    const [saved, kept] = [new Set(contentsOf(JSON.parse(before))), new Set(contentsOf(JSON.parse(after)))]
    const lost = [...saved].filter((entry) => !kept.has(entry))
    console.log(`  ${basename(file)} keeps ${saved.size - lost.length} of ${saved.size} keys and records`)
    return lost.map((entry) => `${basename(file)} has lost ${entry}`)
  }
}

/** A process that cannot use a stored file, or only a part of it, logs that and carries on. */
export function fileWarningsIn(lines: readonly string[]): readonly string[] {
  return lines.filter((line) => /the (state|positions) file (cannot|has data)/.test(line))
}
