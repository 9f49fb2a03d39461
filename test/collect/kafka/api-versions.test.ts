import { describe, expect, it } from 'vitest'
import { decodeFeatures } from '../../../src/collect/kafka/api-versions.ts'
import { Connection } from '../../../src/collect/kafka/connection.ts'
import { Writer } from '../../../src/collect/net/writer.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { askMetadata, opened, longTimeoutMs, plain } from '../../support/connections.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { close } from '../../../testbed/fake-kafka/behaviours.ts'
import { featuresBody } from '../../../testbed/fake-kafka/protocol/kraft-replies.ts'
import { apiVersionsBody, frameOf } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { failureOf, valueOf } from '../../support/results.ts'

const startBroker = useFakeBrokers()

/** An ApiVersions response that lists Metadata v0 to v12. */
function acceptance(version: number): Buffer {
  const flexible = version >= 3
  const list = new Writer().int16(0).count(1, flexible).int16(3).int16(0).int16(12).tags(flexible)
  return list.int32(0).tags(flexible).finish()
}

/** Starts a broker that rejects ApiVersions outside `min` to `max`. Its response header is always v0. */
async function brokerThatAccepts(min: number, max: number, refusal = apiVersionsBody({ 18: [min, max] }, 35)) {
  const broker = await startBroker()
  broker.behaviours.ApiVersions = ({ socket, correlationId, version }) => {
    socket.write(frameOf(correlationId, version >= min && version <= max ? acceptance(version) : refusal, false))
  }
  return broker
}

const requestedVersions = ({ requests }: FakeBroker): number[] =>
  requests.filter(({ api }) => api === 'ApiVersions').map(({ version }) => version)

describe('a broker that refuses ApiVersions v0', () => {
  const softwareNameAndVersion = '\x12kafka-ha-exporter\x021\x00'

  it.each([
    [1, 1, 1, ''],
    [1, 2, 2, ''],
    [2, 3, 3, softwareNameAndVersion],
    [3, 9, 4, softwareNameAndVersion],
  ])('and supports v%i to v%i gets a second request in v%i', async (min, max, expected, body) => {
    const broker = await brokerThatAccepts(min, max)
    const connection = await opened(broker.address)
    expect(requestedVersions(broker)).toEqual([0, expected])
    expect(broker.requests[1]?.body.toString()).toBe(body)
    expect(connection.versions).toEqual(new Map([[3, { min: 0, max: 12 }]]))
    expect(valueOf(await askMetadata(connection)).clusterId).toBe('abc')
    connection.destroy()
  })

  it.each([
    ['only newer versions', apiVersionsBody({ 18: [5, 9] }, 35)],
    ['only the refused version', apiVersionsBody({ 18: [0, 0] }, 35)],
    ['no version', apiVersionsBody({}, 35)],
    ['a list that is cut off', apiVersionsBody({ 18: [2, 3] }, 35).subarray(0, 9)],
  ])('and lists %s gets no second request', async (_, refusal) => {
    const broker = await brokerThatAccepts(5, 9, refusal)
    expect(failureOf(await Connection.open(broker.address, plain, {}, longTimeoutMs))).toEqual({
      reason: 'protocol',
      detail: 'ApiVersions refused with error 35: the broker supports no version from v1 to v4',
    })
    expect(requestedVersions(broker)).toEqual([0])
  })

  it('and also rejects the version that it listed gets no third request', async () => {
    const broker = await brokerThatAccepts(5, 9, apiVersionsBody({ 18: [2, 3] }, 35))
    const { detail } = failureOf(await Connection.open(broker.address, plain, {}, longTimeoutMs))
    expect([detail, requestedVersions(broker)]).toEqual(['ApiVersions refused with error 35', [0, 3]])
  })

  it('and closes at the first request still gets the hint about SASL', async () => {
    const broker = await brokerThatAccepts(2, 3)
    broker.behaviours.Metadata = close
    expect(failureOf(await askMetadata(await opened(broker.address))).detail).toContain('wants SASL?')
  })
})

it('finalized features are valid only with an epoch', () => {
  const levels = (epoch: bigint) => valueOf(decodeFeatures(featuresBody({ 'metadata.version': 27 }, epoch))).finalized
  expect([[...levels(0n)], [...levels(-1n)]]).toEqual([[['metadata.version', 27]], []])
})
