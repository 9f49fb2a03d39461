import { describe, expect, it } from 'vitest'
import { analyzeInput, run } from '../../../testbed/exporter/analyze.ts'
import { join } from 'node:path'

// Users often have only one log, or a part of one.

const titles = async (text: string): Promise<string[]> => (await analyzeInput(text)).incidents.map(({ title }) => title)

const line = (second: number, text: string, logger = 'kafka.server.KafkaServer'): string =>
  `[2026-11-22 17:25:${String(second).padStart(2, '0')},000] ${text} (${logger})`
const started = line(1, 'INFO [KafkaServer id=2] started')
const allFailed = line(5, 'ERROR Shutdown broker because all log dirs in /data have failed', 'kafka.log.LogManager')
const fatal = 'ERROR Fatal error during KafkaServer startup. Prepare to shutdown'

describe('a process that logs a fatal error', () => {
  it.each<[name: string, text: string, title: string]>([
    ['all log directories failed', `${started}\n${allFailed}`, 'Broker 2 exited: all log directories are offline'],
    [
      'its disk is full',
      `${started}
${line(4, 'ERROR Error while writing to checkpoint file /data/recovery-point-offset-checkpoint', 'kafka.server.LogDirFailureChannel')}
java.io.IOException: No space left on device
${allFailed}`,
      'Broker 2 exited: disk full (/data/recovery-point-offset-checkpoint)',
    ],
    [
      "ZooKeeper's ACLs reject it, and no line has its id",
      `${line(1, fatal)}
org.apache.zookeeper.KeeperException$NoAuthException: KeeperErrorCode = NoAuth for /brokers/ids
${line(2, 'INFO Session: 0x101a73e679c000a closed', 'org.apache.zookeeper.ZooKeeper')}`,
      'An unidentified broker failed to start: not authorized in ZooKeeper',
    ],
    [
      'only one line is available',
      line(1, 'ERROR Exiting Kafka due to fatal exception during startup.', 'kafka.Kafka$'),
      'An unidentified broker failed to start',
    ],
    [
      'the JVM terminates it, in lines without a timestamp',
      `${started}
java.lang.OutOfMemoryError: Java heap space
Terminating due to java.lang.OutOfMemoryError: Java heap space
${line(39, 'INFO starting')}
${line(40, 'INFO [KafkaServer id=2] started')}`,
      'Broker 2 exited: out of memory',
    ],
    [
      'the JVM fails to start, next to another container',
      `zookeeper_1  | 2018-07-17 03:51:34,565 [myid:] - INFO  [main:NIOServerCnxnFactory@89] - binding to port 0.0.0.0/0.0.0.0:2181
kafka_1      | # There is insufficient memory for the Java Runtime Environment to continue.`,
      'An unidentified broker failed to start: the operating system refused it memory, a memory mapping or a thread',
    ],
  ])('%s', async (_, text, title) => {
    expect(await titles(text)).toEqual([title])
  })

  it('is no maintenance if it stopped cleanly before', async () => {
    const text = `${started}
${line(10, 'INFO [KafkaServer id=2] shutting down')}
${line(11, 'INFO [KafkaServer id=2] shut down completed')}
${line(20, 'INFO starting')}
${line(21, fatal)}
java.lang.IllegalArgumentException: Value not specified for key 'hunter2' in JAAS config`
    expect(await titles(text)).toEqual([
      "Broker 2 stopped cleanly, then failed to start: Value not specified for key '[hidden]' in JAAS config",
    ])
    expect(JSON.stringify(await analyzeInput(text))).not.toMatch(/hunter2|maintenance/)
  })

  it('is not lost if it survives an OutOfMemoryError', async () => {
    const thread =
      'Exception: java.lang.OutOfMemoryError thrown from the UncaughtExceptionHandler in thread "network-0"'
    const { incidents, verdict } = await analyzeInput(`${started}\n${thread}\n${line(50, 'INFO [KafkaServer id=2] x')}`)
    expect(incidents).toEqual([])
    expect(verdict).toBe('Broker 2: out of memory; these logs show no loss of a node')
  })
})

