import { describe, expect, it } from 'vitest'
import type { DiskProblem } from '../../../../src/engine/subjects/brokers/disk-problem.ts'
import type { LogEvent } from '../../../../src/model/facts/log-event.ts'
import { parseText } from '../../../collect/logs/lines.ts'
import { logsOf } from '../../../../testbed/scenes/logs.ts'
import { running } from '../../../support/restarts.ts'
import { nextLifecycles } from '../../../../src/engine/tracking/server-lifecycle/lifecycles.ts'
import { judge } from '../../../../src/engine/judgement.ts'

const day = Date.UTC(2026, 11, 22)

/** Parses lines of the form `10:00:00 ERROR message (logger)`. Indented lines belong to a stack trace. */
function eventsOf(lines: string, file = 'kafka2/server.log'): readonly LogEvent[] {
  const text = lines.replace(/^(\d\d:\d\d:\d\d) /gm, '[2026-12-22 $1,000] ').replace(/^ {2}/gm, '')
  return parseText(`${text}\n`, { file, noise: false }).events
}

const down = { silent: { 2: 'refused', 3: 'refused' } } as const

/** Brokers 2 and 3 are down when the lines are read. */
function exitCausesOf(events: readonly LogEvent[], disks: readonly DiskProblem[] = []) {
  const { state } = running()
    .poll(500, down)
    .receives('logs', logsOf({ newest: events }))
  const lives = nextLifecycles({ ...state, judgement: { ...state.judgement, disks } })
  return Object.fromEntries(judge(state.view, { ...state.history, lives }, state.at).exitCauses)
}

const ran = `09:00:00 INFO [KafkaServer id=2] started (kafka.server.KafkaServer)
09:59:00 INFO [BrokerServer id=2] Starting broker (kafka.server.BrokerServer)`
const fatal = '10:00:00 ERROR Fatal error during KafkaServer startup. Prepare to shutdown (kafka.server.KafkaServer)'
const fatalOf = (id: number): string => fatal.replace('Fatal', `[KafkaServer id=${id}] Fatal`)

