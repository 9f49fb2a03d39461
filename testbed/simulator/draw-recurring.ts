/** Draws a story in which one fault comes and goes with a random period, or something happens that only resembles that. */
import { Prng } from '../helpers/prng.ts'
import { drawSetup } from './draw.ts'
import type { Act, Setup, Story, TimedAct } from './story.ts'

type Plot = (random: Prng, broker: number, setup: Setup) => readonly TimedAct[]

/** Each episode and each gap varies by up to a quarter. */
function repeated(random: Prng, times: number, [begin, end]: readonly [Act, Act], maxSeconds: number): TimedAct[] {
  const [seconds, gap] = [random.integer(5, maxSeconds), random.integer(12, 35)]
  const varied = (usual: number): number => usual + random.below(1 + Math.floor(usual / 4))
  return Array.from({ length: times }, (_, i) => [
    { after: i === 0 ? 0 : varied(gap), ...begin },
    { after: varied(seconds), ...end },
  ]).flat()
}

export const pauses =
  (min: number, max: number): Plot =>
  (random, broker) =>
    repeated(
      random,
      random.integer(min, max),
      [
        { do: 'pause', broker },
        { do: 'start', broker },
      ],
      14,
    )

const stalls: Plot = (random, broker) =>
  repeated(random, random.integer(3, 5), [{ do: 'block-fetches', broker }, { do: 'heal' }], 20)

const cleanRestarts: Plot = (random, broker) =>
  repeated(
    random,
    random.integer(2, 4),
    [
      { do: 'stop', broker },
      { do: 'start', broker },
    ],
    10,
  )

const rollingRestarts: Plot = (random, _, setup) => {
  const ids = Array.from({ length: setup.brokers }, (_unused, i) => i + 1)
  return [
    { after: 0, do: 'roll', brokers: [...ids, ...ids, ...ids], downSeconds: random.integer(1, 4) },
    { after: 30 * ids.length, do: 'wait' },
  ]
}

const plots = [pauses(4, 8), pauses(4, 8), pauses(4, 8), pauses(1, 2), stalls, cleanRestarts, rollingRestarts]

export function drawRecurring(seed: number): Story {
  const random = new Prng(seed)
  const setup = drawSetup(random)
  const acts = random.pick(plots)(random, random.integer(1, 3), setup)
  // The longer wait outlasts the warning.
  return { setup, acts: [{ after: 8, do: 'wait' }, ...acts, { after: random.pick([20, 20, 185]), do: 'wait' }] }
}
