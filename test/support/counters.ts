import type { Failure } from '../../src/model/helpers/result.ts'
import type { Poll, Counters, Pace } from '../../src/collect/sources/source.ts'
import type { View } from '../../src/model/view.ts'

/** Records the requests and failures that a source counts. */
export class TestCounters implements Counters {
  readonly apis: string[] = []
  readonly failures: (readonly [string, Failure['reason']])[] = []
  sent(api: string): void {
    this.apis.push(api)
  }
  failed(target: string, { reason }: Failure): void {
    this.failures.push([target, reason])
  }
  busy(): void {
    // Ignored, because the durations differ from run to run.
  }
}

/** A pace like those in model/sources.ts, with a deadline that is short enough for tests. */
export function paceOf(pace: Partial<Pace>): Pace {
  return { calmMs: 5_000, alertMs: 500, deadlineMs: 3_000, maxAgeMs: 15_000, ...pace }
}

export function pollOf(view: View): Poll {
  return { signal: new AbortController().signal, view }
}