/** Recorded from real brokers that were made to exit in these ways. */
const recorded = [
  [
    'its port is taken, 2.6.0',
    `${fatalOf(2)}
  org.apache.kafka.common.KafkaException: Socket server failed to bind to 127.0.0.1:25208: Address already in use.
10:00:02 ERROR Exiting Kafka. (kafka.server.KafkaServerStartable)`,
    'port_taken',
    '127.0.0.1:25208',
  ],
  [
    'its port is taken, 4.1.1',
    `09:59:58 ERROR Unable to start acceptor for PLAINTEXT (kafka.network.DataPlaneAcceptor)
  org.apache.kafka.common.KafkaException: Socket server failed to bind to 127.0.0.1:48863: Address already in use.
10:00:00 ERROR [BrokerServer id=2] Fatal error during broker startup. Prepare to shutdown (kafka.server.BrokerServer)
  java.lang.RuntimeException: Received a fatal error while waiting for all of the SocketServer Acceptors to be started`,
    'port_taken',
    '127.0.0.1:48863',
  ],
  [
    'its disk belongs to another cluster, 2.6.0',
    `${fatal}
  kafka.common.InconsistentClusterIdException: The Cluster ID h3jw6X doesn't match stored clusterId Some(AAAA) in meta.properties.`,
    'wrong_disk',
    "The Cluster ID h3jw6X doesn't match stored clusterId Some(AAAA) in meta.properties.",
  ],
  [
    'its disk belongs to another cluster, 3.9.1',
    `${fatal}
  java.lang.RuntimeException: Invalid cluster.id in: /data/meta.properties. Expected bqMD, but read AAAA`,
    'wrong_disk',
    'Invalid cluster.id in: /data/meta.properties. Expected bqMD, but read AAAA',
  ],
  [
    'its disk belongs to another cluster, 4.1.1: it keeps running, but the quorum rejects it',
    `10:00:00 ERROR [RaftManager id=2] Unexpected error INCONSISTENT_CLUSTER_ID in VOTE response: InboundResponse(correlationId=2) (org.apache.kafka.raft.KafkaRaftClient)`,
    'wrong_disk',
    'Unexpected error INCONSISTENT_CLUSTER_ID in VOTE response: InboundResponse(correlationId=2)',
  ],
  [
    'its disk belongs to another broker, 2.6.0',
    `${fatal}
  kafka.common.InconsistentBrokerIdException: Configured broker.id 2 doesn't match stored broker.id 7 in meta.properties.`,
    'wrong_disk',
    "Configured broker.id 2 doesn't match stored broker.id 7 in meta.properties.",
  ],
  [
    'its disk belongs to another broker, 4.1.1',
    `10:00:00 ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)
  java.lang.RuntimeException: Stored node id 7 doesn't match previous node id 2 in /data/meta.properties.`,
    'wrong_disk',
    "Stored node id 7 doesn't match previous node id 2 in /data/meta.properties.",
  ],
  [
    'it has too little memory, 2.6.0 and 3.9.1',
    `${fatalOf(2)}
  java.lang.OutOfMemoryError: Java heap space`,
    'out_of_memory',
    'OutOfMemoryError: Java heap space',
  ],
  [
    'it has too little memory, 4.1.1',
    `10:00:00 ERROR Encountered fatal fault: Error starting LogManager (org.apache.kafka.server.fault.ProcessTerminatingFaultHandler)
  java.lang.OutOfMemoryError: Java heap space`,
    'out_of_memory',
    'Error starting LogManager: OutOfMemoryError: Java heap space',
  ],
  [
    'the JVM terminates it on an OutOfMemoryError',
    `10:00:00 INFO [BrokerServer id=2] Starting broker (kafka.server.BrokerServer)
Terminating due to java.lang.OutOfMemoryError: Java heap space`,
    'out_of_memory',
    'Terminating due to OutOfMemoryError: Java heap space',
  ],
  [
    'its open file limit is too low, 3.9.1',
    `${fatalOf(2)}
  org.apache.kafka.common.KafkaException: java.io.IOException: Too many open files`,
    'too_many_files',
    'Too many open files',
  ],
  [
    'a config value is not a number',
    `10:00:00 ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)
  org.apache.kafka.common.config.ConfigException: Invalid value abc for configuration log.retention.hours: Not a number of type INT`,
    'wrong_setting',
    'Invalid value abc for configuration log.retention.hours: Not a number of type INT',
  ],
  [
    'its disk is read-only, 3.9.1',
    `09:59:57 ERROR Disk error while locking directory /data (org.apache.kafka.storage.internals.log.LogDirFailureChannel)
  java.nio.file.FileSystemException: /data/.lock: Read-only file system
10:00:00 ERROR Shutdown broker because all log dirs in /data have failed (kafka.log.LogManager)`,
    'disk_failed',
    '/data',
  ],
  [
    'its disk is full',
    `09:59:57 ERROR Error while appending records to big-0 in dir /data (org.apache.kafka.storage.internals.log.LogDirFailureChannel)
  java.io.IOException: No space left on device
10:00:00 ERROR Shutdown broker because all log dirs in /data have failed (kafka.log.LogManager)`,
    'disk_full',
    '/data',
  ],
  [
    'its disk is full when it starts, 4.1.1',
    `09:59:58 ERROR Error while writing partition metadata file /data/m/partition.metadata (org.apache.kafka.storage.internals.log.LogDirFailureChannel)
  java.io.IOException: No space left on device
10:00:00 ERROR Encountered fatal fault: caught exception (org.apache.kafka.server.fault.ProcessTerminatingFaultHandler)
  java.io.UncheckedIOException: Error while writing the Quorum status from the file /data/m/quorum-state
  Caused by: java.io.IOException: No space left on device`,
    'disk_full',
    '/data/m/partition.metadata',
  ],
] as const

