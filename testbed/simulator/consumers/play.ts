/** Plays a cluster's stories in front of one exporter, and records the truth beside its answer at each poll. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Brokers } from './brokers.ts'
import { Exporter, type Answer } from './exporter.ts'
import { pollSeconds, type Cluster, type Disturbance, type Story } from './story.ts'
import type { Truth } from './world.ts'

export interface Poll {
  readonly second: number
  readonly truth: Truth
  readonly answer: Answer
  /** The disturbance hid the groups from this poll. */
  readonly isBlind: boolean
}

/** Returns each story's polls. There are none for the time in which the exporter is down. */
export async function play(cluster: Cluster, disturbance?: Disturbance): Promise<ReadonlyMap<Story, readonly Poll[]>> {
  const directory = mkdtempSync(join(tmpdir(), 'simulator-state-'))
  try {
    return await playWith(join(directory, 'state.json'), cluster, disturbance)
  } finally {
    rmSync(directory, { recursive: true })
  }
}

async function playWith(stateFile: string, cluster: Cluster, disturbance?: Disturbance): ReturnType<typeof play> {
  const brokers = new Brokers(cluster, disturbance)
  const polls = new Map<Story, Poll[]>(cluster.stories.map((story) => [story, []]))
  let exporter: Exporter | undefined
  for (let second = 0; brokers.running.length > 0; second += pollSeconds) {
    brokers.advanceTo(second - cluster.offsetsAge)
    if (brokers.gap === 'restart') continue
    if (exporter === undefined) {
      exporter = new Exporter(brokers, cluster.stories, stateFile)
      await exporter.restore()
    }
    exporter.pollOtherSources()
    brokers.advanceTo(second)
    await exporter.pollGroups()
    const isBlind = brokers.gap !== undefined
    for (const world of brokers.running)
      polls.get(world.story)?.push({ second, truth: world.truth, answer: exporter.answerOn(world), isBlind })
    if (disturbance?.at !== second + 1) continue
    brokers.advanceTo(disturbance.at)
    if (disturbance.kind === 'reload') exporter.reload()
    if (disturbance.kind === 'restart') {
      await exporter.shutDown()
      exporter = undefined
    }
  }
  return polls
}
