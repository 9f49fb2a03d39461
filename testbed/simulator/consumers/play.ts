/** Plays a story of consumers in front of one exporter, and records the truth beside its answer at each poll. */
import { Brokers } from './brokers.ts'
import { Exporter, type Answer, type Saved } from './exporter.ts'
import { pollSeconds, type Disturbance, type Story } from './story.ts'
import { World, type Truth } from './world.ts'

export interface Poll {
  readonly second: number
  readonly truth: Truth
  readonly answer: Answer
  /** The disturbance hid the groups from this poll. */
  readonly isBlind: boolean
}

/** An exporter that is down leaves no polls. */
export async function play(story: Story, disturbance?: Disturbance): Promise<readonly Poll[]> {
  const world = new World(story)
  const brokers = new Brokers(world, story, disturbance)
  const polls: Poll[] = []
  let exporter: Exporter | undefined
  let saved: Saved | undefined
  for (let second = 0; second <= story.seconds; second += pollSeconds) {
    world.advanceTo(second - story.offsetsAge)
    if (brokers.gap === 'restart') continue
    exporter ??= new Exporter(world, brokers, story.limit, saved)
    exporter.pollOtherSources()
    world.advanceTo(second)
    polls.push({ second, truth: world.truth, answer: await exporter.pollGroups(), isBlind: brokers.gap !== undefined })
    if (disturbance?.at !== second + 1) continue
    world.advanceTo(disturbance.at)
    if (disturbance.kind === 'reload') exporter.reload()
    if (disturbance.kind === 'restart') {
      saved = exporter.shutDown()
      exporter = undefined
    }
  }
  return polls
}