describe('the log of an application', () => {
  const client = (second: number, node: number): string =>
    `2024-01-25T15:08:${second}.499Z WARN 1792 --- [ad | producer-1] o.a.k.c.NetworkClient : [Producer clientId=producer-1] Connection to node ${node} (localhost/127.0.0.1:54760) could not be established. Broker may not be available.`
  it('yields no loss of a broker', async () => {
    const text = Array.from({ length: 20 }, (_, i) => client(20 + i, i % 2 === 0 ? 0 : -1)).join('\n')
    const { incidents, verdict, files } = await analyzeInput(`${text}\njava.lang.OutOfMemoryError: Java heap space`)
    expect(incidents).toEqual([])
    expect(verdict).toBe('No loss of a node found in the log of a client, which could not reach broker 0')
    expect(files[0]?.roles).toEqual(['client'])
  })
})

describe('sessions of clients', () => {
  const server = 'org.apache.zookeeper.server.ZooKeeperServer'
  const closed = line(10, 'INFO Processed session termination for sessionid: 0x153d09409ca0002', server)
  const expired = (ms: number): string =>
    line(34, `INFO Expiring session 0x153d09409ca0001, timeout of ${ms}ms exceeded`, server)
  it('are separate incidents if one was closed and one expired', async () => {
    expect(await titles(`${closed}\n${expired(30_000)}`)).toEqual([
      'Session 0x153d09409ca0002 was closed by its owner',
      'Session 0x153d09409ca0001 expired (owner unknown)',
    ])
  })
  it('are ignored if they belong to an exporter', async () => {
    expect(await titles(expired(9_001))).toEqual([])
  })
})

describe('a topic that is deleted', () => {
  const offline =
    'INFO [Controller id=0 epoch=1] Partition orders-0 state changed to (Leader:-1,ISR:0,LeaderEpoch:1,ControllerEpoch:1) after removing replica 0 from the ISR as part of transition to OfflineReplica'
  const deleted = 'INFO [Topic Deletion Manager 0] Deletion of topic orders successfully completed'
  it('is not reported as offline', async () => {
    const lost = line(5, offline, 'state.change.logger')
    expect((await analyzeInput(lost)).leaderless).toHaveLength(1)
    expect(
      (await analyzeInput(`${lost}\n${line(6, deleted, 'kafka.controller.TopicDeletionManager')}`)).leaderless,
    ).toEqual([])
  })
})

describe('a log that ZooKeeper and a broker write together', () => {
  it('does not report their staggered start as a loss', async () => {
    const { out } = await run(['--time-zone=UTC', join(import.meta.dirname, '../../fixtures/logs/one-file')])
    expect(out).toContain('  1. 05:50:04.661  Broker 0 was stopped cleanly\n')
    expect(out).not.toContain('crashed')
  })
})

describe('a broker that was stopped twice', () => {
  it('has two incidents, even if no log shows the start in between', async () => {
    const stop = (day: number): string =>
      [
        'Terminating process due to signal SIGTERM',
        '[KafkaServer id=2] shutting down',
        '[KafkaServer id=2] shut down completed',
      ]
        .map((text, i) => `[2026-11-${day} 10:00:0${i},000] INFO ${text} (kafka.server.KafkaServer)`)
        .join('\n')
    const { incidents } = await analyzeInput(`${stop(10)}\n${stop(28)}`)
    expect(incidents.map(({ title, figures }) => [title, figures])).toEqual([
      ['Broker 2 was stopped cleanly', {}],
      ['Broker 2 was stopped cleanly', {}],
    ])
  })
})

it('claims no wait for a former leader if only its own log shows the handover', async () => {
  const change = (second: number, text: string) => line(second, `INFO [Broker id=3] ${text}`, 'state.change.logger')
  const server = (second: number, text: string) =>
    line(second, `INFO [BrokerServer id=3] ${text}`, 'kafka.server.BrokerServer')
  const log = [
    change(
      4,
      'Leader orders-2 with topic id Some(diE0ihC-Q7Gm4rppOaNOZA) starts at leader epoch 0 from offset 0 with partition epoch 0, high watermark 0, ISR [3,1,2], adding replicas [] and removing replicas [] . Previous leader None and previous leader epoch was -1.',
    ),
    server(20, 'shutting down'),
    change(
      20,
      'Follower orders-2 starts at leader epoch 1 from offset 13 with partition epoch 1 and high watermark 12. Current leader is 1. Previous leader Some(1) and previous leader epoch was 1.',
    ),
    server(23, 'shut down completed'),
    server(34, 'Starting broker'),
    line(
      40,
      'ERROR Encountered fatal fault: Error starting LogManager',
      'org.apache.kafka.server.fault.ProcessTerminatingFaultHandler',
    ),
  ]
  const { incidentReports } = await analyzeInput(log.join('\n'))
  expect(incidentReports.map(({ topics }) => topics)).toEqual([[]])
})

