import { describe, expect, it } from 'vitest'
import { failed, success, type FailureReason } from '../../../src/model/helpers/result.ts'
import type { Registration } from '../../../src/model/facts/znodes.ts'
import { IsrReader, type IsrLimits } from '../../../src/collect/zookeeper/isr-reader.ts'
import type { SendQuery } from '../../../src/collect/zookeeper/znodes.ts'

class Rig {
  readonly nodes = new Map<string, string>()
  readonly failures = new Map<string, FailureReason>()
  readonly topics = new Set<string>()
  readonly reader: IsrReader
  registrations: ReadonlyMap<number, Registration> = new Map()
  reads = 0
  mono = 0

  constructor(limits?: IsrLimits) {
    this.reader = new IsrReader('/kafka', () => ({ mono: this.mono, wall: 5_000 + this.mono }), limits)
  }

  /** Every partition has the replicas 1 and 2. */
  topic(name: string, isrs: readonly (readonly number[])[], config: object = {}): this {
    const partitions = Object.fromEntries(isrs.map((_, i) => [i, [1, 2]]))
    this.topics.add(name)
    this.nodes.set(`/kafka/brokers/topics/${name}`, JSON.stringify({ version: 3, partitions }))
    this.nodes.set(`/kafka/config/topics/${name}`, JSON.stringify({ version: 1, config }))
    isrs.forEach((isr, i) => this.nodes.set(statePath(name, i), JSON.stringify({ leader: -1, isr })))
    return this
  }

  async poll(hasTime = true): Promise<IsrReader['value']> {
    const ask = (({ path }) => {
      this.reads++
      const [reason, text] = [this.failures.get(path), this.nodes.get(path)]
      if (reason !== undefined) return Promise.resolve(failed(reason, path))
      return Promise.resolve(success(text === undefined ? undefined : Buffer.from(text)))
    }) as SendQuery
    await this.reader.read(ask, this, () => hasTime)
    return this.reader.value
  }
}

const statePath = (topic: string, partition: number): string =>
  `/kafka/brokers/topics/${topic}/partitions/${partition}/state`
const manyIsrs = (length: number): readonly (readonly number[])[] => Array.from({ length }, () => [1])

describe('the ISRs in ZooKeeper', () => {
  it("are read under the chroot, with each topic's override of unclean.leader.election.enable", async () => {
    const rig = new Rig().topic('a', [[2]], { 'unclean.leader.election.enable': ' TRUE' }).topic('b', [[1, 2]])
    expect(await rig.poll()).toEqual({
      topics: new Map([
        ['a', { partitions: [{ replicas: [1, 2], isr: [2] }], uncleanElection: true }],
        ['b', { partitions: [{ replicas: [1, 2], isr: [1, 2] }], uncleanElection: undefined }],
      ]),
      readAt: 5_000,
      isComplete: true,
      isFinal: true,
    })
  })

  it('are read once, and again when a broker has left; they are final only without a registered broker', async () => {
    const rig = new Rig().topic('a', [[1, 2]])
    rig.registrations = new Map([[2, { session: '0x2', czxid: 1n }]])
    expect(await rig.poll()).toMatchObject({ isFinal: false })
    await rig.poll()
    expect(rig.reads).toBe(3)
    rig.topic('a', [[2]]).registrations = new Map()
    const isrs = await rig.poll()
    expect([isrs?.isFinal, isrs?.topics.get('a')?.partitions[0]?.isr]).toEqual([true, [2]])
    rig.registrations = new Map([[1, { session: '0x3', czxid: 2n }]])
    expect(await rig.poll(false)).toMatchObject({ isFinal: false })
  })

  it('take several polls in a large cluster, and no partial result is published', async () => {
    const rig = new Rig({ maxNodes: 1_000, maxNodesPerPoll: 200 }).topic('a', manyIsrs(250))
    expect(await rig.poll()).toBeUndefined()
    expect(rig.reads).toBeLessThanOrEqual(200)
    expect((await rig.poll())?.topics.get('a')?.partitions).toHaveLength(250)
  })

  it('leave out the topics beyond the limit, and are marked incomplete', async () => {
    const rig = new Rig({ maxNodes: 50, maxNodesPerPoll: 1_000 }).topic('a', manyIsrs(60)).topic('b', [[2]])
    const isrs = await rig.poll()
    expect([isrs?.isComplete, [...(isrs?.topics.keys() ?? [])], rig.reads]).toEqual([false, ['b'], 4])
  })

  it('are complete without a topic that was deleted, and without a partition that never had a leader', async () => {
    const rig = new Rig().topic('a', [[1], [2]])
    rig.topics.add('deleted')
    rig.nodes.delete(statePath('a', 0))
    const isrs = await rig.poll()
    expect([isrs?.isComplete, isrs?.topics.get('a')?.partitions]).toEqual([true, [{ replicas: [1, 2], isr: [2] }]])
  })

  it.each([
    [statePath('a', 0), 'not json'],
    [statePath('a', 0), '{"isr":["1"]}'],
    [statePath('a', 0), '{"isr":[-1]}'],
    ['/kafka/brokers/topics/a', 'null'],
    ['/kafka/brokers/topics/a', '{"partitions":{"../x":[1]}}'],
  ])('leave out the topic if %s holds %s', async (path, text) => {
    const rig = new Rig().topic('a', [[1]]).topic('b', [[2]])
    rig.nodes.set(path, text)
    const isrs = await rig.poll()
    expect([isrs?.isComplete, [...(isrs?.topics.keys() ?? [])]]).toEqual([false, ['b']])
  })

  it('leave out a topic that an ACL hides', async () => {
    const rig = new Rig().topic('a', [[1]]).topic('b', [[2]])
    rig.failures.set(statePath('a', 0), 'auth')
    const isrs = await rig.poll()
    expect([isrs?.isComplete, [...(isrs?.topics.keys() ?? [])]]).toEqual([false, ['b']])
  })

  it('are not read for a minute after a read has broken the connection twice', async () => {
    const rig = new Rig().topic('a', [[1]])
    rig.failures.set('/kafka/brokers/topics/a', 'closed')
    for (let i = 0; i < 5; i++) await rig.poll()
    expect(rig.reads).toBe(2)
    rig.failures.clear()
    rig.mono += 60_000
    expect(await rig.poll()).toMatchObject({ isComplete: true })
  })
})
