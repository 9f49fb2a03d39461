import { describe, expect, it } from 'vitest'
import { parseOptions, sessionTimeoutOf, UsageError, versionsFor } from '../../../../testbed/drills/options.ts'
import { SCENARIOS } from '../../../../testbed/drills/scenarios/index.ts'
import { formatRow, KafkaChanges, listed, metricChanges } from '../../../../testbed/drills/timeline.ts'
import { metadata, scrape } from './support.ts'
import { SETS } from './plan.ts'

describe('options', () => {
  const versions = (...argv: readonly string[]) => {
    const options = parseOptions(argv, SCENARIOS)
    return options.scenarios.slice(0, 1).flatMap((scenario) => versionsFor(scenario, options))
  }

  it('select scenarios case-insensitively, with the Kafka versions that they need', () => {
    expect(parseOptions(['b', 'C'], SCENARIOS).scenarios.map(({ name }) => name)).toEqual(['B', 'C'])
    expect(versions('B')).toEqual(['2.6.0'])
    expect(versions('all')).toEqual(['2.6.0', '3.9.1'])
    expect(versions('B', '--kafka', '2.6.0', '--kafka=3.9.1')).toEqual(['2.6.0', '3.9.1'])
    expect(versions('B', '--kraft')).toEqual(['4.4.0'])
    expect(versions('KRAFT-KILL')).toEqual(['4.4.0'])
  })

  it('expand "degraded" to five faults on three versions, with and without the canary', () => {
    const { scenarios, canaries } = parseOptions(['degraded'], SCENARIOS)
    expect([scenarios.length, canaries, versions('degraded')]).toEqual([5, [false, true], ['2.6.0', '3.9.1', '4.4.0']])
    expect(versions('degraded', '--kraft')).toEqual(['3.9.1', '4.4.0'])
    expect(parseOptions(['HUNG-DISK'], SCENARIOS).canaries).toEqual([false])
  })

  it.each([
    [['PAUS']],
    [['degraded', '--canary', 'yes']],
    [['B', '--kafak', '2.6.0']],
    [['B', '--session-timeout', 'soon']],
    [[]],
  ])('refuse %j', (argv) => {
    expect(() => parseOptions(argv, SCENARIOS)).toThrow(UsageError)
  })

  it("default to the reference test's 18 s session timeout on Kafka 2.x", () => {
    const [first] = SCENARIOS
    if (first === undefined) throw new Error('no scenarios')
    expect(sessionTimeoutOf(first, '2.6.0', undefined, 'zookeeper')).toBe(18_000)
    expect(sessionTimeoutOf(first, '3.9.1', undefined, 'zookeeper')).toBe(6_000)
    expect(sessionTimeoutOf({ ...first, plan: 'namespaces' }, '3.9.1', undefined, 'zookeeper')).toBe(12_000)
    expect(sessionTimeoutOf(first, '3.9.1', 9_000, 'zookeeper')).toBe(9_000)
  })
})

describe('scenarios', () => {
  it('have unique names', () => expect(new Set(SCENARIOS.map(({ name }) => name)).size).toBe(SCENARIOS.length))

  it('all run in .ci/run --all', () => {
    const planned = Object.values(SETS)
      .flat()
      .flatMap(({ drills }) => drills)
    expect(new Set(planned)).toEqual(new Set(SCENARIOS.map(({ name }) => name)))
  })

  it('refer only to acts that they perform', () => {
    for (const { name, steps, bounds, holds = [], announced = [], logs = [], failovers = [] } of SCENARIOS) {
      const acts = steps.flatMap((step) => {
        if ('act' in step) return [step.as ?? `${step.act} ${step.on.join(' ')}`]
        if ('change' in step) return [step.change]
        if ('calm' in step) return [step.calm]
        if ('restartExporter' in step) return [step.as]
        if ('writes' in step) return [step.writes === 'end' ? 'writes end' : 'writes']
        return 'split' in step ? ['split'] : 'rejoin' in step ? ['rejoin'] : []
      })
      const used = [
        ...[...bounds, ...holds].map(({ since }) => since.act),
        ...announced.map(({ act }) => act),
        ...logs.map(({ since }) => since),
        ...[...holds, ...logs].flatMap(({ until }) => until ?? []),
        ...failovers.flatMap(({ brokers }) => Object.values(brokers).flatMap(({ between }) => between ?? [])),
      ]
      expect({ name, unknown: used.filter((act) => !acts.includes(act)) }).toEqual({ name, unknown: [] })
      expect(new Set(acts).size).toBe(acts.length)
    }
  })
})

describe('the timeline', () => {
  it('has a column for each source', () => {
    expect(formatRow({ at: 1234, column: 'act', text: 'kill kafka1' })).toMatch(/^ {2}\+1\.2 s \| kill kafka1 +\| +\|$/)
    expect(formatRow({ at: 0, column: 'metrics', text: 'x 0 -> 1' })).toMatch(/\| x 0 -> 1$/)
  })

  it('groups partitions by topic and bounds a burst', () => {
    expect(listed(['t/0', 't/2', 'u/1'])).toBe('t/0,2 u/1')
    expect(listed(['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'])).toBe('a b c d e f and 2 more')
  })

  it('prints each change once, with the broker that reported it first', () => {
    const changes = new KafkaChanges()
    const linesFor = (id: number, reported?: ReturnType<typeof metadata>, error = '') =>
      changes.linesFor(id, reported, error, 'zookeeper')
    const before = metadata([
      [1, [1, 2]],
      [1, [1, 2]],
    ])
    const after = metadata(
      [
        [2, [1, 2], [2]],
        [2, [1, 2], [2]],
      ],
      { brokers: [2, 3], controller: 2 },
    )
    expect(linesFor(2, before)).toEqual(['2: answers, brokers 1,2,3, 2 partitions'])
    linesFor(3, before)
    expect(linesFor(2, after)).toEqual([
      '2: registered 1,2,3 -> 2,3',
      '2: controller 1 -> 2',
      '2: leader 1 -> 2 t/0,1',
      '2: isr 1,2 -> 2 t/0,1',
    ])
    expect(linesFor(3, after)).toEqual([])
    expect(linesFor(2, undefined, 'Error: connect ECONNREFUSED 127.0.0.1:1')).toEqual(['2: silent (ECONNREFUSED)'])
    expect(linesFor(2, undefined, 'again')).toEqual([])
  })

  it('prints series that changed, appeared or disappeared, without timestamp values', () => {
    const since = 'kafka_ha_partition_unhealthy_since_timestamp_seconds{topic="t",partition="1",state="leaderless"} 17'
    const log = (count: number) => `kafka_ha_log_events_total{component="kafka",event="kafka_started"} ${count}`
    const old = scrape('kafka_ha_broker_up{broker="1"} 1', 'kafka_brokers 3', log(0), 'process_cpu_seconds_total 1')
    const now = scrape('kafka_ha_broker_up{broker="1"} 0', since, log(1), 'process_cpu_seconds_total 2')
    expect(metricChanges(old, now)).toEqual([
      'kafka_ha_broker_up 1 -> 0 {broker=1}',
      'kafka_brokers 3 -> absent',
      'kafka_ha_partition_unhealthy_since_timestamp_seconds{state=leaderless} absent -> set {t/1}',
      'logs: kafka_started',
    ])
  })
})
