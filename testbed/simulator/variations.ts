/**
 * Varies a drawn story: a smaller cluster or quorum, an exporter that sees less or restarts, and failed starts. The
 * variations have a random stream of their own, so a new one leaves the other stories as they are.
 */
import { Prng } from '../helpers/prng.ts'
import type { Act, Story, TimedAct } from './story.ts'

type Variation = (story: Story, random: Prng) => Story

/** Folds the brokers onto one or two. A story of operations keeps its size, because it needs room to move replicas. */
const fewBrokers: Variation = (story, random) => {
  if (story.setup.firstBrokers !== undefined) return story
  const brokers = random.integer(1, 2)
  const fold = (id: number): number => 1 + ((id - 1) % brokers)
  const foldAll = (ids: readonly number[]): number[] => [...new Set(ids.map(fold))]
  const topics = story.setup.topics.map(({ name, replicas, minIsr }) => {
    const partitions = replicas.split(' ').map((ids) => {
      const factor = Math.min(ids.length, brokers)
      return foldAll([...Array.from(ids, Number), 1, 2]).slice(0, factor)
    })
    const folded = partitions.map((ids) => ids.join('')).join(' ')
    return { name, replicas: folded, minIsr: Math.min(minIsr, random.integer(1, brokers)) }
  })
  const acts = story.acts.map((act): TimedAct => {
    if (brokers === 1 && ['block-link', 'block-fetches', 'isolate'].includes(act.do))
      return { after: act.after, do: random.pick(['stop', 'kill'] as const), broker: 1 }
    if (act.do === 'block-link') return { ...act, broker: fold(act.broker), leader: fold(act.broker + 1) }
    if (act.do === 'roll') return { ...act, brokers: foldAll(act.brokers) }
    return 'broker' in act ? { ...act, broker: fold(act.broker) } : act
  })
  const combined = story.setup.mode !== 'zookeeper' && random.chance(0.6)
  const small = { setup: { ...story.setup, brokers, topics, combined }, acts }
  return combined || random.chance(0.7) ? singleVoter(small) : small
}

function singleVoter({ setup, acts }: Story): Story {
  if (setup.combined === true && setup.firstBrokers?.includes(1) === false) return { setup, acts }
  return {
    setup: { ...setup, singleVoter: true },
    acts: acts.map((act) => ('voter' in act ? { ...act, voter: 1 } : act)),
  }
}

const noQuorumAddresses: Variation = ({ setup, acts }) => ({ setup: { ...setup, withoutQuorumAddresses: true }, acts })

/**
 * The broker exits before it opens its port, with a known or an unknown error. In some stories the real parser reads its
 * log. The attempts follow a broker's exit. A story that has none gets one before its end.
 */
const failedStarts: Variation = ({ setup, acts }, random) => {
  const index = acts.findIndex((act) => act.do === 'stop' || act.do === 'kill')
  const exit = acts[index]
  const broker = exit !== undefined && 'broker' in exit ? exit.broker : random.integer(1, setup.brokers)
  const error = random.pick(['out-of-memory', 'stray-directory'] as const)
  const attempts = Array.from({ length: random.integer(1, 3) }, (): TimedAct => ({
    after: random.integer(5, 14),
    do: 'fail-start',
    broker,
    error,
  }))
  const episode: TimedAct[] = [
    ...attempts,
    random.chance(0.5) ? { after: 6, do: 'start', broker } : { after: 4, do: 'wait' },
  ]
  return {
    setup: { ...setup, ...(random.chance(0.6) && { followsLogs: true }) },
    acts:
      exit === undefined
        ? acts.toSpliced(-1, 0, { after: random.integer(2, 20), do: 'stop', broker }, ...episode)
        : acts.toSpliced(index + 1, 0, ...episode),
  }
}

/**
 * The exporter stops cleanly, and returns with or without its state file. The other acts keep their times, so some of
 * them happen while the exporter is down.
 */
export function withRestart({ setup, acts }: Story, random: Prng, downSeconds: number, keepsState: boolean): Story {
  const restart: Act = { do: 'restart-exporter', downSeconds, keepsState }
  const index = random.below(acts.length)
  const varied = acts.flatMap((act, i): TimedAct[] => {
    if (i !== index) return [act]
    const after = i === 0 ? act.after : random.integer(0, act.after)
    return [
      { after, ...restart },
      { ...act, after: act.after - after },
    ]
  })
  const secondsLeft = varied.slice(index + 1).reduce((sum, { after }) => sum + after, 0)
  const missing = downSeconds + 20 - secondsLeft
  return { setup, acts: missing > 0 ? [...varied, { after: missing, do: 'wait' }] : varied }
}

const exporterRestart: Variation = (story, random) =>
  withRestart(story, random, random.pick([1, 3, 10, 25, 45]), random.chance(0.65))

const chances: readonly (readonly [Variation, number])[] = [
  [fewBrokers, 0.18],
  [singleVoter, 0.06],
  [noQuorumAddresses, 0.12],
  [failedStarts, 0.1],
  [exporterRestart, 0.15],
]

/** About half of the stories get a variation, or all with `isAlways`. Half of those with ZooKeeper have its default whitelist. */
export function varied(draw: (seed: number) => Story, isAlways = false): (seed: number) => Story {
  return (seed) => {
    const random = new Prng(seed ^ 0x5bd1e995)
    const plain = draw(seed)
    let story = plain
    do {
      for (const [vary, chance] of chances) if (random.chance(chance)) story = vary(story, random)
    } while (isAlways && story === plain)
    const allowsOnlySrvr = story.setup.mode === 'zookeeper' && random.chance(0.5)
    return allowsOnlySrvr ? { ...story, setup: { ...story.setup, allowsOnlySrvr } } : story
  }
}
