import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { decodeDescribeGroups } from '../../../src/collect/kafka/describe-groups.ts'
import type { GroupType, Member } from '../../../src/model/facts/groups.ts'
import { decodeDescribeLogDirs } from '../../../src/collect/kafka/describe-log-dirs.ts'
import { decodeDescribeShareGroupOffsets } from '../../../src/collect/kafka/describe-share-group-offsets.ts'
import { decodeFetchBatchHeaders } from '../../../src/collect/kafka/fetch-batch-header.ts'
import { decodeListGroups } from '../../../src/collect/kafka/list-groups.ts'
import { decodeOffsetFetch } from '../../../src/collect/kafka/offset-fetch.ts'
import { valueOf } from '../../support/results.ts'

interface Exchange {
  readonly api: string
  readonly version: number
  readonly reply: string
}

/**
 * Returns the recorded responses of a real broker, by API. `record-groups.ts` shows the requests and the cluster's
 * set-up.
 */
function recorded(kafka: string) {
  const file = new URL(`../../fixtures/kafka/groups-${kafka}.json`, import.meta.url)
  const { exchanges } = JSON.parse(readFileSync(file, 'utf8')) as { exchanges: readonly Exchange[] }
  return (api: string) =>
    exchanges
      .filter((entry) => entry.api === api)
      .map(({ version, reply }) => ({ version, reply: Buffer.from(reply, 'base64') }))
}

/** A member that is assigned the only partition of each of these topics. */
const readerOf = (clientId: string, ...topics: readonly string[]): Member => {
  return { clientId, host: '/127.0.0.1', assignment: new Map(topics.map((topic) => [topic, [0]])) }
}
const readBy = (member: Member) => ({ members: [member], reads: member.assignment })
const numbers = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => from + i)

