/** The random stories of `npm run suite -- long`. In batches, so that none comes near the timeout on a busy machine. */
import { drawRecurring } from './draw-recurring.ts'
import { drawRestart } from './draw-restarts.ts'
import { drawStarts } from './draw-starts.ts'
import { drawTurns } from './draw-turns.ts'
import { drawStory } from './draw.ts'
import { drawLife } from './life.ts'
import { varied } from './variations.ts'

export { checkBeside } from './check-beside.ts'
export { play } from './play.ts'
export { describeFinding, search } from './search.ts'

export const batches = [
  { kind: 'turns', draw: drawTurns, seed: 1, stories: 30 },
  { kind: 'turns', draw: drawTurns, seed: 31, stories: 30 },
  { kind: 'faults', draw: drawStory, seed: 1, stories: 20 },
  { kind: 'faults', draw: drawStory, seed: 21, stories: 15 },
  { kind: 'faults', draw: drawStory, seed: 36, stories: 15 },
  { kind: 'operations', draw: drawLife, seed: 1, stories: 5 },
  { kind: 'operations', draw: drawLife, seed: 6, stories: 5 },
  { kind: 'starts', draw: drawStarts, seed: 1, stories: 10 },
  { kind: 'starts', draw: drawStarts, seed: 11, stories: 10 },
  { kind: 'varied faults', draw: varied(drawStory, true), seed: 101, stories: 20 },
  { kind: 'varied turns', draw: varied(drawTurns, true), seed: 101, stories: 10 },
  { kind: 'restarts', draw: drawRestart, seed: 1, stories: 20 },
  { kind: 'restarts', draw: drawRestart, seed: 21, stories: 10 },
  { kind: 'recurring faults', draw: drawRecurring, seed: 1, stories: 6 },
  { kind: 'recurring faults', draw: drawRecurring, seed: 7, stories: 6 },
] as const
