/** Reads the incidents that the product states: the exporter's JSON, and the output of `analyze` for a night's logs. */
import { execFile } from 'node:child_process'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { z } from 'zod'
import type { StatedIncident } from './record.ts'

const ANALYZE_DEADLINE_MS = 120_000
const MAX_OUTPUT_BYTES = 256 * 1024 * 1024

const time = z.iso.datetime().transform((text) => Date.parse(text))
const span = { from: time, until: time.nullable().transform((at) => at ?? undefined) }
const incidents = z.array(
  z.object({
    ...span,
    id: z.string(),
    kind: z.string(),
    title: z.string(),
    isLowerBound: z.boolean(),
    impact: z
      .object(span)
      .nullish()
      .transform((impact) => impact ?? undefined),
    impactSeconds: z.number().optional(),
    worst: z
      .object({ ...span, text: z.string() })
      .nullish()
      .transform((worst) => worst ?? undefined),
    topics: z.array(z.object({ topic: z.string(), unwritableSeconds: z.number() })),
    gaps: z.array(z.object(span)),
  }),
)

/** Oldest first. The exporter lists them under `incidents`, and `analyze` under `incidentReports`. */
export function readIncidents(json: string, key: 'incidents' | 'incidentReports'): StatedIncident[] {
  const listed = incidents.parse(z.record(z.string(), z.unknown()).parse(JSON.parse(json))[key])
  return listed.reverse().map(({ topics, impactSeconds, ...incident }) => ({
    ...incident,
    impactMs: impactSeconds === undefined ? undefined : impactSeconds * 1_000,
    unwritableMs: Object.fromEntries(topics.map(({ topic, unwritableSeconds }) => [topic, unwritableSeconds * 1_000])),
  }))
}

/** `analyze` gets only the servers' logs, not the exporter's. Its whole output is saved as analyze.json. */
export async function analyzeLogs(build: string, directory: string): Promise<StatedIncident[]> {
  const servers = readdirSync(directory).filter((name) => /^(?:kafka|zk|controller)\d+$/.test(name))
  const args = [
    join(build, 'dist/main.js'),
    'analyze',
    '--format=json',
    ...servers.map((name) => join(directory, name)),
  ]
  const limits = { timeout: ANALYZE_DEADLINE_MS, maxBuffer: MAX_OUTPUT_BYTES }
  const { stdout } = await promisify(execFile)(process.execPath, args, limits)
  writeFileSync(join(directory, 'analyze.json'), stdout)
  return readIncidents(stdout, 'incidentReports')
}
