/** Both sides of the IPC channel between bench/render.ts and the server process that it measures. */
import { readFileSync } from 'node:fs'
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'

/** What the measured process has recorded about itself since the previous reading. */
export interface Reading {
  /** The longest delay of a timer that is due every millisecond. */
  readonly worstGapMs: number
  /**
   * The longest CPU time of the main thread between two timer ticks. Unlike `worstGapMs`, it excludes waiting for a
   * busy machine.
   */
  readonly worstBusyMs: number
  readonly rssBytes: number
  readonly peakRssBytes: number
}

/** One exposition, rendered without the web server and sockets. */
export interface Rendering {
  readonly ms: number
  readonly bytes: number
  readonly longestPieceMs: number
}

type Command = 'read' | 'collect-garbage' | 'move' | 'change-topics' | 'nothing' | 'render' | 'count-series'

const rssEvery = 20

/** Serves commands from the parent process. `read` is handled here; for the others `handle` returns the response. */
export function serveParent(port: number, handle: (command: Command) => unknown): void {
  const gaps = new Gaps()
  process.on('message', (command: Command) => {
    if (command === 'collect-garbage') globalThis.gc?.()
    void Promise.resolve(command === 'read' ? gaps.read() : handle(command)).then((answer) =>
      process.send?.(answer ?? null),
    )
  })
  process.on('disconnect', () => process.exit())
  process.send?.(port)
}

class Gaps {
  #worstGapMs = 0
  #worstBusyMs = 0
  #peakRssBytes = 0
  #last = performance.now()
  #lastBusy = busyMs()
  #ticks = 0

  constructor() {
    setInterval(() => this.#tick(), 1).unref()
  }

  read(): Reading {
    this.#tick()
    const rssBytes = process.memoryUsage.rss()
    const reading = {
      worstGapMs: this.#worstGapMs,
      worstBusyMs: this.#worstBusyMs,
      rssBytes,
      peakRssBytes: Math.max(this.#peakRssBytes, rssBytes),
    }
    this.#worstGapMs = this.#worstBusyMs = this.#peakRssBytes = 0
    return reading
  }

  #tick(): void {
    const now = performance.now()
    const busy = busyMs()
    const gap = now - this.#last
    this.#worstGapMs = Math.max(this.#worstGapMs, gap)
    this.#worstBusyMs = Math.max(this.#worstBusyMs, Math.min(gap, busy - this.#lastBusy))
    this.#last = now
    this.#lastBusy = busy
    if (this.#ticks++ % rssEvery === 0) this.#peakRssBytes = Math.max(this.#peakRssBytes, process.memoryUsage.rss())
  }
}

/** The CPU time of the main thread on Linux, accurate to a few ms. Other systems fall back to wall time. */
function busyMs(): number {
  try {
    return Number(readFileSync(`/proc/self/task/${process.pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6
  } catch {
    return performance.now()
  }
}

const startsWithinMs = 120_000
const answersWithinMs = 60_000

/** A child process that serves /metrics on loopback and reports its own resource use. */
export class MeasuredProcess {
  readonly #child: ChildProcess
  readonly port: number

  private constructor(child: ChildProcess, port: number) {
    this.#child = child
    this.port = port
  }

  static async start(file: 'ours.ts' | 'peer.ts', partitions: number): Promise<MeasuredProcess> {
    const child = fork(new URL(file, import.meta.url), [String(partitions)], {
      execArgv: ['--expose-gc', '--max-old-space-size=8192'],
    })
    const [port] = (await once(child, 'message', { signal: AbortSignal.timeout(startsWithinMs) })) as [number]
    return new MeasuredProcess(child, port)
  }

  async read(): Promise<Reading> {
    return (await this.#request('read')) as Reading
  }

  async renders(): Promise<Rendering> {
    return (await this.#request('render')) as Rendering
  }

  async countsSeries(): Promise<number> {
    return (await this.#request('count-series')) as number
  }

  async send(command: Exclude<Command, 'read' | 'render' | 'count-series'>): Promise<void> {
    await this.#request(command)
  }

  stop(): void {
    this.#child.kill('SIGKILL')
  }

  async #request(command: Command): Promise<unknown> {
    const answer = once(this.#child, 'message', { signal: AbortSignal.timeout(answersWithinMs) })
    this.#child.send(command)
    const [response] = (await answer) as [unknown]
    return response
  }
}
