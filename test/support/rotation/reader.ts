import { closeSync, openSync, writeSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock } from '../../../src/model/time/instant.ts'
import { createFollower } from '../../../src/collect/logs/follow/create-follower.ts'

// Runs as a child process: reader.ts PATTERN RECEIVED POSITIONS. On SIGTERM it prints its counters and exits.
const [pattern = '', received = '', positions = ''] = process.argv.slice(2)
const out = openSync(received, 'a')
const follower = createFollower({
  patterns: [{ pattern, component: 'kafka' }],
  positions,
  fromStart: true,
  clock: systemClock,
  events: {
    // The reader starts before the log exists, so a missing file is expected.
    failed: (path, { reason, detail }) => reason === 'refused' || process.stderr.write(`failed ${path} ${detail}\n`),
    warn: (message, fields) => process.stderr.write(`warn ${message} ${JSON.stringify(fields)}\n`),
  },
})
const sink = {
  lines: (_: unknown, text: string) => void writeSync(out, text),
  quiet: () => undefined,
  ended: () => undefined,
}
const stopping = new AbortController()
process.on('SIGTERM', () => stopping.abort())
process.stdout.write('reading\n')
while (!stopping.signal.aborted) {
  while (await follower.read(16 * 1024 * 1024, AbortSignal.timeout(10_000), sink)) continue
  await follower.committed(new Set())
  await sleep(100)
}
await follower.close()
closeSync(out)
process.stdout.write(`${JSON.stringify(follower.files())}\n`)