describe("the exit cause from a broker's log", () => {
  it.each(recorded)('%s', (_, lines, cause, detail) => {
    const events = eventsOf(`${ran}\n${lines}`)
    expect(exitCausesOf(events)).toMatchObject({ 2: { cause, detail } })
    expect(exitCausesOf(events)[2]?.at).toBeGreaterThanOrEqual(day + 35_990_000)
  })

  it.each(recorded.slice(0, 2))('is cleared by a successful start: %s', (_, lines) => {
    const started = '10:05:00 INFO [KafkaServer id=2] started (kafka.server.KafkaServer)'
    expect(exitCausesOf(eventsOf(`${ran}\n${lines}\n${started}`))).toEqual({})
  })

  it.each([
    [
      'it has the id of a running broker',
      `${fatalOf(1)}
  org.apache.zookeeper.KeeperException$NodeExistsException: KeeperErrorCode = NodeExists`,
    ],
    [
      "while running, it contacted a controller that has another cluster's disk",
      `10:00:00 INFO [KafkaRaftServer nodeId=2] Kafka Server started (kafka.server.KafkaRaftServer)
10:00:01 ERROR [RaftManager id=2] Unexpected error INCONSISTENT_CLUSTER_ID in BEGIN_QUORUM_EPOCH response: InboundResponse(correlationId=2) (org.apache.kafka.raft.KafkaRaftClient)`,
    ],
    [
      'it received SIGTERM',
      '10:00:00 INFO Terminating process due to signal SIGTERM (org.apache.kafka.common.utils.LoggingSignalHandler)',
    ],
  ])('unknown: %s', (_, lines) => {
    expect(exitCausesOf(eventsOf(`${ran}\n${lines}`))).toEqual({})
  })
})

describe('a failed start', () => {
  const failure = (error: string): string => `${fatalOf(2)}\n  ${error}`
  const lostAndFound = failure('org.apache.kafka.common.KafkaException: Found directory /data/lost+found')
  const exitAfter = (lines: string) => exitCausesOf(eventsOf(`${ran}\n${lines}`))[2]

  it.each([
    [lostAndFound, 'start_failed', 'Found directory /data/lost+found'],
    [
      `${lostAndFound}\n10:00:09 ERROR Exiting Kafka. (kafka.server.KafkaServerStartable)`,
      'start_failed',
      'Found directory /data/lost+found',
    ],
    [
      failure("java.lang.IllegalArgumentException: Value not specified for key 'hunter2' in JAAS config"),
      'start_failed',
      "Value not specified for key '[hidden]' in JAAS config",
    ],
    [failure(`java.lang.RuntimeException: \` ${'x'.repeat(900)}`), 'start_failed', `' ${'x'.repeat(227)}…`],
    [
      failure('org.apache.zookeeper.KeeperException$NodeExistsException: KeeperErrorCode = NodeExists'),
      'id_in_use',
      'KeeperErrorCode = NodeExists',
    ],
    [failure('kafka.zookeeper.ZooKeeperClientTimeoutException: Timed out'), 'quorum_timeout', 'Timed out'],
    [
      `09:59:57 ERROR Disk error while locking directory /data (kafka.server.LogDirFailureChannel)
  java.nio.file.AccessDeniedException: /data/.lock
10:00:00 ERROR Shutdown broker because all log dirs in /data have failed (kafka.log.LogManager)`,
      'start_failed',
      'Disk error while locking directory /data: AccessDeniedException: /data/.lock',
    ],
    [
      `09:00:10 ERROR Uncaught exception in thread 'kafka-scheduler-3': (org.apache.kafka.common.utils.KafkaThread)
  java.lang.OutOfMemoryError: Java heap space
10:00:00 ERROR Exiting Kafka. (kafka.server.KafkaServerStartable)`,
      'start_failed',
      'Exiting Kafka.',
    ],
  ])('has the message of its first fatal line (%#)', (lines, cause, detail) => {
    expect(exitAfter(lines)).toMatchObject({ cause, detail, failedStartAt: day + 36_000_000 })
  })

  it('hides what the JAAS parser quotes', () => {
    expect(
      exitAfter(failure('java.io.IOException: Configuration Error: Line 3: expected [option key], found [hunter2]'))
        ?.detail,
    ).toBe('Configuration Error:[hidden]')
  })

  it('is not reported if SIGTERM cancelled the start', () => {
    const signal =
      '09:59:59 INFO Terminating process due to signal SIGTERM (org.apache.kafka.common.utils.LoggingSignalHandler)'
    const exiting = '10:00:01 ERROR Exiting Kafka due to fatal exception during startup. (kafka.Kafka$)'
    expect(
      exitAfter([signal, failure('java.util.concurrent.CancellationException'), exiting].join('\n')),
    ).toBeUndefined()
  })

  it('does not inherit the cause of the attempt before it', () => {
    const next = lostAndFound.replace('10:00:00', '10:00:20')
    expect(exitAfter(`${recorded[0][1]}\n${next}`)).toMatchObject({
      cause: 'start_failed',
      failedStartAt: day + 36_020_000,
    })
  })

  it('says nothing about a broker that has responded since', () => {
    const logs = logsOf({ newest: eventsOf(`${ran}\n${lostAndFound}`) })
    expect(running().receives('logs', logs).poll(60_000).poll(500, down).state.judgement.exitCauses.size).toBe(0)
  })
})

