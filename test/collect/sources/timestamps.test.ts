import { expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import type { Pool } from '../../../src/collect/kafka/pool.ts'
import { TimestampsSource } from '../../../src/collect/sources/timestamps.ts'
import { plainKafka } from '../../../src/model/facts/service.ts'
import { sources } from '../../../src/model/sources.ts'
import { listOffsetsBody } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { requestedOffsets } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { knownBrokersOf, liveness, offsets, topology, up } from '../../../testbed/scenes/facts.ts'
import { seen, viewOf } from '../../support/views.ts'

it('limits lookups in a tiered topic, repeats them only after an offset has moved, and drops an outdated time', async () => {
  let [mono, error, lookups, purged] = [0, 0, 0, -1]
  const request: Pool['request'] = (_, callOf) => {
    const call = callOf(new Map([[apiKeys.ListOffsets, { min: 1, max: 9 }]])) ?? expect.fail()
    const partitions = requestedOffsets(call).map(({ partition, timestamp }) => {
      if (partition === purged && timestamp === 0) return { partition, offset: -1n, timestamp: -1n }
      return { partition, error, offset: 0n, timestamp: BigInt(mono + partition + (timestamp === 0 ? 1_000 : 2_000)) }
    })
    lookups += partitions.length
    return Promise.resolve(call.decode(listOffsetsBody(call.version, [{ topic: 't', partitions }])))
  }
  const setup = {
    pace: sources.timestamps.pace,
    connection: {},
    counters: { failed: () => undefined },
    clock: () => ({ mono, wall: mono }),
    wantsTopic: () => true,
  }
  const source = new TimestampsSource(setup as never)
  Object.assign(source, { pool: { request, retainOnly: () => undefined } })
  const read = offsets(topology({ topics: { t: Array.from({ length: 9 }, () => ({ leader: 1, replicas: [1] })) } }), 0)
  // The last partition is empty.
  read.earliest[8] = 108
  const service = { ...plainKafka, tieredTopics: new Set(['t']) }
  const view = viewOf({
    offsets: seen(read),
    knownBrokers: knownBrokersOf(1),
    liveness: seen(liveness({ 1: up() })),
    service,
  })
  const pollAt = async (minute: number, offsetsMinute = minute) => {
    read.observedAt.fill(offsetsMinute * 60_000)
    ;[mono, lookups] = [minute * 60_000, 0]
    const times = await source.observe({ view, signal: new AbortController().signal })
    return [lookups, times?.oldest.get('t'), times?.newest.get('t')]
  }

  expect(await pollAt(0)).toEqual([8 + 5, undefined, 2_007])
  expect(await pollAt(1)).toEqual([3, 1_000, 2_007])
  ;[read.earliest[1], purged] = [50, 1]
  expect(await pollAt(10), 'the unanswered partition may have the oldest record').toEqual([1, undefined, 2_007])
  purged = -1
  expect(await pollAt(15), 'deleting a purged segment moves no offset').toEqual([1, 1_000, 2_007])
  expect(await pollAt(100)).toEqual([0, 1_000, 2_007])
  read.latest[0] = 500
  expect(await pollAt(101)).toEqual([1, 1_000, 101 * 60_000 + 2_000])
  read.latest[0] = 600
  error = 6
  expect(await pollAt(120)).toEqual([1, 1_000, undefined])
  expect((await pollAt(140, 120))[1], 'outdated offsets confirm nothing').toBeUndefined()
})
