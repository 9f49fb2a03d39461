/**
 * Draws a story in which the exporter restarts with its state file, at any moment. It may know less afterwards, but
 * every invariant still holds. Some outages and some exporter downtimes outlast the minute after which a failover is
 * overdue.
 */
import { Prng } from '../helpers/prng.ts'
import { drawStarts } from './draw-starts.ts'
import { drawTurns } from './draw-turns.ts'
import { drawSetup, drawStory } from './draw.ts'
import type { Story } from './story.ts'
import { withRestart } from './variations.ts'

export function drawRestart(seed: number): Story {
  const random = new Prng(seed ^ 0x27d4eb2f)
  const draw = random.pick([drawStory, drawStory, drawQuorumLoss, drawQuorumLoss, drawStarts, drawTurns])
  return withRestart(draw(seed), random, random.pick([1, 3, 10, 25, 70]), true)
}

/** The quorum returns before the broker that crashed with it, so a failover is due long after the crash. */
function drawQuorumLoss(seed: number): Story {
  const random = new Prng(seed)
  const setup = drawSetup(random)
  const [first = 1, second = 2] = random.shuffled([1, 2, 3])
  return {
    setup,
    acts: [
      { after: random.integer(4, 8), do: 'kill-voter', voter: first },
      { after: 0, do: 'kill-voter', voter: second },
      { after: random.below(3), do: 'kill', broker: first },
      { after: random.pick([20, 65]), do: 'start-voter', voter: second },
      { after: random.integer(0, 25), do: 'heal' },
      { after: 25, do: 'wait' },
    ],
  }
}
