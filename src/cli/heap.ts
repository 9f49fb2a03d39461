/**
 * Sizes V8's heap for the running exporter. By default the young generation grows to 64 MiB or more on Node 24, and the
 * old one to four times its live size, although a cluster of a few thousand partitions keeps only about 30 MiB alive.
 *
 * V8 reads its size limits before any script runs, but its growth rates at each collection. So setting the rates works
 * however the process is started.
 */
import { setFlagsFromString } from 'node:v8'

/** A process that outgrows this despite a small heap has much to do, and frequent collections would slow it down. */
const largeRssBytes = 150 * 2 ** 20
const checkEveryMs = 2_000

const rates = {
  small: { young: 1, oldPercent: 20 },
  /** V8's defaults. With 0, V8 chooses the percentage. */
  large: { young: 2, oldPercent: 0 },
  /** V8's own percentage takes 170 MiB more for 100 clusters. */
  fleet: { young: 2, oldPercent: 30 },
} as const

export interface Runtime {
  /** The flags that the user gave to Node. */
  readonly nodeFlags: string
  readonly setFlag: (flag: string) => void
  readonly rssBytes: () => number
}

const thisProcess: Runtime = {
  nodeFlags: [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' '),
  setFlag: setFlagsFromString,
  rssBytes: () => process.memoryUsage.rss(),
}

/** Call before the exporter's modules load, because loading them already grows the young generation. */
export function startWithSmallHeap(runtime = thisProcess): void {
  setRates('small', runtime)
}

/** Lets the heap grow: at once for a fleet, and for a single cluster when it turns out to be large. */
export function growHeapAsNeeded(isFleet: boolean, runtime = thisProcess): void {
  if (isFleet) {
    setRates('fleet', runtime)
    return
  }
  const timer = setInterval(() => {
    const size = isLarge(runtime) ? 'large' : 'small'
    // Also if still small: on Node 20 and 22, starting a worker thread resets the young generation's rate.
    setRates(size, runtime)
    if (size === 'large') clearInterval(timer)
  }, checkEveryMs).unref()
}

function isLarge({ rssBytes }: Runtime): boolean {
  try {
    return rssBytes() > largeRssBytes
  } catch {
    // On Linux, reading the RSS needs a free file descriptor.
    return false
  }
}

function setRates(size: keyof typeof rates, { nodeFlags, setFlag }: Runtime): void {
  const { young, oldPercent } = rates[size]
  if (!/semi[-_]space/.test(nodeFlags)) setFlag(`--semi-space-growth-factor=${young}`)
  if (!/heap[-_]growing/.test(nodeFlags)) setFlag(`--heap-growing-percent=${oldPercent}`)
}
