/**
 * The cluster is healthy, and only the exporter's connections fail. testbed/trials/own-connections/judge.ts has the rules.
 * PROPERTY_SEED draws other nodes, lengths and timings.
 */
import { expect, it } from 'vitest'
import { Prng } from '../../../testbed/helpers/prng.ts'
import { drawEpisodes, titleOf, type Episode } from '../../../testbed/trials/own-connections/episodes.ts'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'
import type { Setup } from '../../../testbed/simulator/story.ts'

const { canSimulate, simulate } = await importOnWire<typeof Suite>('suite.ts')

interface Row {
  readonly title: string
  readonly setup: Setup
  readonly episode: Episode
}

const firstSeed = Number(process.env['PROPERTY_SEED'] ?? 1)
const topics = [{ name: 'orders', replicas: '23 31 12', minIsr: 1 }]
const clusters: readonly (readonly [string, Pick<Setup, 'mode' | 'allowsOnlySrvr' | 'combined'>])[] = [
  ['ZooKeeper with only srvr', { mode: 'zookeeper', allowsOnlySrvr: true }],
  ['ZooKeeper with mntr', { mode: 'zookeeper' }],
  ['separate controllers', { mode: 'kraft' }],
  ['combined controllers', { mode: 'elr', combined: true }],
]

const rows = clusters.flatMap(([name, kind], index): readonly Row[] => {
  const seed = firstSeed + index
  const random = new Prng(seed)
  return drawEpisodes(random)
    .filter(canSimulate)
    .map((episode) => {
      const [canary, timing] = [random.chance(0.3), random.below(1_000)]
      return {
        title: `${name}, seed ${seed}: ${titleOf(episode)}${canary ? ', with the canary' : ''}`,
        setup: { ...kind, brokers: 3, topics, sharesHosts: true, canary, timing },
        episode,
      }
    })
})

it.each(rows.map((row) => [row.title, row] as const))('Kafka is not blamed: %s', async (_, { setup, episode }) => {
  const { findings, timeline } = await simulate(setup, episode)
  expect(findings, `\n${timeline.join('\n')}\n`).toEqual([])
})
