/** A failed start shows only that a start failed. */
import { describe, expect, it } from 'vitest'
import { analyzeFiles, analyzeInput, run } from '../../../testbed/exporter/analyze.ts'

// Shortened logs of Kafka 4.4.0 and 3.9.1. Each server is started twice while it runs, is stopped, and fails to start twice.
it.each<[logs: string, title: string, second: string]>([
  [
    'combined-node combined-peer',
    'Broker 1 stopped cleanly, then failed to start: Error starting LogManager: Found',
    'already in use',
  ],
  ['kraft-broker', 'Broker 1 stopped cleanly, then failed to start: Error starting LogManager: Found', '.lock'],
  ['controller', 'Controller 102 stopped cleanly, then failed to start: Invalid value', '.lock'],
  ['zookeeper-broker', 'Broker 1 stopped cleanly, then failed to start: Found', '.lock'],
  ['zookeeper', 'ZooKeeper server 2 went down, then failed to start', 'already in use'],
])('finds one failure, and duplicate processes before it, in %s', async (logs, title, second) => {
  const files = logs.split(' ').map((name) => `test/fixtures/logs/exits/starts/${name}.log.gz`)
  const { incidentReports, troubles } = await analyzeFiles(...files)
  expect(incidentReports.map((incident) => incident.title.slice(0, title.length))).toEqual([title])
  expect(incidentReports).toMatchObject([{ kind: 'reduced_redundancy', impact: null, until: null }])
  expect(troubles[0]?.text).toContain(second)
})

describe('an excerpt', () => {
  const line = (second: number, text: string): string =>
    `[2026-11-22 17:25:${String(second).padStart(2, '0')},000] ${text} (kafka.server.BrokerServer)\n`
  const started = line(1, 'INFO [KafkaRaftServer nodeId=1] Kafka Server started')
  const signal = line(8, 'INFO Terminating process due to signal SIGTERM')
  const stopped = line(9, 'INFO [BrokerServer id=1] shut down completed')
  const process = (second: number): string => line(second, 'INFO Registered kafka:type=kafka.Log4jController MBean')
  const fatal = (exception: string): string => `${line(21, 'ERROR Exiting Kafka due to fatal exception')}${exception}\n`
  const wrongSetting = fatal('org.apache.kafka.common.config.ConfigException: Missing log.dirs')
  const portTaken = fatal('java.net.BindException: Address already in use')
  const work = line(40, 'INFO [Partition a-0 broker=1] Shrinking ISR from 1,2 to 1. Leader: (highWatermark: 4)')
  const fenced = line(18, 'INFO Fencing broker 1 because its session has timed out.')
  const follows = line(
    23,
    'INFO [RaftManager id=1] Completed transition to FollowerState(fetchTimeoutMs=2000, epoch=2, leaderId=3, voters=[1, 2, 3])',
  )

  it.each<[reason: string, lines: string[], losses: string[]]>([
    ['the broker works on after the failed start', [process(20), wrongSetting, work], []],
    ['the broker may hold the port itself', [process(20), portTaken], []],
    ['a fenced broker does not hold its port', [fenced, process(20), portTaken], ['crash']],
    ['a stopped broker does not hold its port', [signal, stopped, process(20), portTaken], ['stop']],
    ['a start that logs only its error is no return', [signal, stopped, wrongSetting], ['stop']],
    [
      'a retry that joins the quorum is no return',
      [signal, stopped, process(20), wrongSetting, process(22), follows, process(26)],
      ['stop'],
    ],
  ])('%s', async (_reason, lines, losses) => {
    const { incidents, incidentReports } = await analyzeInput([started, ...lines].join(''))
    expect(incidents.map(({ how }) => how)).toEqual(losses)
    expect(incidentReports.map(({ kind }) => kind)).not.toContain('maintenance')
  })

  it('is charted as a failed start, also after a clean stop', async () => {
    const { out } = await run(['--format=html', '-'], started + signal + stopped + wrongSetting)
    expect(out).toContain('>failed to start<')
  })

  it('of one broker does not claim that the cluster kept serving during a crash', async () => {
    const { incidentReports } = await analyzeInput(started + line(9, 'ERROR Halting Kafka.'))
    expect(incidentReports).toMatchObject([{ kind: 'unconfirmed' }])
    expect(JSON.stringify(incidentReports)).not.toContain('no sign of a failure')
  })

  it("of one KRaft broker claims no redundancy, and asks for no ZooKeeper's log", async () => {
    const report = await analyzeInput(stopped + line(9, 'ERROR Exiting Kafka due to fatal exception during startup.'))
    expect(report.incidentReports).toMatchObject([{ kind: 'unconfirmed', title: 'Broker 1 failed to start' }])
    expect(JSON.stringify(report)).not.toContain('no ZooKeeper log')
  })
})
