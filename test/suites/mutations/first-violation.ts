/** Plays the simulator's stories of `npm run suite -- long`, and prints the first violation, if any. */
import { fixedStories } from '../../../testbed/simulator/fixed-stories.ts'
import { play } from '../../../testbed/simulator/play.ts'
import { search } from '../../../testbed/simulator/search.ts'
import { stopStories } from '../../../testbed/simulator/stop-stories.ts'

async function* inStories(names: readonly string[]): AsyncIterable<string> {
  for (const [name, story] of Object.entries(fixedStories).filter(([each]) => names.includes(each)))
    for (const { signature } of await play(story)) yield `${signature} (${name})`
}

/** The stories about may-stop come first, so that most runs end early. */
async function* violations(): AsyncIterable<string> {
  yield* inStories(Object.keys(stopStories))
  for (let seed = 1; seed <= 200; seed++)
    for (const { signature } of await search({ seed, stories: 1 })) yield `${signature} (seed ${seed})`
  yield* inStories(Object.keys(fixedStories).filter((name) => !(name in stopStories)))
}

for await (const violation of violations()) {
  process.stdout.write(violation)
  break
}
