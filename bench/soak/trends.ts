/**
 * Judges whether a measure is flat, for bench/soak.ts and bench/month.ts. Compiled code and bounded histories grow at first and
 * then level off, while a leak goes on. So the run is cut into parts, and only the growth in the last one is
 * judged. Medians ignore what a fault holds for a moment.
 */

export interface Measure<Sample> {
  readonly name: string
  readonly of: (sample: Sample) => number
  /** The growth in the last part of the run that still counts as flat. Absent: not judged. */
  readonly tolerance?: number
  /** For a history that is still filling: no sample may be higher. */
  readonly limit?: number
}

export interface Outcome {
  readonly lines: readonly string[]
  readonly passed: boolean
}

export interface Resources {
  /** The heap in use after a full garbage collection. */
  readonly heapBytes: number
  readonly externalBytes: number
  readonly handles: number
}

export const resourceMeasures: readonly Measure<Resources>[] = [
  { name: 'heap, MiB', of: ({ heapBytes }) => heapBytes / 2 ** 20, tolerance: 0.02 },
  { name: 'buffers, MiB', of: ({ externalBytes }) => externalBytes / 2 ** 20, tolerance: 0.05 },
  { name: 'handles', of: ({ handles }) => handles, tolerance: 0.05 },
]

const parts = 6
const minSamplesPerPart = 5

export function judgeTrends<Sample>(measures: readonly Measure<Sample>[], samples: readonly Sample[]): Outcome {
  if (samples.length < parts * minSamplesPerPart) return { lines: ['too short to judge growth'], passed: false }
  const width = Math.max(...measures.map(({ name }) => name.length))
  const boundary = (part: number): number => Math.round((part * samples.length) / parts)
  const trends = measures.map((measure) => {
    const values = samples.map(measure.of)
    const medians = Array.from({ length: parts }, (_, i) => median(values.slice(boundary(i), boundary(i + 1))))
    const [passed, verdict] = verdictOf(measure, values, medians)
    const figures = medians.map((value) => value.toFixed(1).padStart(8)).join('')
    return { passed, line: `  ${measure.name.padEnd(width)}${figures}  ${verdict}`.trimEnd() }
  })
  return {
    lines: [`medians of ${parts} equal parts of the run:`, ...trends.map(({ line }) => line)],
    passed: trends.every(({ passed }) => passed),
  }
}

function verdictOf(
  { tolerance, limit }: Measure<never>,
  values: readonly number[],
  medians: readonly number[],
): readonly [passed: boolean, verdict: string] {
  if (limit !== undefined)
    return values.every((value) => value <= limit) ? [true, `within ${limit}`] : [false, `EXCEEDS ${limit}`]
  if (tolerance === undefined) return [true, '']
  // Compare with the higher of the two previous parts. Dead brokers have no sockets, so a part with many faults is a
  // dip, and the return from a dip is not growth.
  const [before, last = 0] = [Math.max(...medians.slice(-3, -1)), medians.at(-1)]
  const isFlat = last <= before * (1 + tolerance)
  const percent = last === before ? 0 : (last / before - 1) * 100
  return [isFlat, `${isFlat ? 'flat' : 'GROWS'} (${percent.toFixed(1)} %, at most ${tolerance * 100} %)`]
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN
}
