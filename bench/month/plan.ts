/** The cluster of bench/month.ts, and what happens to it each day. */
import type { Setup, TimedAct, TopicSetup } from '../../testbed/simulator/story.ts'

export function setupOf(mode: Setup['mode']): Setup {
  const topics = ['__consumer_offsets', 'orders'].map((name) => ({ name, replicas: '123 231 312', minIsr: 2 }))
  return { mode, brokers: 3, topics, canary: true }
}

export const churnPrefix = 'job-'

/**
 * The short-lived topics of one hour, which exist until the next jump of the clock. Their names all have the same
 * length, so that they do not make the state file grow.
 */
export function topicsOfHour(hour: number): readonly TopicSetup[] {
  const name = `${churnPrefix}${String(hour).padStart(6, '0')}`
  return ['123', '231', '312'].map((replicas) => ({ name: `${name}-${replicas}`, replicas, minIsr: 2 }))
}

export interface DailyStory {
  readonly name: string
  readonly hour: number
  readonly isFault: boolean
  readonly acts: readonly TimedAct[]
}

/** The end of each story. The waits let a fault last until its alerts fire, and the story until they have resolved. */
const repair: readonly TimedAct[] = [
  { after: 75, do: 'heal' },
  { after: 20, do: 'elect-preferred' },
  { after: 120, do: 'wait' },
]

export function storiesOf(day: number): readonly DailyStory[] {
  const [broker, other] = [1 + (day % 3), 1 + ((day + 1) % 3)]
  const fault = (name: string, hour: number, ...acts: TimedAct[]): DailyStory => ({
    name,
    hour,
    isFault: true,
    acts: [...acts, ...repair],
  })
  const roll: readonly TimedAct[] = [
    { after: 1, do: 'roll', brokers: [1, 2, 3], downSeconds: 5 },
    { after: 90, do: 'elect-preferred' },
    { after: 15, do: 'wait' },
  ]
  const faults = [
    fault('a killed broker', 2, { after: 1, do: 'kill', broker }),
    fault('a paused broker', 6, { after: 1, do: 'pause', broker }),
    fault('two killed brokers', 14, { after: 1, do: 'kill', broker }, { after: 5, do: 'kill', broker: other }),
    fault(
      'a lost quorum',
      18,
      { after: 1, do: 'kill-voter', voter: broker },
      { after: 5, do: 'kill-voter', voter: other },
    ),
  ]
  return [
    ...faults.filter((_, i) => i % 2 === day % 2),
    { name: 'a rolling restart', hour: 10, isFault: false, acts: roll },
  ]
}
