import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { catalogue } from '../../../src/outputs/metrics/catalogue.ts'
import { render } from '../../../src/outputs/metrics/render.ts'
import { liveness, offsets, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { catalogueOptions } from '../../../testbed/scenes/exposition.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { gzipped } from '../../../src/outputs/web/http/gzip.ts'

const chunkLength = 128 * 1024
const newline = 0x0a

/** A cluster with 100 partitions per topic. */
function large(topics: number): TestStore {
  const hundred = Array.from({ length: 100 }, (_, p): PartitionSpec => ({ leader: 1 + (p % 3), replicas: [1, 2, 3] }))
  const metadata = topology({
    topics: Object.fromEntries(Array.from({ length: topics }, (_, t) => [`topic-${t}`, hundred])),
  })
  const store = new TestStore()
    .receives('topology', metadata)
    .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
  return store.receives('offsets', offsets(metadata, store.now.mono))
}

describe('an exposition of 100,000 partitions', () => {
  const { state } = large(1_000)
  const chunks = [...render(catalogue(catalogueOptions), state)]
  const text = chunks.join('')

  it('is the same after gzip if its chunks may be overwritten, and then takes a buffer for each size', async () => {
    const overwriting = () => render(catalogue(catalogueOptions), state, '', '', true)
    expect(gunzipSync(await buffer(gzipped(overwriting()))).equals(Buffer.concat(chunks))).toBe(true)
    expect(new Set([...overwriting()].map((chunk) => chunk.buffer)).size).toBe(2)
  })

  it('comes in chunks that grow from 128 KiB to 512 KiB, each of whole lines', () => {
    const longestLine = 400
    expect(chunks.every((chunk) => chunk.at(-1) === newline)).toBe(true)
    expect(Math.min(...chunks.slice(0, -1).map(({ length }) => length))).toBeGreaterThan(chunkLength - longestLine)
    expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThanOrEqual(4 * chunkLength)
    expect(chunks[0]?.length).toBeLessThanOrEqual(chunkLength)
    expect(chunks.length).toBeLessThan(200)
  })

  it('has every partition in every family, once', () => {
    const lines = text.split('\n').filter((line) => line.startsWith('kafka_topic_partition_'))
    const names = new Map<string, number>()
    for (const line of lines) {
      const name = line.slice(0, line.indexOf('{'))
      names.set(name, (names.get(name) ?? 0) + 1)
    }
    expect([...names.values()]).toEqual(Array(7).fill(100_000))
    expect(new Set(lines.map((line) => line.slice(0, line.lastIndexOf(' ')))).size).toBe(lines.length)
  })

  it('does no work before a chunk is requested, or after the reader has gone', () => {
    let rows = 0
    const endless = {
      name: 'x',
      help: 'x',
      type: 'gauge',
      labels: ['n'],
      *rows() {
        for (;;) yield { labels: `n="${rows}"`, value: rows++ }
      },
    } as const
    const pieces = render([endless], state)
    expect(rows).toBe(0)
    expect(pieces.next().done).toBe(false)
    expect(pieces.return(undefined).done).toBe(true)
    expect(rows).toBeLessThan(chunkLength / 6)
  })

  it('shows one state, even if the store changes during the read', () => {
    const store = large(30)
    const pieces = render(catalogue(catalogueOptions), store.state)
    const first = String(pieces.next().value)
    store.receives('topology', topology({ brokers: [] })).tick(100_000)
    expect(first + [...pieces].join('')).toBe([...render(catalogue(catalogueOptions), large(30).state)].join(''))
  })
})