describe('the broker that a log file belongs to', () => {
  const [, lines] = recorded[3]

  it('is unknown if no line has a broker id, or if the ids differ', () => {
    expect(exitCausesOf(eventsOf(lines))).toEqual({})
    expect(exitCausesOf(eventsOf(`${ran}\n${ran.replaceAll('id=2', 'id=3')}\n${lines}`))).toEqual({})
  })

  it('comes from other lines of the same file, not from the next file', () => {
    const other = eventsOf(ran.replaceAll('id=2', 'id=3'), 'kafka3/server.log')
    expect(Object.keys(exitCausesOf([...eventsOf(`${ran}\n${lines}`), ...other]))).toEqual(['2'])
  })
})

describe('the exit cause from the last disk report', () => {
  const disk = { broker: 2, path: '/data', usableBytes: 0, totalBytes: 1, seenAt: 5 } as const

  it.each([
    ['the only directory was full', { ...disk, state: 'full', brokerExitAt: day }, 'disk_full'],
    ['the only directory failed', { ...disk, state: 'failed', brokerExitAt: day }, 'disk_failed'],
    ['none if another directory was left', { ...disk, state: 'full' }, undefined],
  ] as const)('%s', (_, problem, cause) => {
    expect(exitCausesOf([], [problem])).toEqual(cause === undefined ? {} : { 2: { cause, at: day, detail: '/data' } })
  })

  it('none if the broker received SIGTERM', () => {
    const stopped = eventsOf(
      `${ran}\n10:00:00 INFO Terminating process due to signal SIGTERM (org.apache.kafka.common.utils.LoggingSignalHandler)`,
    )
    expect(exitCausesOf(stopped, [{ ...disk, state: 'full', brokerExitAt: day }])).toEqual({})
  })
})

describe('a start that fails on a memory-mapped file', () => {
  const sigbus = 'a fault occurred in a recent unsafe memory access operation in compiled Java code'
  const start = (
    minute: string,
  ) => `10:${minute}:00 INFO [BrokerServer id=2] Starting broker (kafka.server.BrokerServer)
10:${minute}:02 ERROR [BrokerServer id=2] Fatal error during broker startup. Prepare to shutdown (kafka.server.BrokerServer)
  java.lang.InternalError: ${sigbus}`
  const full = `09:00:00 INFO [KafkaServer id=2] started (kafka.server.KafkaServer)
10:00:00 ERROR Error while appending records to t-0 in dir /data (org.apache.kafka.storage.internals.log.LogDirFailureChannel)
  java.io.IOException: No space left on device
10:00:01 ERROR Shutdown broker because all log dirs in /data have failed (kafka.log.LogManager)`

  it('keeps the cause if the broker has exited on a full disk, however often it is restarted', () => {
    expect(exitCausesOf(eventsOf([full, start('01'), start('09')].join('\n')))).toMatchObject({
      2: { cause: 'disk_full', detail: '/data', error: expect.stringContaining(sigbus) as unknown },
    })
  })

  it('is reported as a failed start with its error if no full disk came before it', () => {
    expect(exitCausesOf(eventsOf(start('01')))).toMatchObject({
      2: { cause: 'start_failed', detail: `InternalError: ${sigbus}` },
    })
  })
})
