import { vi } from 'vitest'
import { emptyView } from '../../src/model/view.ts'
import { Runner, type PollReport, type RunnerDeps } from '../../src/collect/sources/runner.ts'
import type { Poll, Source } from '../../src/collect/sources/source.ts'

type Observe = (poll: Poll, n: number) => Promise<string | undefined>

interface SourceOptions {
  readonly busyShare?: number
  readonly isBulk?: true
  readonly committed?: () => Promise<void>
  readonly close?: () => Promise<void>
}

/** Runs a function as a source under a `Runner`, and records its polls and reports. Call `vi.useFakeTimers()` first. */
export class Polls {
  /** When each poll began, in ms after the start. */
  readonly starts: number[] = []
  readonly reports: PollReport<string>[] = []
  readonly runner: Runner<string>
  mode: 'calm' | 'alert' = 'calm'
  busyMs = 0
  inFlight = 0
  maxInFlight = 0
  closed = 0
  readonly #begin = performance.now()

  constructor(
    observe: Observe,
    more: Partial<RunnerDeps<string>> = {},
    { busyShare, isBulk, ...hooks }: SourceOptions = {},
  ) {
    const source: Source<string> = {
      apis: [],
      pace: {
        calmMs: 5_000,
        alertMs: 500,
        deadlineMs: 3_000,
        maxAgeMs: 15_000,
        ...(busyShare && { busyShare }),
        ...(isBulk && { isBulk }),
      },
      observe: (poll) => {
        this.starts.push(performance.now() - this.#begin)
        this.inFlight++
        this.maxInFlight = Math.max(this.maxInFlight, this.inFlight)
        const done = (): unknown => this.inFlight--
        try {
          const polling = observe(poll, this.starts.length)
          void polling.then(done, done)
          return polling
        } catch (error) {
          done()
          throw error
        }
      },
      close: () => {
        this.closed++
      },
      ...hooks,
    }
    this.runner = new Runner(source, {
      clock: () => ({ mono: performance.now(), wall: Date.now() }),
      view: () => emptyView,
      mode: () => this.mode,
      takeBusyMs: () => {
        const ms = this.busyMs
        this.busyMs = 0
        return ms
      },
      report: (report) => this.reports.push(report),
      onUnexpectedError: (error) => {
        throw error
      },
      ...more,
    })
  }

  async pass(ms: number): Promise<this> {
    await vi.advanceTimersByTimeAsync(ms)
    return this
  }

  async started(ms = 0): Promise<this> {
    this.runner.start()
    return this.pass(ms)
  }
}

export function after<T>(ms: number, value: T): Promise<T> {
  return new Promise((resolve) => setTimeout(() => resolve(value), ms))
}

export function never<T>(): Promise<T> {
  return new Promise(() => undefined)
}