describe('a failure at INFO', () => {
  const refused = (second: number): string =>
    line(
      second,
      `INFO [SocketServer listenerType=BROKER, nodeId=2] Failed authentication with /192.0.2.12 (channelId=192.0.2.11:9092-192.0.2.12:5172${second}-3) (Unexpected Kafka request of type METADATA during SASL handshake.)`,
      'org.apache.kafka.common.network.Selector',
    )

  it('is quoted in the verdict if it repeats', async () => {
    const { verdict, repeatedFailures } = await analyzeInput([2, 3, 4].map(refused).join('\n'))
    expect(repeatedFailures).toMatchObject([{ text: 'A failure was logged 3 times', proof: [{ line: 1 }] }])
    expect(verdict).toMatch(
      /^A failure was logged 3 times, at .*"Failed authentication .* SASL handshake\.\)"\. No loss/,
    )
  })

  const deleted = ['log', 'offset index', 'time index'].flatMap((file) =>
    [5, 6, 7, 8].map((second) =>
      line(second, `INFO Failed to delete ${file} /data/t-0/${second}.deleted because it does not exist.`),
    ),
  )

  it('is not shown if it is routine', async () => {
    const { verdict, repeatedFailures } = await analyzeInput(deleted.join('\n'))
    expect([verdict, repeatedFailures]).toEqual(['No loss of a node found in these logs', []])
  })

  it('comes before more frequent failures if it is a refused client', async () => {
    const others = deleted.map((text) => text.replace('it does not exist', 'it is busy'))
    const { verdict, repeatedFailures } = await analyzeInput([...[2, 3, 4].map(refused), ...others].join('\n'))
    expect(verdict).toContain('Failed authentication')
    expect(repeatedFailures).toHaveLength(3)
  })

  it('is not shown if it is rare', async () => {
    expect((await run(['-'], [2, 3].map(refused).join('\n'))).out).not.toContain('Failed authentication')
  })

  it('is shown beside an incident, and not as its cause', async () => {
    const { out } = await run(['-'], [started, ...[2, 3, 4].map(refused), allFailed].join('\n'))
    expect(out).toContain('A failure was logged 3 times')
    expect(out).not.toContain('kept logging')
  })
})

it.each(['--summary', '--format=text', '--format=json', '--format=markdown', '--format=html'])(
  '%s never quotes the advice to remove data without its condition',
  async (format) => {
    const text = `${line(1, 'ERROR Exiting Kafka due to fatal exception', 'kafka.Kafka$')}
kafka.common.InconsistentNodeIdException: Configured node.id 1001 doesn't match stored node.id 1017 in meta.properties. If you moved your data, make sure your configured controller.id matches. If you intend to create a new broker, you should remove all data in your data directories (log.dirs).`
    const out = (await run([format, '-'], text)).out.replace(/\s+/g, ' ')
    expect(out).toContain('match stored')
    expect(out).not.toMatch(/(?<!create a new broker, you should )remove all data/)
  },
)

it.each([
  ['17:30', true],
  ['17:45', false],
])('a stop at 17:25 with a start at %s is maintenance: %s', async (time, isMaintenance) => {
  const stop = [
    line(10, 'INFO [KafkaServer id=2] shutting down'),
    line(11, 'INFO [KafkaServer id=2] shut down completed'),
  ]
  const start = [line(20, 'INFO starting'), line(21, 'INFO [KafkaServer id=2] started')]
  const peer = line(
    0,
    'INFO [Partition orders-0 broker=2] ISR updated to 2,3 and version updated to 2',
    'kafka.cluster.Partition',
  )
  const log = [peer, started, ...stop, ...start.map((text) => text.replace('17:25', time))]
  expect((await run(['-'], log.join('\n'))).out.includes('aintenance')).toBe(isMaintenance)
})

