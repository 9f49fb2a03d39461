import { describe, expect, it } from 'vitest'
import { analyzeInput, run } from '../../../testbed/exporter/analyze.ts'

// An excerpt proves only what its lines say.

const line = (second: number, text: string, logger = 'kafka.server.KafkaServer'): string =>
  `[2026-11-22 17:25:${String(second).padStart(2, '0')},000] ${text} (${logger})`
const analyzed = (...lines: readonly string[]) => analyzeInput(`${lines.join('\n')}\n`)
const titlesOf = async (...lines: readonly string[]): Promise<string[]> =>
  (await analyzed(...lines)).incidentReports.map(({ title }) => title)

const started = (second: number): string => line(second, 'INFO [KafkaServer id=1] started')
const signal = line(10, 'INFO Terminating process due to signal SIGTERM')
const shuttingDown = line(10, 'INFO [KafkaServer id=1] shutting down')
const stopping = [signal, shuttingDown, line(10, 'INFO [KafkaServer id=1] Starting controlled shutdown')]
const stopped = line(14, 'INFO [KafkaServer id=1] shut down completed')
const restart = [line(40, 'INFO starting'), started(45)]
const leads = (isr: string): string =>
  line(1, `INFO [Broker id=1] Leader a-0 starts at leader epoch 0 from offset 0 with high watermark 0 ISR [${isr}]`)

describe('the restart of the one broker whose log is there', () => {
  it.each<[reason: string, lines: string[], kind: string]>([
    ['no line shows the size of the cluster', [], 'maintenance'],
    [
      'it replicates from another',
      [line(1, 'INFO [ReplicaFetcher replicaId=1, leaderId=2, fetcherId=0] Starting')],
      'maintenance',
    ],
    ['another replica is in sync', [leads('1,2')], 'maintenance'],
    ['it is the only in-sync replica', [leads('1')], 'outage'],
  ])('%s', async (_reason, lines, kind) => {
    const { incidentReports } = await analyzed(started(0), ...lines, ...stopping, stopped, ...restart)
    expect(incidentReports.map((report) => [report.kind, report.impact !== null])).toEqual([[kind, kind === 'outage']])
  })
})

describe('a stop', () => {
  const unfinished = 'Broker 1 began to shut down (no line shows that it finished)'
  const request = line(10, 'INFO [Controller id=2] Shutting down broker 1', 'kafka.controller.KafkaController')
  const removal = line(12, 'INFO [Controller id=2] Broker failure callback for 1', 'kafka.controller.KafkaController')
  const failure = line(12, 'WARN [KafkaServer id=1] Proceeding to do an unclean shutdown as all the attempts failed')
  it.each<[reason: string, lines: string[], title: string, cause: string]>([
    ['completed', [...stopping, stopped], 'Broker 1 stopped cleanly', 'clean_stop'],
    ['the log ends first', [leads('1'), ...stopping, line(30, 'INFO Waiting')], unfinished, 'unknown'],
    ['the next start comes first', [...stopping, ...restart], unfinished, 'unknown'],
    ['the controller saw only the request', [request], unfinished, 'unknown'],
    ['the controller saw the broker leave', [request, removal], 'Broker 1 stopped cleanly', 'clean_stop'],
    [
      'its handover failed',
      [...stopping, failure, stopped],
      'Broker 1 stopped after a failed controlled shutdown',
      'clean_stop',
    ],
    [
      'it ends a failed start',
      [shuttingDown, stopped, line(14, 'ERROR Exiting Kafka.')],
      'Broker 1 failed to start',
      'crash',
    ],
  ])('%s', async (_reason, lines, title, cause) => {
    expect((await analyzed(...lines)).incidentReports).toMatchObject([{ title, impact: null, servers: [{ cause }] }])
  })
})

describe('"Shrinking ISR"', () => {
  const partition = (second: number, text: string): string =>
    line(second, `INFO [Partition a-0 broker=1] ${text}`, 'kafka.cluster.Partition')
  const shrink = (second: number): string =>
    partition(second, 'Shrinking ISR from 1,2 to 1. Leader: (highWatermark: 4)')
  it.each<[reason: string, next: string[], hasLeft: boolean]>([
    ['accepted', [partition(50, 'ISR updated to 1 and version updated to 4')], true],
    ['followed by an expansion from the smaller ISR', [partition(55, 'Expanding ISR from 1 to 1,2')], true],
    ['refused', [partition(50, 'Cached zkVersion [3] not equal to that in zookeeper, skip updating ISR')], false],
    ['repeated', [shrink(55)], false],
    ['unanswered', [], false],
  ])('%s', async (_reason, next, hasLeft) => {
    const { otherChanges } = await analyzed(...stopping, stopped, ...restart, shrink(50), ...next)
    expect(otherChanges.some(({ text }) => text.startsWith('broker 2 left the ISR'))).toBe(hasLeft)
  })
})

