// Preloaded into the measured exporter, which needs --expose-gc. Answers the questions of probe.ts over IPC.
import { performance } from 'node:perf_hooks'
import { setInterval } from 'node:timers'
import { writeHeapSnapshot } from 'node:v8'

const everyMs = 100
let tickedAt = performance.now()
let longestGapMs = 0
setInterval(() => {
  longestGapMs = Math.max(longestGapMs, performance.now() - tickedAt - everyMs)
  tickedAt = performance.now()
}, everyMs).unref()

process.on('message', ({ snapshot }) => {
  // The second collection frees what the weak callbacks of the first have released.
  globalThis.gc()
  globalThis.gc()
  const { heapUsed, external } = process.memoryUsage()
  const handles = process.getActiveResourcesInfo().length
  if (snapshot !== undefined) writeHeapSnapshot(snapshot)
  process.send({ heapBytes: heapUsed, externalBytes: external, handles, longestGapMs: Math.round(longestGapMs) })
  longestGapMs = 0
  tickedAt = performance.now()
})
process.channel?.unref()
