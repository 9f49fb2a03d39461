/** Measures the heap and the event loop inside an exporter, which needs `probeFlags` and an IPC channel. */
import { once } from 'node:events'
import type { Exporter } from '../testbed/exporter/exporter.ts'
import { withDeadline } from '../testbed/helpers/wait.ts'

const deadlineMs = 120_000

export const probeFlags = ['--expose-gc', '--import', new URL('probe.mjs', import.meta.url).href]

/** What probe.mjs measures inside the exporter, after a full garbage collection. */
export interface Probed {
  readonly heapBytes: number
  readonly externalBytes: number
  /** Sockets, timers and pending requests. */
  readonly handles: number
  /** The longest delay of a timer since the previous measurement. */
  readonly longestGapMs: number
}

/** With `snapshot`, also writes a heap snapshot to that path, which stops the exporter for seconds. */
export async function probe({ child }: Exporter, snapshot?: string): Promise<Probed> {
  const answer = once(child, 'message')
  child.send({ snapshot })
  const [probed] = (await withDeadline('the probe', answer, deadlineMs)) as [Probed]
  return probed
}
