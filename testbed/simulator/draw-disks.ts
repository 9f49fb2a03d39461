/**
 * Draws a story in which a flood fills the volumes. Most are short, and end long before a volume is full: they are about
 * what may-stop says meanwhile. Some last until just before the first broker would exit.
 */
import { Prng } from '../helpers/prng.ts'
import { drawSetup } from './draw.ts'
import { assignmentOf, type Story, type TimedAct } from './story.ts'

const volumeBytes = 200 * 2 ** 30

export function drawDisks(seed: number): Story {
  const random = new Prng(seed)
  const setup = { ...drawSetup(random), volumeBytes }
  const topic = random.pick(setup.topics)
  const assignment = assignmentOf(topic)
  const mostReplicas = Math.max(
    ...Map.groupBy(assignment.flat(), (id) => id)
      .values()
      .map(({ length }) => length),
  )
  const isLong = random.chance(0.1)
  const fullInSeconds = isLong ? random.integer(530, 560) : random.pick([300, 420, 600, 1_800, 36_000])
  const bytesPerSecond = Math.round((volumeBytes * assignment.length) / mostReplicas / fullInSeconds)
  const flood: TimedAct = { after: random.pick([0, 0, 10]), do: 'flood', topic: topic.name, bytesPerSecond }
  if (isLong) return { setup, acts: [flood, { after: fullInSeconds - 20, do: 'wait' }] }
  const restart: TimedAct = {
    after: random.integer(5, 30),
    do: 'restart-exporter',
    downSeconds: 3,
    keepsState: random.chance(0.5),
  }
  const turn: TimedAct = { after: random.pick([5, 15, 70]), do: 'take-turn', broker: random.integer(1, setup.brokers) }
  return { setup, acts: [flood, ...(random.chance(0.5) ? [restart] : []), turn, { after: 20, do: 'wait' }] }
}
