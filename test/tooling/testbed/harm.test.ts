import { describe, expect, it } from 'vitest'
import { arms, type ArmName } from '../../../testbed/trials/harm/case.ts'
import { brokenBounds, type Outcome } from '../../../testbed/trials/harm/judge.ts'
import { heldThreads } from '../../../testbed/trials/harm/threads.ts'

describe('held threads', () => {
  const thread = (name: string, id: number, methods: readonly string[]): string =>
    [`"data-plane-kafka-${name}" #${id} daemon prio=5`, ...methods.map((method) => `\tat ${method}(A.java:1)`)].join(
      '\n',
    )
  const dump = (handler: readonly string[], network = ['org.apache.kafka.common.network.Selector.select']): string =>
    [thread('request-handler-0', 1, handler), thread('network-thread-3', 2, network)].join('\n\n')
  const idle = ['kafka.network.RequestChannel.receiveRequest']
  const offsets = ['handleListOffsetRequestV1AndAbove', 'handleListOffsetRequest', 'handle'].map(
    (method) => `kafka.server.KafkaApis.${method}`,
  )
  const delayed = ['kafka.server.DelayedFetch.tryComplete']
  const sending = ['sun.nio.ch.FileChannelImpl.size', 'org.apache.kafka.common.record.FileRecords.writeTo']

  it.each([
    ['idle threads are not held', [dump(idle), dump(idle)], [], []],
    ['a handler that moves on was only busy', [dump(offsets), dump(idle)], [], []],
    ['a handler is named after its API', [dump(offsets), dump(offsets)], ['ListOffsets'], []],
    ['a handler outside an API counts too', [dump(delayed), dump(delayed)], ['DelayedFetch.tryComplete'], []],
    [
      'a network thread is named after its place',
      [dump(idle, sending), dump(idle, sending)],
      [],
      ['FileRecords.writeTo'],
    ],
  ])('%s', (_reason, dumps, handlers, network) => {
    expect(heldThreads(dumps)).toEqual({ handlers, network })
  })

  it('refuses a dump without handlers', () => {
    expect(() => heldThreads([thread('renamed', 1, idle)])).toThrow('no kafka-request-handler')
  })
})

describe('the bounds', () => {
  const calm: Outcome = { writes: { due: 90, acknowledged: 90 }, held: [], answers: [], freshAfterSeconds: 1 }
  const holding = (...handlers: string[]): Outcome => ({ ...calm, held: [{ broker: 3, handlers, network: [] }] })
  const three = ['ListOffsets', 'DescribeLogDirs', 'DescribeConfigs']

  it.each<[string, ArmName, Outcome, number]>([
    ["the trial's own write is no finding", 'none', holding('Produce'), 0],
    ['the control holds nothing else', 'none', holding('Fetch'), 1],
    ['an exporter may hold three handlers', 'one', holding(...three, 'Produce'), 0],
    ['a fourth is too many, whatever its API', 'one', holding(...three, 'ListGroups'), 1],
    ["the canary's write counts too", 'one', holding(...three, 'Produce', 'Produce'), 1],
    ['check may hold two', 'check', holding('ListOffsets', 'DescribeLogDirs'), 0],
    ['check may not hold three', 'check', holding(...three), 1],
    ['two exporters may hold six', 'two', holding(...three, ...three, 'Produce'), 0],
    ['two exporters may not hold seven', 'two', holding(...three, ...three, 'Fetch'), 1],
    ['repeated starts share one bound', 'starts', holding(...three, 'DescribeConfigs'), 1],
    ['no network thread may be held', 'two', { ...calm, held: [{ broker: 3, handlers: [], network: ['x'] }] }, 1],
    ['no write may fail', 'one', { ...calm, writes: { due: 90, acknowledged: 89 } }, 1],
    ['a new topic must show in the fault', 'one', { ...calm, isReadInFault: false }, 1],
    ['the offsets must return', 'one', { ...calm, freshAfterSeconds: Infinity }, 1],
  ])('%s', (_reason, arm, outcome, findings) => {
    expect(brokenBounds({ hungWrites: 1 }, arms[arm], outcome)).toHaveLength(findings)
  })

  it('never allows all eight handlers, whoever holds them', () => {
    expect(brokenBounds({ hungWrites: 2 }, arms.two, holding(...three, ...three, 'Produce', 'Produce'))).toEqual([
      'broker 3, held handlers in total: 8, at most 7 allowed',
    ])
  })
})