describe.each([
  ['2.6.0', numbers(0, 4), numbers(2, 7), numbers(0, 5), numbers(1, 2)],
  ['4.4.0', numbers(0, 5), numbers(2, 9), numbers(0, 6), numbers(1, 4)],
])('Kafka %s', (kafka, listGroupsVersions, offsetFetchVersions, describeGroupsVersions, logDirsVersions) => {
  const of = recorded(kafka)
  const isNew = kafka === '4.4.0'

  it('lists groups of every type', () => {
    const replies = of('ListGroups')
    expect(replies.map(({ version }) => version)).toEqual(listGroupsVersions)
    for (const { version, reply } of replies) {
      const { errorCode, groups } = valueOf(decodeListGroups(reply, version))
      const expected = [
        ['classic-group', 'consumer', 'Stable', 'classic'],
        ...(isNew ? [['consumer-group', 'consumer', 'Stable', 'consumer']] : []),
        ['empty-group', 'consumer', 'Empty', 'classic'],
        ...(isNew ? [['share-group', 'share', 'Stable', 'share']] : []),
        ...(isNew ? [['streams-group', 'streams', 'NotReady', 'streams']] : []),
      ].map(([id, protocolType, state, type]) => ({
        id,
        protocolType,
        state: version >= 4 ? state : undefined,
        type: version >= 5 ? type : undefined,
      }))
      expect(errorCode).toBe(0)
      expect(groups.toSorted((a, b) => (a.id < b.id ? -1 : 1))).toEqual(expected)
    }
  })

  it('returns committed offsets', () => {
    const replies = of('OffsetFetch')
    expect(replies.map(({ version }) => version)).toEqual(offsetFetchVersions)
    for (const { version, reply } of replies) {
      const requested = version >= 8 ? ['empty-group', 'classic-group', 'consumer-group'] : ['classic-group']
      const { groups, topics, offsets } = valueOf(decodeOffsetFetch(reply, version, requested))
      const decoded = groups.map(({ group, errorCode, first, end }) => [
        group,
        errorCode,
        ...topics
          .slice(first, end)
          .map((entry) => `${entry.topic} ${offsets.subarray(entry.first, entry.end).join()}`)
          .toSorted(),
      ])
      const classic = ['classic-group', 0, 'first 20', 'second 20']
      expect(decoded).toEqual(
        version < 8 ? [classic] : [['empty-group', 0, 'first 7'], classic, ['consumer-group', 0, 'first 20']],
      )
    }
  })

  it('describes groups, including one that does not exist', () => {
    const replies = of('DescribeGroups')
    expect(replies.map(({ version }) => version)).toEqual(describeGroupsVersions)
    for (const { version, reply } of replies) {
      expect(valueOf(decodeDescribeGroups(reply, 'classic', version))).toEqual([
        { group: 'empty-group', errorCode: 0, state: 'Empty', members: [] },
        {
          group: 'classic-group',
          errorCode: 0,
          state: 'Stable',
          ...readBy(readerOf('kafkajs', 'first', 'second')),
        },
        { group: 'no-group', errorCode: version >= 6 ? 69 : 0, state: 'Dead', members: [] },
      ])
    }
  })

  it('returns the size of its log directory', () => {
    const replies = of('DescribeLogDirs')
    expect(replies.map(({ version }) => version)).toEqual(logDirsVersions)
    for (const { version, reply } of replies) {
      const { errorCode, directories } = valueOf(decodeDescribeLogDirs(reply, version))
      expect(errorCode).toBe(0)
      expect(directories).toHaveLength(1)
      expect(directories[0]).toMatchObject({ errorCode: 0, path: expect.stringMatching(/kafka1\/data$/) as string })
      expect(directories[0]?.size).toBeGreaterThan(1_000)
      if (version >= 4) expect(directories[0]?.totalBytes).toBeGreaterThan(directories[0]?.usableBytes ?? Infinity)
    }
  })

  it('omits a first batch that exceeds its limit, except for the first partition with records', () => {
    const [narrow, wide] = of('Fetch').map(({ reply }) => valueOf(decodeFetchBatchHeaders(reply)).partitions)
    const batchOf = (fetched: typeof wide, topic: string) => fetched?.find((entry) => entry.topic === topic)?.batch
    const whole = { baseOffset: 0, lastOffset: 19 }
    expect(narrow?.find(({ topic }) => topic === 'appended')).toMatchObject({
      errorCode: 0,
      lastStableOffset: 20,
      next: undefined,
      batch: undefined,
    })
    expect(batchOf(narrow, 'first')).toMatchObject(whole)
    expect(batchOf(wide, 'first')).toMatchObject({ ...whole, isLogAppendTime: false })
    expect(batchOf(wide, 'appended')).toMatchObject({ ...whole, isLogAppendTime: true })
    // This topic has a transaction marker at the requested offset.
    expect(wide?.find(({ topic }) => topic === 'transactions')).toMatchObject({ next: 2, batch: undefined })
    expect(wide?.find(({ topic }) => topic === 'empty')).toMatchObject({
      errorCode: 0,
      lastStableOffset: 0,
      next: undefined,
    })
    // The requested offset is beyond the log end offset.
    const behind = wide?.find(({ topic }) => topic === 'behind')
    expect(behind).toMatchObject({ errorCode: 1, batch: undefined })
    if (isNew) return
    expect(batchOf(wide, 'magic0')).toMatchObject({ baseOffset: 5, lastOffset: 5, maxTimestamp: undefined })
    expect(batchOf(wide, 'magic1')).toMatchObject({ baseOffset: 5, lastOffset: 5 })
    expect(batchOf(wide, 'magic1')?.maxTimestamp).toBeGreaterThan(1.7e12)
  })
})

describe('group types that only Kafka 4 has', () => {
  const of = recorded('4.4.0')

  it.each([
    ['consumer', 'ConsumerGroupDescribe', [0, 1], 'Stable', readerOf('console-consumer', 'first')],
    ['share', 'ShareGroupDescribe', [1], 'Stable', readerOf('console-share-consumer', 'shared')],
    ['streams', 'StreamsGroupDescribe', [0], 'NotReady', { ...readerOf('recorder'), assignment: undefined }],
  ] as const satisfies readonly (readonly [GroupType, string, readonly number[], string, Member])[])(
    '%s groups',
    (type, api, versions, state, member) => {
      const replies = of(api)
      expect(replies.map(({ version }) => version)).toEqual(versions)
      for (const { version, reply } of replies) {
        expect(valueOf(decodeDescribeGroups(reply, type, version))).toEqual([
          { group: `${type}-group`, errorCode: 0, state, ...readBy(member) },
          { group: 'no-group', errorCode: 69, state: '', members: [] },
        ])
      }
    },
  )

  it('share groups have a start offset, and a lag from v1 on', () => {
    const replies = of('DescribeShareGroupOffsets')
    expect(replies.map(({ version }) => version)).toEqual([0, 1])
    for (const { version, reply } of replies) {
      const decoded = valueOf(decodeDescribeShareGroupOffsets(reply, version))
      expect(decoded.topics).toEqual([{ topic: 'shared', first: 0, end: 1 }])
      expect(decoded.offsets[0]).toBeGreaterThan(0)
      expect(Number.isNaN(decoded.lags[0])).toBe(version === 0)
    }
  })
})
