/** Uploads and remote reads, against a leader that answers ListOffsets from a table. */
import { describe, expect, it } from 'vitest'
import { apiKeys, notOffered } from '../../../src/collect/kafka/api.ts'
import type { Pool } from '../../../src/collect/kafka/pool.ts'
import { plainKafka } from '../../../src/model/facts/service.ts'
import { answeringBrokers } from '../../../src/collect/sources/answering-brokers.ts'
import { RemoteReads } from '../../../src/collect/sources/groups/remote-reads.ts'
import { UploadWatch } from '../../../src/collect/sources/uploads.ts'
import { configs, knownBrokersOf, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { listOffsetsBody } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { requestedOffsets } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { seen, viewOf } from '../../support/views.ts'

function leader(offsets: Readonly<Record<number, number>>, max = 9): Pick<Pool, 'request'> {
  return {
    request(_, callOf) {
      const call = callOf(new Map([[apiKeys.ListOffsets, { min: 1, max }]]))
      if (call === undefined) return Promise.resolve(notOffered)
      const partitions = requestedOffsets(call).map(({ partition, timestamp }) => ({
        partition,
        offset: BigInt(offsets[timestamp] ?? -1),
      }))
      return Promise.resolve(call.decode(listOffsetsBody(call.version, [{ topic: 't', partitions }])))
    },
  }
}

const cluster = topology({ topics: { t: [{ leader: 1, replicas: [1, 2] }] } })
const tiering = { by: 'kafka', isCopyDisabled: false, delaysCopy: false, segmentBytes: 100 } as const
const view = viewOf({
  topology: seen(cluster),
  knownBrokers: knownBrokersOf(1),
  liveness: seen(liveness({ 1: up() })),
  configs: seen(
    configs({}, { topics: new Map([['t', { minInsyncReplicas: 1, uncleanElection: false, observedAt: 0, tiering }]]) }),
  ),
  service: { ...plainKafka, tieredTopics: new Set(['t']) },
})

describe('the upload backlog of a local log from offset 1,000 to 2,000, after two polls', () => {
  it.each([
    ['nothing was ever uploaded', [-1, -1], [800, 800], 9, [{ bytes: 800, waitedMs: 60_000 }]],
    ['a new leader has other segment boundaries', [1_099, 1_099], [800, 800], 9, [{ bytes: 360, waitedMs: 60_000 }]],
    ['uploads advance', [999, 1_099], [800, 800], 9, [{ waitedMs: 0 }]],
    ['only the active segment is left', [999, 999], [90, 90], 9, [{ waitedMs: 0 }]],
    ['a segment has just been closed', [999, 999], [90, 150], 9, [{ waitedMs: 0 }]],
    ['most is uploaded', [1_800, 1_800], [800, 800], 9, []],
    ['the broker is older than 3.9', [-1, -1], [800, 800], 8, []],
  ])('%s', async (_, uploaded, bytes, version, backlogs) => {
    const offsets = { [-4]: 1_000, [-1]: 2_000, [-5]: -1 }
    let mono = 0
    const watch = new UploadWatch(leader(offsets, version), () => ({ mono, wall: 0 }))
    const poll = (n: number) => {
      mono = n * 60_000
      offsets[-5] = uploaded[n] ?? -1
      const column = Float64Array.of(bytes[n] ?? 0)
      const sizes = { layout: cluster.partitions.layout, topicBytes: column, partitionBytes: column }
      return watch.withBacklogs([{ broker: 2, path: '/a', topic: 't', bytes: 1, rows: [0] }], sizes, view, 1_000)
    }
    await poll(0)
    expect(await poll(1)).toMatchObject([{ backlogs }])
  })
})

describe('the header at offset 100 of 1,100, in a log that is local from 150', () => {
  it.each([
    ['stands in for a position nearby', {}, 7],
    ['expires', { now: 300_000 }, undefined],
    ['is not used on the local log', { from: 150 }, undefined],
    ['is not used after a rewind', { from: 99 }, undefined],
    ['is not used after a tenth of the lag', { end: 190 }, undefined],
    ['is not used for another group', { group: 'other' }, undefined],
    ['is not retried at once if it did not arrive', { result: {} }, Number.NaN],
    ['is retried after a minute', { result: {}, now: 60_000 }, undefined],
  ])('%s', async (_, change, expected) => {
    const { group, from, end, now, result } = {
      group: 'g',
      from: 110,
      end: 1_100,
      now: 15_000,
      result: { writtenAt: 7 },
      ...change,
    }
    const reads = new RemoteReads(leader({ [-4]: 150 }))
    const locate = (at: number) => reads.locate([0], cluster.partitions, answeringBrokers(view), at, 1_000)
    await locate(0)
    expect(reads.reuse('g', { row: 0, from: 100 }, end, new Map(), 0)).toBeUndefined()
    await locate(now)
    expect(reads.reuse(group, { row: 0, from }, end, new Map([[100, result]]), now)).toBe(expected)
  })
})
