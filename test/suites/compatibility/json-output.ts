/** Collects the keys of untyped JSON from real output. */
import { fileURLToPath } from 'node:url'

/** `incidents[].from`, for every key of the value. */
export function keyPaths(value: unknown, path = ''): readonly string[] {
  if (Array.isArray(value)) return [...new Set(value.flatMap((item) => keyPaths(item, `${path}[]`)))]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, child]) => {
    const below = path === '' ? key : `${path}.${key}`
    return [below, ...keyPaths(child, below)]
  })
}

const logs = (path: string): string => fileURLToPath(new URL(`../../fixtures/logs/${path}`, import.meta.url))

const fullDisk = `[2026-01-02 03:04:05,000] ERROR Error while appending records to orders-0 in dir /data (kafka.server.LogDirFailureChannel)
java.io.IOException: No space left on device
`

/** Together, these runs fill every list and every optional object of the report. */
export const analyzeRuns: readonly { readonly argv: readonly string[]; readonly input?: string }[] = [
  ...['2.6.0/B', '2.6.0/D', '2.6.0/G', '2.6.0/I', '4.1.1/B', '4.1.1/H'].map((scenario) => ({ argv: [logs(scenario)] })),
  { argv: ['--from=2000-01-01', '--to=2100-01-01', logs('2.6.0/A')] },
  { argv: [logs('ha-test/I-cut-nodes-1-2.kafka.log')] },
  { argv: [1, 2, 3].map((id) => logs(`2.6.0/D/kafka${id}.log.gz`)) },
  { argv: ['-'], input: fullDisk },
].map((run) => ({ ...run, argv: ['--format=json', '--time-zone=UTC', ...run.argv] }))
