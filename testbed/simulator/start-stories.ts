/** Fixed stories of restarts that fail, second processes and missed log lines. */
import type { Setup, StartError, Story, TimedAct } from './story.ts'

const topics = [{ name: 'orders', replicas: '123 231 312', minIsr: 2 }]
const zookeeper: Setup = { mode: 'zookeeper', brokers: 3, topics, followsLogs: true }
const combined: Setup = { ...zookeeper, mode: 'kraft', combined: true }
const broker = 3

const loopInTurn = (error: StartError): readonly TimedAct[] => [
  { after: 4, do: 'take-turn', broker },
  { after: 2, do: 'stop', broker },
  { after: 4, do: 'fail-start', broker, error, isRetried: true },
  { after: 70, do: 'start', broker },
  { after: 25, do: 'wait' },
]

const killInTurn: readonly TimedAct[] = [
  { after: 20, do: 'take-turn', broker },
  { after: 2, do: 'kill', broker },
  { after: 25, do: 'wait' },
]

const missedStart: readonly TimedAct[] = [
  { after: 5, do: 'miss-lines', broker, seconds: 8 },
  { after: 0, do: 'start', broker },
]

const secondProcesses = [4, 6, 6].map((after): TimedAct => ({ after, do: 'start-twice', broker }))

const hungShutdown: readonly TimedAct[] = [
  { after: 4, do: 'take-turn', broker },
  { after: 2, do: 'stop-and-hang', broker },
  { after: 55, do: 'start-slowly', broker },
  { after: 60, do: 'wait' },
]

export const startStories: Readonly<Record<string, Story>> = {
  /** The controller comes up in each attempt, so the advice was "Wait for broker 3: it is starting". */
  'failed-starts-of-a-combined-node': { setup: combined, acts: loopInTurn('stray-directory') },
  /** After the repair, may-stop refused for ten minutes because of a crash loop. */
  'failed-starts-with-zookeeper': { setup: zookeeper, acts: loopInTurn('stray-directory') },
  /** The signal made the kill maintenance, and the step during the log recovery was "Start broker 3". */
  'hung-shutdown-and-slow-start': { setup: zookeeper, acts: hungShutdown },
  'hung-shutdown-and-slow-start-with-kraft': { setup: { ...combined, combined: false }, acts: hungShutdown },
  'starts-that-log-nothing': { setup: combined, acts: loopInTurn('unlogged') },
  /** The log still ended with a completed shutdown, so the kill was maintenance. */
  'kill-after-a-missed-start': {
    setup: zookeeper,
    acts: [{ after: 4, do: 'stop', broker }, ...missedStart, ...killInTurn],
  },
  'kill-after-a-missed-repair': {
    setup: combined,
    acts: [
      { after: 4, do: 'stop', broker },
      { after: 4, do: 'fail-start', broker, error: 'stray-directory' },
      ...missedStart,
      ...killInTurn,
    ],
  },
  'kill-after-second-processes': { setup: zookeeper, acts: [...secondProcesses, ...killInTurn] },
  'kill-after-second-processes-of-a-combined-node': { setup: combined, acts: [...secondProcesses, ...killInTurn] },
}
