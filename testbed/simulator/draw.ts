/** Draws a story from a seed. Clusters are tiny and stories short, because many stories find more than long ones. */
import { Prng } from '../helpers/prng.ts'
import type { Act, BrokerAction, Setup, Story, TimedAct, TopicSetup } from './story.ts'

export function drawStory(seed: number): Story {
  const random = new Prng(seed)
  const setup = drawSetup(random)
  // After a minute without a change, the sources poll at their calm pace.
  let after = random.chance(0.15) ? 65 + random.below(5) : 4 + random.below(5)
  const acts: TimedAct[] = []
  for (let left = pick(random, [1, 2, 2, 3, 3, 4, 5]); left > 0; left--) {
    const act = drawAct(random, setup, acts)
    acts.push({ after, ...act })
    after = act.do === 'roll' ? 12 * act.brokers.length + random.below(10) : drawPause(random)
  }
  if (random.chance(0.5)) return { setup, acts: [...acts, { after: after + 12, do: 'wait' }] }
  return { setup, acts: [...acts, { after, do: 'heal' }, { after: 25, do: 'wait' }] }
}

export function pick<Item>(random: Prng, items: readonly Item[]): Item {
  return items[random.below(items.length)] as Item
}

function drawPause(random: Prng): number {
  return random.below(pick(random, [3, 12, 12, 25, 50]))
}

export function drawSetup(random: Prng): Setup {
  const mode = pick(random, ['zookeeper', 'kraft', 'elr'] as const)
  const brokers = pick(random, [3, 3, 3, 4, 5])
  const topics = [drawTopic(random, 'orders', brokers, brokers, pick(random, [3, 3, 3, 3, 2]))]
  const second = pick(random, ['payments', 'payments', '__consumer_offsets', '__transaction_state'])
  if (random.chance(0.4)) topics.push(drawTopic(random, second, brokers, 1 + random.below(2), 1 + random.below(3)))
  return {
    mode,
    brokers,
    topics,
    ...(mode !== 'zookeeper' && random.chance(0.3) && { combined: true }),
    ...(random.chance(0.3) && { racks: 2 + random.below(2) }),
    ...(random.chance(0.3) && { canary: true }),
    ...(random.chance(0.5) && { shortTimeouts: true }),
    ...(random.chance(0.5) && { answersLate: true }),
    timing: random.below(1_000),
  }
}

export function drawTopic(random: Prng, name: string, brokers: number, partitions: number, factor: number): TopicSetup {
  const ids = Array.from({ length: brokers }, (_, i) => i + 1)
  const replicas = random
    .shuffled(ids)
    .slice(0, partitions)
    .map((leader) => [leader, ...random.shuffled(ids.filter((id) => id !== leader))].slice(0, factor).join(''))
  return { name, replicas: replicas.join(' '), minIsr: Math.min(factor, pick(random, [1, 1, 2, 2, 2, 2, 2, 3])) }
}

const faults: readonly BrokerAction[] = [
  ...(['stop', 'kill', 'kill', 'pause', 'fail-disk', 'fail-disk'] as const),
  ...(['hang-disk', 'block-fetches', 'block-fetches', 'isolate', 'hide'] as const),
]

export function drawAct(random: Prng, setup: Setup, earlier: readonly Act[]): Act {
  const ids = random.shuffled(Array.from({ length: setup.brokers }, (_, i) => i + 1))
  const [broker = 1, leader = 2] = ids
  const undoing = earlier.flatMap(undo)
  if (undoing.length > 0 && random.chance(0.25)) return pick(random, undoing)
  if (earlier.length > 0 && random.chance(0.15)) return { do: 'follow-steps' }
  const kind = random.below(100)
  if (kind < 58) return { do: pick(random, faults), broker }
  if (kind < 63) return { do: 'block-link', broker, leader }
  if (kind < 75) return { do: 'kill-voter', voter: 1 + random.below(3) }
  if (kind < 86) return { do: 'roll', brokers: ids.slice(0, 1 + random.below(3)), downSeconds: 1 + random.below(8) }
  if (kind < 92) return { do: 'set-min-isr', topic: pick(random, setup.topics).name, minIsr: 1 + random.below(3) }
  return { do: kind < 97 && !earlier.some((act) => act.do === 'reload') ? 'reload' : 'elect-preferred' }
}

function undo(act: Act): readonly Act[] {
  if (act.do === 'stop' || act.do === 'kill' || act.do === 'pause') return [{ do: 'start', broker: act.broker }]
  if (act.do !== 'kill-voter') return []
  // Without a second loss, few stories would lose the quorum.
  return [
    { do: 'start-voter', voter: act.voter },
    { do: 'kill-voter', voter: (act.voter % 3) + 1 },
  ]
}