describe('an expired session', () => {
  const client = (second: number, text: string): string => line(second, text, 'org.apache.zookeeper.ClientCnxn')
  const session = (second: number, id: string): string =>
    client(
      second,
      `INFO Session establishment complete on server zk/192.0.2.1:2181, sessionid = ${id}, negotiated timeout = 18000`,
    )
  const expired = client(30, 'WARN Unable to reconnect to ZooKeeper service, session 0x17 has expired')
  const conflict = line(
    31,
    "ERROR Error while creating ephemeral at /brokers/ids/1, node already exists and owner '23'",
  )
  it('is not reported as a crash of the client that logs it', async () => {
    const { incidents, verdict } = await analyzed(expired, session(31, '0x18'), conflict)
    expect(incidents).toEqual([])
    expect(verdict).toMatch(/^A node may have been lost/)
  })
  it('does not end with a new session that fails to register', async () => {
    const timedOut = client(
      10,
      'WARN Client session timed out, have not heard from server in 12000ms for sessionid 0x17',
    )
    const noRoute = client(12, 'INFO Socket error occurred: zk/192.0.2.1:2181: No route to host')
    const cut = [started(0), session(0, '0x17'), timedOut, noRoute, expired, session(31, '0x18')]
    expect((await analyzed(...cut)).incidents).toMatchObject([{ nodes: [1], until: '2026-11-22T17:25:31.000Z' }])
    expect((await analyzed(...cut, conflict)).incidents).toMatchObject([{ nodes: [1], until: null }])
  })
})

describe('a failed log directory', () => {
  const error = line(5, 'ERROR Error while appending records to a-0 in dir /data', 'kafka.server.LogDirFailureChannel')
  const offline = line(5, 'WARN Stopping serving logs in dir /data', 'kafka.log.LogManager')
  const halt = line(5, 'ERROR Shutdown broker because all log dirs in /data have failed', 'kafka.log.LogManager')
  it.each([
    [
      'java.io.IOException: Auf dem Gerät ist kein Speicherplatz mehr verfügbar',
      'Auf dem Gerät ist kein Speicherplatz',
    ],
    ['java.nio.file.NoSuchFileException: /data/a-0/0.log', 'NoSuchFileException: /data/a-0/0.log'],
  ])('is reported with its exception: %s', async (exception, quoted) => {
    expect((await titlesOf(started(0), error, exception, offline, halt))[0]).toContain(quoted)
    expect((await titlesOf(started(0), error, exception, offline))[0]).toContain(`broker 1 failed (${quoted}`)
    expect((await run(['--summary', '-'], `${error}\n${exception}\n`)).out).toContain(quoted)
  })
  it.each([
    ['Quarkus', '[org.apa.kaf.sto.int.log.LogDirFailureChannel] (handler-1)', ': '],
    ['a log shipper', 'kafka.server.LogDirFailureChannel -', '\\n'],
    ['rsyslog', '[main] [k.s.LogDirFailureChannel]', '#012'],
  ])('is recognized with the exception on the same line: %s', async (_layout, head, joint) => {
    const message = `Error while appending records to a-0 in dir /data${joint}java.io.IOException: No space left on device`
    const { troubles, unrecognizedErrors } = await analyzed(`2026-11-22 17:25:05,000 ERROR ${head} ${message}`)
    expect(troubles.map(({ text }) => text)).toEqual([expect.stringContaining('disk full (/data)')])
    expect(unrecognizedErrors.lines).toBe(0)
  })
})

describe('a ZooKeeper server', () => {
  const quorum = (second: number, text: string): string =>
    line(second, text, 'org.apache.zookeeper.server.quorum.QuorumPeer')
  const failedStart = (second: number): string[] => [
    quorum(second, 'INFO Starting quorum peer, myid=1'),
    quorum(second, 'ERROR Unable to load database on disk'),
    'java.io.EOFException',
  ]
  const why = 'failed to start: Unable to load database on disk: java.io.EOFException'
  const identified = quorum(0, 'INFO Closing the connection to 2, my id = 1')
  it.each<[reason: string, lines: string[], titles: string[]]>([
    ['fails to start twice', [identified, ...failedStart(20), ...failedStart(40)], [`ZooKeeper server 1 ${why}`]],
    ['fails to start, and no line has its id', failedStart(20).slice(1), [`An unidentified ZooKeeper server ${why}`]],
    ['loses only its listener', [identified, quorum(20, "ERROR As I'm leaving the listener thread, I won't vote")], []],
    [
      'closes an election connection as the log ends',
      [quorum(20, 'WARN Send worker leaving thread  id 2 my id = 1')],
      ['ZooKeeper server 2 may have exited (an election connection closed)'],
    ],
    [
      'closes an election connection, and hears from its peer at once',
      [
        quorum(20, 'WARN Send worker leaving thread  id 2 my id = 1'),
        quorum(20, 'INFO Notification: my state:LOOKING; n.sid:2, n.state:LOOKING, n.leader:2, n.round:0x1'),
      ],
      [],
    ],
    [
      'refuses a connection, as it does before its first start',
      [
        identified,
        quorum(20, 'WARN Cannot open channel to 2 at election address /192.0.2.2:3888'),
        'java.net.ConnectException: Connection refused',
      ],
      ['ZooKeeper server 2 was down (connection refused)'],
    ],
  ])('%s', async (_reason, lines, titles) => {
    expect((await analyzed(...lines)).incidents.map(({ title }) => title)).toEqual(titles)
  })
})