it.each([
  ['logs an error and stays out of an ISR', true, false, false],
  ['logs an error and rejoins', true, true, true],
  ['logs no error, and no line shows its rejoining', false, false, true],
])('a restart of a broker that %s', async (_, hasError, rejoins, isMaintenance) => {
  const isr = (second: number, ids: string): string =>
    line(
      second,
      `INFO [Controller id=2 epoch=1] Changed partition orders-0 from OnlinePartition to OnlinePartition with state LeaderAndIsr(leader=3, leaderEpoch=1, isr=List(${ids}), zkVersion=${second})`,
      'state.change.logger',
    )
  const log = [
    started,
    isr(2, '3, 2'),
    line(10, 'INFO [KafkaServer id=2] shutting down'),
    isr(10, '3'),
    line(11, 'INFO [KafkaServer id=2] shut down completed'),
    line(20, 'INFO starting'),
    line(21, 'INFO [KafkaServer id=2] started'),
    ...(hasError ? [line(22, 'ERROR [Broker id=2] Topic ID in memory does not match', 'state.change.logger')] : []),
    ...(rejoins ? [isr(25, '3, 2')] : []),
  ]
  const { out } = await run(['--summary', '-'], log.join('\n'))
  expect(out).toContain('Restart of broker 2')
  expect(out.includes('aintenance')).toBe(isMaintenance)
})

it("keeps the case of a partition's name in the verdict", async () => {
  const text =
    'WARN Unexpected exception thrown when cleaning log Log(). Marking its partition (userPrices-0) as uncleanable'
  const { out } = await run(['--summary', '-'], `${started}\n${line(2, text, 'kafka.log.LogCleaner')}`)
  expect(out).toContain('BROKER 2: the log cleaner marked userPrices-0 uncleanable')
})

it.each([
  ['INFO [RaftManager id=1] Node 100 disconnected.', false],
  ['INFO [MetadataLoader id=1] The loader is still catching up.', false],
  ['INFO [ReplicaFetcher replicaId=1, leaderId=2, fetcherId=0] Node 2 disconnected.', false],
  ['INFO [KafkaServer id=1] Connecting to zookeeper on zk1:2181', true],
])('for the line "%s", a ZooKeeper log is missed: %s', async (text, isMissed) => {
  const { out } = await run(['-'], line(1, text, 'org.apache.kafka.clients.NetworkClient'))
  expect(out.includes('no ZooKeeper log')).toBe(isMissed)
})

it.each([
  ['[BrokerLifecycleManager id=1] Shutting down because we were unable to register with the controller quorum.', true],
  [
    '[BrokerServer id=1] Received a fatal error while waiting for the controller to acknowledge that we are caught up',
    true,
  ],
  ['[BrokerServer id=1] Received a fatal error while waiting for all of the authorizer futures to be completed', false],
])('the error "%s" is a wait for the controllers: %s', async (text, isWait) => {
  const { verdict } = await analyzeInput(line(1, `ERROR ${text}`, 'kafka.server.BrokerServer'))
  expect(verdict).toMatch(isWait ? /^A starting node gave up waiting for the controllers/ : /^1 unrecognized error/)
})

it.each([
  ['Kafka server is still starting up, cannot shut down!', 'failed to start: a signal ended its start'],
  ['The scheduler is broken', 'exited: Fatal error during KafkaServer shutdown: The scheduler is broken'],
])('without the lines of the start, a shutdown that fails with "%s" is reported as "%s"', async (reason, title) => {
  const log = [
    line(3, 'INFO Terminating process due to signal SIGTERM'),
    line(3, 'ERROR [KafkaServer id=2] Fatal error during KafkaServer shutdown.'),
    `java.lang.IllegalStateException: ${reason}`,
    line(3, 'ERROR Halting Kafka.'),
  ]
  expect(await titles(log.join('\n'))).toEqual([expect.stringContaining(title)])
})
