/** Draws a story about one broker's process: what its log has shown or lost so far, and then how it goes down. */
import { Prng } from '../helpers/prng.ts'
import { drawAct, drawSetup } from './draw.ts'
import type { Setup, Story, TimedAct } from './story.ts'

type Episode = (random: Prng, broker: number) => readonly TimedAct[]

const exit: Episode = (random, broker) => [
  random.chance(0.6) ? { after: 0, do: 'take-turn', broker } : { after: 0, do: 'wait' },
  { after: 2, do: random.pick(['stop', 'stop', 'kill'] as const), broker },
]

/** A loop of failed starts. The longest one outlasts the wait of KafkaBrokerDown. */
const failedStarts: Episode = (random, broker) => [
  ...exit(random, broker),
  {
    after: random.integer(3, 8),
    do: 'fail-start',
    broker,
    error: random.pick(['stray-directory', 'stray-directory', 'out-of-memory', 'unlogged'] as const),
    isRetried: random.chance(0.8),
  },
  { after: random.pick([6, 20, 50]) + random.below(4), do: 'try-turns' },
]

const repairedStart: Episode = (random, broker) => [
  ...failedStarts(random, broker),
  { after: 1, do: 'miss-lines', broker, seconds: random.pick([0, 0, 10]) },
  { after: 0, do: 'start', broker },
]

/**
 * A restart whose log lines the exporter misses. The gap begins before or after the line "starting", and always covers
 * "started".
 */
const missedStart: Episode = (random, broker) => {
  const start: TimedAct = { after: 1, do: 'start', broker }
  const gap: TimedAct = { after: 1, do: 'miss-lines', broker, seconds: 8 }
  return [{ after: 0, do: 'stop', broker }, { after: 3, do: 'wait' }, ...random.shuffled([start, gap])]
}

const secondProcesses: Episode = (random, broker) =>
  Array.from({ length: random.integer(1, 3) }, () => ({ after: random.integer(2, 7), do: 'start-twice', broker }))

const killInTurn: Episode = (_, broker) => [
  { after: 0, do: 'take-turn', broker },
  { after: 2, do: 'kill', broker },
]

const missedExit: Episode = (random, broker) => [
  { after: 0, do: 'miss-lines', broker, seconds: random.integer(3, 15) },
  ...failedStarts(random, broker),
]

const hungShutdown: Episode = (_, broker) => [
  { after: 0, do: 'take-turn', broker },
  { after: 2, do: 'stop-and-hang', broker },
  { after: 35, do: 'wait' },
]

const slowStart: Episode = (random, broker) => [
  ...exit(random, broker),
  { after: random.integer(3, 25), do: 'start-slowly', broker },
  { after: random.pick([10, 50]), do: 'wait' },
]

const pasts = [repairedStart, repairedStart, missedStart, secondProcesses]
const endings = [exit, killInTurn, killInTurn, failedStarts, missedExit, hungShutdown, slowStart]

export function drawStarts(seed: number): Story {
  const random = new Prng(seed)
  const drawn = drawSetup(random)
  const setup: Setup = { ...drawn, combined: drawn.mode !== 'zookeeper' && random.chance(0.6), followsLogs: true }
  const broker = random.integer(1, 3)
  const acts: TimedAct[] = [
    { after: 4, do: 'wait' },
    ...random.pick(pasts)(random, broker),
    { after: random.pick([8, 20, 30]), ...(random.chance(0.2) ? drawAct(random, setup, []) : { do: 'wait' }) },
    ...random.pick(endings)(random, broker),
    { after: random.below(2), do: 'try-turns' },
    { after: 22, do: 'wait' },
  ]
  return { setup, acts }
}
