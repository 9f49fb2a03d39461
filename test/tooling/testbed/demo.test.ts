import { afterEach, describe, expect, test, vi } from 'vitest'
import { parseCommandLine } from '../../../testbed/demo/command-line.ts'
import { parseCommand, parseScript } from '../../../testbed/demo/commands.ts'
import { diagnosisChanges } from '../../../testbed/demo/diagnoses.ts'
import { changesBetween, isSameVerdict, readSample } from '../../../testbed/demo/watched.ts'

afterEach(() => vi.unstubAllEnvs())

describe('parseCommand', () => {
  test.each([
    ['kill kafka1', { kind: 'act', act: 'kill', units: ['kafka1'], text: 'kill kafka1' }],
    ['  stop   node3 ', { kind: 'act', act: 'stop', units: ['node3'], text: 'stop node3' }],
    ['start kafka1 kafka2', { kind: 'act', act: 'start', units: ['kafka1', 'kafka2'], text: 'start kafka1 kafka2' }],
    ['wait 0.5', { kind: 'wait', seconds: 0.5, text: 'wait 0.5' }],
    ['freeze kafka3', { kind: 'fault', fault: 'freeze', brokers: [3], text: 'freeze kafka3' }],
    ['block kafka3 kafka1', { kind: 'fault', fault: 'block', brokers: [3, 1], text: 'block kafka3 kafka1' }],
    ['failover-test kill kafka2', { kind: 'failover-test', act: 'kill', broker: 2, text: 'failover-test kill kafka2' }],
    ['break checkout', { kind: 'break', group: 'checkout', text: 'break checkout' }],
    ['repair reports', { kind: 'repair', group: 'reports', text: 'repair reports' }],
    ['status', { kind: 'status' }],
    ['quit', { kind: 'quit' }],
    [' ', undefined],
  ])('%j', (line, command) => {
    expect(parseCommand(line)).toEqual(command)
  })

  test.each([
    ['failover-test kafka2', 'name kill, stop or pause'],
    ['failover-test kill zk1', 'name one broker'],
    ['break', 'name one of the groups checkout, shipping, reports'],
    ['repair kafka1', 'name one of the groups'],
    ['kil kafka1', 'did you mean kill?'],
    ['kill kafak1', 'did you mean kafka1?'],
    ['kill kafka4', 'no unit kafka4'],
    ['kill', 'name a unit'],
    ['wait 1 2', 'too many arguments'],
    ['cut node1', 'cannot cut the network'],
    ['slow zk1', 'name one broker'],
    ['freeze kafka4', 'name one broker'],
    ['block kafka1', 'name two brokers'],
    ['block kafka1 kafka1', 'name two brokers'],
    ['wait', 'wait takes seconds'],
    ['wait -1', 'wait takes seconds'],
    ['wait 4000', 'up to 3600'],
    ['quit now', 'quit takes no argument'],
    ['Kill kafka1', 'did you mean kill?'],
  ])('%s: %s', (line, message) => {
    expect(() => parseCommand(line)).toThrow(message)
  })
})

test('a script is parsed completely before it runs', () => {
  expect(parseScript('kill kafka1; wait 20;; quit;').map(({ kind }) => kind)).toEqual(['act', 'wait', 'quit'])
  expect(() => parseScript('kill kafka1; strat kafka1')).toThrow('did you mean start?')
})

test('the command line', () => {
  expect(parseCommandLine(['--kafka', '2.6.0'], 'main.js')).toEqual({
    cluster: { kafka: '2.6.0', mode: 'zookeeper' },
    script: undefined,
    exporter: 'main.js',
    withMonitoring: false,
    withCanary: false,
  })
  expect(parseCommandLine(['--kafka', '4.1.1'], 'main.js')?.cluster.mode).toBe('kraft')
  const script = ['--script', 'kill zk1', '--kafka']
  expect(() => parseCommandLine([...script, '4.1.1'], 'main.js')).toThrow('no unit zk1')
  expect(parseCommandLine([...script, '3.9.1'], 'main.js')?.script).toHaveLength(1)
  expect(parseCommandLine(['--with-monitoring'], 'main.js')?.withMonitoring).toBe(true)
  expect(parseCommandLine(['--help'], 'main.js')).toBeUndefined()
  expect(() => parseCommandLine(['--kafak', '2.6.0'], 'main.js')).toThrow('--kafak')
})

