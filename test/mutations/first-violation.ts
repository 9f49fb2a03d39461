/** Plays the simulator's stories of `npm run suite -- long`, and prints the first violation, if any. */
import { fixedStories } from '../../testbed/simulator/fixed-stories.ts'
import { play } from '../../testbed/simulator/play.ts'
import { search } from '../../testbed/simulator/search.ts'
import { batches } from '../../testbed/simulator/suite.ts'

async function* violations(): AsyncIterable<string> {
  // The newest stories are the ones about may-stop, so most runs end early.
  for (const [name, story] of Object.entries(fixedStories).reverse())
    for (const { signature } of await play(story)) yield `${signature} (${name})`
  for (const { kind, draw, seed: first, stories } of batches)
    for (let seed = first; seed < first + stories; seed++)
      for (const { signature } of await search(seed, 1, false, draw)) yield `${signature} (${kind}, seed ${seed})`
}

for await (const violation of violations()) {
  process.stdout.write(violation)
  break
}
