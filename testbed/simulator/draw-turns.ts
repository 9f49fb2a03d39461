/** Draws a short story about may-stop: several holders of turns, requests just after a fault, and an exporter that sees less. */
import { Prng } from '../helpers/prng.ts'
import { drawAct, drawSetup, pick } from './draw.ts'
import type { Setup, Story, TimedAct } from './story.ts'

/** `ids` are the brokers in a random order. */
type Episode = (random: Prng, ids: readonly number[], setup: Setup) => readonly TimedAct[]

const otherHolders: Episode = (random, [first = 1, second = 2]) => [
  { after: 0, do: 'take-turn', broker: first },
  { after: random.below(3), do: 'take-turn', broker: second },
  { after: 3, do: 'use-turns', downSeconds: 1 + random.below(4) },
]

const turnOfVoter: Episode = (random) => [{ after: 0, do: 'take-turn', voter: 1 + random.below(3) }]

const fault: Episode = (random, _, setup) => {
  const act = drawAct(random, setup, [])
  return act.do === 'reload' ? [] : [{ after: 0, ...act }]
}

const lossOfVoters: Episode = (random) =>
  random
    .shuffled([1, 2, 3])
    .slice(0, 1 + random.below(2))
    .map((voter) => ({ after: random.below(2), do: 'kill-voter', voter }))

const lossOfBrokers: Episode = (random, ids) =>
  ids
    .slice(0, 2 + random.below(2))
    .map((broker) => ({ after: random.below(4), do: pick(random, ['stop', 'stop', 'kill'] as const), broker }))

/**
 * A restart between two metadata polls. The last metadata still has the broker in the ISR, while a throttle keeps it
 * out.
 */
const restartBetweenPolls: Episode = (random, [broker = 1]) => [
  { after: 0, do: 'throttle', topic: 'orders' },
  { after: 0, do: 'delay-metadata', seconds: 8 + random.below(4) },
  { after: 0, do: 'stop', broker },
  { after: 0, do: 'try-turns' },
  { after: 3, do: 'start', broker },
  { after: 5, do: 'wait' },
]

const lostAccess: Episode = (random, [broker = 1]) => [
  { after: 0, do: pick(random, ['hide', 'refuse-login'] as const), broker },
  { after: pick(random, [5, 20]), do: 'wait' },
]

/**
 * A rotated password. Open connections stay authenticated, so the exporter's authentication fails only after the broker
 * restarts.
 */
const rotatedPassword: Episode = (random, [broker = 1]) => [
  { after: 0, do: 'stop', broker },
  { after: 3, do: 'refuse-login', broker },
  { after: 0, do: 'start', broker },
  { after: 6, do: 'elect-preferred' },
  { after: pick(random, [3, 15]), do: 'wait' },
]

const openings = [otherHolders, fault, lossOfVoters, lossOfBrokers, restartBetweenPolls, lostAccess, rotatedPassword]
/** A voter's turn comes last, because the kill of a voter that has a turn cannot be distinguished from its stop. */
const endings = [otherHolders, turnOfVoter, turnOfVoter, fault, fault, lossOfBrokers]

export function drawTurns(seed: number): Story {
  const random = new Prng(seed)
  const setup: Setup = { ...drawSetup(random), ...(random.chance(0.25) && { withoutQuorumAddresses: true }) }
  const ids = Array.from({ length: setup.brokers }, (_, i) => i + 1)
  const episodes = [...(random.chance(0.85) ? [pick(random, openings)] : []), pick(random, endings)]
  const acts = episodes.flatMap((episode): TimedAct[] => [
    ...episode(random, random.shuffled(ids), setup),
    { after: pick(random, [0, 0, 1, 3]), do: 'try-turns' },
    { after: 3 + random.below(6), do: 'wait' },
  ])
  return { setup, acts: [{ after: 4, do: 'wait' }, ...acts] }
}