test.each([
  [['--kraft'], { kafka: '4.4.0', mode: 'kraft' }],
  [['--kraft', '--kafka', '3.9.1'], { kafka: '3.9.1', mode: 'kraft' }],
  [['--separate-controllers'], { kafka: '4.4.0', mode: 'kraft', controllers: 'separate' }],
  [
    ['--namespaces', '--freezable-disks'],
    { kafka: '3.9.1', mode: 'zookeeper', plan: 'namespaces', freezableDisks: [1, 2, 3] },
  ],
  [[], { kafka: '3.9.1', mode: 'zookeeper' }],
])('%j', (args, cluster) => {
  vi.stubEnv('KAFKA_HOME', '')
  expect(parseCommandLine(args, 'main.js')?.cluster).toEqual(cluster)
})

test('takes a webhook from the flag or the environment, and does not print an invalid one', () => {
  const webhookOf = (...args: string[]) => parseCommandLine(args, 'main.js')?.webhook
  vi.stubEnv('KAFKA_HA_ALERT_WEBHOOK', 'http://127.0.0.1/a')
  expect(webhookOf()).toBe('http://127.0.0.1/a')
  expect(webhookOf('--webhook=http://127.0.0.1/b')).toBe('http://127.0.0.1/b')
  expect(webhookOf('--webhook=')).toBeUndefined()
  expect(() => webhookOf('--webhook=secret')).toThrow(/^the webhook must be an http or https URL$/)
})

test('units are those of the cluster', () => {
  const script = ['--script', 'kill controller1']
  expect(parseCommandLine([...script, '--separate-controllers'], 'main.js')?.script).toHaveLength(1)
  expect(() => parseCommandLine([...script, '--kraft'], 'main.js')).toThrow('no unit controller1')
  expect(() => parseCommandLine(['--kraft', '--kafka', '2.6.0'], 'main.js')).toThrow('does not support KRaft')
})

const BEFORE = readSample(`# TYPE kafka_topic_partition_leader gauge
kafka_topic_partition_leader{topic="test-topic",partition="0"} 2
kafka_topic_partition_leader{topic="__consumer_offsets",partition="0"} 1
# TYPE kafka_ha_broker_up gauge
kafka_ha_broker_up{broker="1"} 1
kafka_ha_broker_up{broker="2"} 1
# TYPE kafka_ha_source_duration_seconds gauge
kafka_ha_source_duration_seconds{source="topology"} 0.1
`)
const AFTER = readSample(`# TYPE kafka_topic_partition_leader gauge
kafka_topic_partition_leader{topic="test-topic",partition="0"} 3
kafka_topic_partition_leader{topic="__consumer_offsets",partition="0"} -1
# TYPE kafka_ha_broker_up gauge
kafka_ha_broker_up{broker="1"} 1
kafka_ha_broker_up{broker="2"} 0
# TYPE kafka_ha_broker_down_reason gauge
kafka_ha_broker_down_reason{broker="2",reason="refused"} 1
# TYPE kafka_ha_source_duration_seconds gauge
kafka_ha_source_duration_seconds{source="topology"} 0.2
`)

describe('changesBetween', () => {
  test('lists changes in the order of the watched families, without noise and internal topics', () => {
    expect(changesBetween(BEFORE, AFTER)).toEqual([
      'kafka_ha_broker_up{broker="2"} 1 -> 0',
      'kafka_ha_broker_down_reason{broker="2",reason="refused"} absent -> 1',
      'kafka_topic_partition_leader{topic="test-topic",partition="0"} 2 -> 3',
    ])
  })

  test('lists a series that has disappeared', () => {
    expect(changesBetween(AFTER, BEFORE)).toContain(
      'kafka_ha_broker_down_reason{broker="2",reason="refused"} 1 -> absent',
    )
  })

  test('is empty for equal samples', () => {
    expect(changesBetween(AFTER, AFTER)).toEqual([])
  })
})

test('a group is printed when its diagnosis changes or it crosses its limit, and not for a new figure', () => {
  const group = (diagnosis: string, text: string, isOverLimit = false) =>
    new Map([['a', { id: 'a', diagnosis, label: diagnosis, text, isOverLimit }]])
  const stuck = group('stuck', 'For 20 s.')
  expect(diagnosisChanges(group('keeping_up', ''), stuck)).toEqual(['group a: stuck. For 20 s.'])
  expect(diagnosisChanges(stuck, group('stuck', 'For 25 s.'))).toEqual([])
  expect(diagnosisChanges(stuck, group('stuck', 'For 35 s.', true))).toEqual([
    'group a: stuck, over its limit. For 35 s.',
  ])
})

test('a verdict is not printed again when only its countdown has changed', () => {
  expect(isSameVerdict('Other brokers take over in 17 s.', 'Other brokers take over in 9 s.')).toBe(true)
  expect(isSameVerdict('2 partitions have no leader.', '3 partitions have no leader.')).toBe(false)
})
