import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { nextOversized, type Oversized } from '../../../src/checks/compaction/oversized.ts'
import { configs, topology } from '../../../testbed/scenes/facts.ts'

it('on real sizes, only the damaged replica stays too large for longer than the cleaner rests', () => {
  const text = readFileSync(new URL('../../fixtures/compacted-replica-sizes.txt', import.meta.url), 'utf8')
  const lines = text.split('\n').filter((line) => /^[^#]/.test(line))
  const [names = [], ...polls] = lines.map((line) => line.split(' '))
  const { partitions } = topology({
    topics: Object.fromEntries(names.map((name) => [name, [{ leader: 1, replicas: [1, 2, 3] }]])),
  })
  const cleaner = { segmentBytes: 2 ** 20, dirtyRatio: 0.5 }
  const config = { minInsyncReplicas: 1, uncleanElection: false, observedAt: 0, cleaner }
  const settings = configs({}, { topics: new Map(names.map((name) => [name, config])) })
  const lasting = new Set<string>()
  let oversized: readonly Oversized[] = []
  for (const poll of polls) {
    const sizes = partitions.layout.topics.flatMap(({ name }) => poll[names.indexOf(name)]?.split(',') ?? [])
    const bytes = Float64Array.from(sizes, (size) => (size === '-1' ? Number.NaN : Number(size)))
    oversized = nextOversized(oversized, { partitions, bytes }, settings, 5_000)
    for (const { topic, broker, watchedMs } of oversized) if (watchedMs > 30_000) lasting.add(`${topic} ${broker}`)
  }
  expect([...lasting]).toEqual(['damaged 3'])
})