it('reports the failed start of a separate KRaft controller', async () => {
  const controller = (text: string): string => line(1, text, 'kafka.server.ControllerServer')
  const titles = await titlesOf(
    controller('INFO [ControllerServer id=101] Starting controller'),
    controller('ERROR [ControllerServer id=101] Fatal error during controller startup. Prepare to shutdown'),
    'java.lang.IllegalStateException: The snapshot is corrupt',
  )
  expect(titles).toEqual(['Controller 101 failed to start: The snapshot is corrupt'])
})

it.each([
  ['Ctrl-C', '', '^C'],
  ['Ctrl-C, twice, under Compose', 'kafka-1  | ', '^C^C'],
  ['a prompt', '', 'admin@host:~/kafka$ '],
  ["root's prompt", '', '[root@host bin]# '],
])('text that a terminal puts before a line is not mistaken for a second node: %s', async (_what, prefix, echo) => {
  const lines = [started(0), ...stopping, stopped].map((text) => `${text === signal ? echo : ''}${prefix}${text}`)
  const { files, incidents } = await analyzed(...lines)
  expect(files.map(({ node }) => node)).toEqual([1])
  expect(incidents[0]?.phases[0]?.proof[0]?.text).toContain('SIGTERM')
})

it("identifies the broker by the prefix of a partition's log line", async () => {
  const stale = '[Partition a-0 broker=5] Cached zkVersion [12] not equal to that in zookeeper, skip updating ISR'
  const { files } = await analyzed(line(0, `INFO ${stale}`, 'kafka.cluster.Partition'))
  expect(files).toMatchObject([{ node: 5 }])
})

describe("a broker's removal", () => {
  const controller = (second: number, text: string): string =>
    line(second, `INFO [Controller id=2] ${text}`, 'kafka.controller.KafkaController')
  const removal = [
    controller(30, 'Broker failure callback for 1'),
    line(
      30,
      'INFO [Controller id=2 epoch=1] Partition a-0 state changed to (Leader:2,ISR:2,LeaderEpoch:1,ControllerEpoch:1) after removing replica 1 from the ISR as part of transition to OfflineReplica',
      'state.change.logger',
    ),
    controller(50, 'New broker startup callback for 1'),
  ]
  it.each<[reason: string, logBegins: number, title: string, hasImpact: boolean]>([
    ['a controlled shutdown may precede the log', 29, 'Broker 1 left the cluster (the logs do not show why)', false],
    ['the log would show a controlled shutdown', 0, 'Broker 1 failed for an unknown reason', true],
  ])('%s', async (_reason, logBegins, title, hasImpact) => {
    const { incidentReports } = await analyzed(controller(logBegins, 'Processing automatic election'), ...removal)
    expect(incidentReports.map((report) => [report.title, report.impact !== null])).toEqual([[title, hasImpact]])
  })
})

it.each([
  ['INFO [KafkaServer id=1] Controlled shutdown succeeded', false],
  ['WARN [KafkaServer id=1] Proceeding to do an unclean shutdown as all the attempts failed', true],
])('if a log ends in a shutdown after "%s", impact is %s', async (handover, hasImpact) => {
  const lines = [leads('1,2'), ...stopping, line(11, handover), line(20, 'INFO Waiting')]
  expect((await analyzed(...lines)).incidentReports.map(({ impact }) => impact !== null)).toEqual([hasImpact])
})

it('a ZooKeeper server that refuses a connection, and closes one as it joins, has not exited', async () => {
  const election = (second: number, text: string): string =>
    line(second, `WARN ${text}`, 'org.apache.zookeeper.server.quorum.QuorumCnxManager')
  const titles = await titlesOf(
    election(10, 'Cannot open channel to 2 at election address /10.0.0.2:3888'),
    'java.net.ConnectException: Connection refused',
    election(11, 'Send worker leaving thread  id 2 my id = 3'),
  )
  expect(titles).toEqual(['ZooKeeper server 2 was down (connection refused)'])
})

it.each([
  ['UnsupportedVersionException', true],
  ['DuplicateBrokerRegistrationException', false],
])("a controller's repeated %s at a registration is quoted: %s", async (exception, isQuoted) => {
  const refusal = `INFO [QuorumController id=101] registerBroker: event failed with ${exception} in 388 microseconds. Exception message: Unable to register`
  const lines = [1, 3, 5].map((second) => line(second, refusal, 'org.apache.kafka.controller.QuorumController'))
  const { out } = await run(['-'], `${lines.join('\n')}\n`)
  expect(out.includes(`${exception} in 388 microseconds. Exception message: Unable to register`)).toBe(isQuoted)
})
