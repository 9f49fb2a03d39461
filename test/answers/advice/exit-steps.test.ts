/** Tests the path from the lines that a server logged to the steps that bring the server back. */
import { describe, expect, it } from 'vitest'
import { adviceOf } from '../../../src/answers/advice/step-text.ts'
import { crashLoopText } from '../../../src/answers/status/failovers.ts'
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import type { EnsembleServer } from '../../../src/model/facts/zookeeper.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  notLeader,
  notServing,
  replica,
  silent,
} from '../../../testbed/scenes/coordinators.ts'
import { clusterId, down, liveness, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { logsOf } from '../../../testbed/scenes/logs.ts'
import type { TestStore } from '../../../testbed/scenes/state.ts'
import { parseText } from '../../collect/logs/lines.ts'
import { offlineDir, onlyAnswering, rf3, running, statusIn, stepsIn } from '../../support/outages.ts'
import { brokerStep } from '../../../src/wording/step.ts'

/** Parses each file's lines as if they were written just now. A line without a level belongs to a stack trace. */
function logged(store: TestStore, files: Readonly<Record<string, string>>, agoMs = 0): TestStore {
  const time = new Date(store.state.at.wall - agoMs).toISOString().replace('T', ' ').replace('.', ',').slice(0, -1)
  const newest = Object.entries(files).flatMap(([file, lines]): readonly LogEvent[] => {
    const text = `${lines.replace(/^(?=INFO|ERROR)/gm, `[${time}] `)}\n`
    return parseText(text, { file, component: file.startsWith('zk') ? 'zookeeper' : 'kafka', noise: false }).events
  })
  return store.receives('logs', logsOf({ newest }))
}

const withoutClass = (error: string): string => error.replace(/^java\.nio\.file\.|^[\w.]+: /, '')
const adviceIn = (store: TestStore): string => statusIn(store).advice
const nodesIn = (store: TestStore): string =>
  statusIn(store)
    .nodes.flatMap(({ servers }) => servers.map(({ name, text }) => `${name}: ${text}`))
    .join('\n')

const started = 'INFO [KafkaServer id=3] started (kafka.server.KafkaServer)'
const failedStart = (error: string): string =>
  `ERROR [KafkaServer id=3] Fatal error during KafkaServer startup. Prepare to shutdown (kafka.server.KafkaServer)\n${error}`
const without3 = (store = running([rf3(1)]), t: readonly PartitionSpec[] = [rf3(1, [1, 2])]): TestStore =>
  onlyAnswering(store, [1, 2], t)

describe('a failed log directory', () => {
  const dirError = (error: string): string => `${started}
ERROR Error while appending records to t-0 in dir /second (kafka.server.LogDirFailureChannel)\n${error}`
  const halt = 'ERROR Shutdown broker because all log dirs in /second have failed (kafka.log.LogManager)'

  describe.each([
    ['java.nio.file.NoSuchFileException: /second/t-0/00000000000000000000.log', 'check_broker 3 (disk_failed)'],
    ['java.nio.file.AccessDeniedException: /second/t-0', 'check_broker 3 (disk_failed)'],
    ['java.io.IOException: Read-only file system', 'check_broker 3 (disk_failed)'],
    ['java.io.IOException: 设备上没有空间', 'check_broker 3 (disk_failed)'],
    ['java.io.IOException: Input/output error', 'replace_disk 3 (disk_failed)'],
    ['java.io.IOException: No space left on device', 'make_room 3 (disk_full)'],
  ])('%s', (error, step) => {
    it.each([
      ['ends the broker', () => logged(without3(), { 'server.log': `${dirError(error)}\n${halt}` })],
      [
        'leaves the broker running',
        () =>
          logged(running([rf3(1, [1, 2], [3])]), { 'server.log': dirError(error) }).receives('disks', {
            brokers: new Map([[3, [offlineDir]]]),
          }),
      ],
    ])('%s', (_, scene) => {
      const store = scene()
      expect(stepsIn(store)[0]).toBe(step)
      expect(adviceIn(store)).toContain(withoutClass(error))
      expect(/replace|format/i.test(adviceIn(store))).toBe(step.startsWith('replace_disk'))
    })
  })

  it.each([
    ['java.io.IOException: Input/output error', 'repair 3 (disk_failed)'],
    ['java.io.IOException: Map failed', 'check_broker 3 (disk_failed)'],
  ])('is kept if it has the last copy: %s', (error, step) => {
    const store = without3(running([rf3(3, [3])]), [rf3(-1, [3])])
    logged(store, { 'server.log': `${dirError(error)}\n${halt}` })
    expect(stepsIn(store)[0]).toBe(step)
    expect(adviceIn(store)).toContain("Keep broker 3's disk")
  })
})

it.each(['/data/user_events-0', '/data/password-resets-0', `/data${'/long'.repeat(60)}`])(
  'takes the cause from the raw line, whatever the path (%#)',
  (path) => {
    const log = `${started}
ERROR Error while renaming dir for t-0 in log dir /data (kafka.server.LogDirFailureChannel)
java.nio.file.FileSystemException: ${path} -> ${path}.deleted: Input/output error
ERROR Shutdown broker because all log dirs in /data have failed (kafka.log.LogManager)`
    expect(stepsIn(logged(without3(), { 'server.log': log }))[0]).toBe('replace_disk 3 (disk_failed)')
  },
)

describe('a failed start of a broker', () => {
  it.each([
    ['java.lang.IllegalStateException: never seen before', 'start_failed'],
    ['java.lang.IllegalArgumentException: requirement failed: Corrupt index found, file (/d/0.index)', 'start_failed'],
    ['java.lang.IllegalArgumentException: requirement failed: log.roll.ms must be at least 1', 'wrong_setting'],
    ['java.lang.OutOfMemoryError: Java heap space', 'out_of_memory'],
  ])('is quoted and repaired first: %s', (error, reason) => {
    const store = logged(without3(), { 'server.log': failedStart(error) })
    expect(stepsIn(store)).toEqual([`repair 3 (${reason})`, 'start 3 (down)'])
    expect(adviceIn(store)).toContain('The last start of broker 3 failed: "')
    expect(adviceIn(store)).toContain(withoutClass(error))
  })

  const withoutId =
    'ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\njava.lang.RuntimeException: No readable meta'
  it.each([
    ['the only broker that is down', [1, 2], 0, ['repair 3 (start_failed)', 'start 3 (down)']],
    ['no broker that ran on for long', [1, 2], 60_000, ['start 3 (down)']],
    ['neither of two', [1], 0, ['start 2&3 (down)']],
  ])('in a log without an id belongs to %s', (_, ids, agoMs, steps) => {
    const store = onlyAnswering(running([rf3(1)]), ids, [rf3(1, ids)])
    expect(stepsIn(logged(store, { 'server.log': withoutId }, agoMs))).toEqual(steps)
  })
})

describe('an OutOfMemoryError without a fatal line', () => {
  const withError = (message: string): TestStore =>
    logged(running([rf3(1)]), {
      'server.log': `${started}
ERROR Uncaught exception in thread 'data-plane-kafka-network-thread-3': (org.apache.kafka.common.utils.KafkaThread)
java.lang.OutOfMemoryError: ${message}`,
    })

  it.each([
    ['Java heap space', 'out of memory', 'Stop what fills the memory of broker 3, or give it more'],
    ['Map failed', 'the operating system refused', 'Raise vm.max_map_count for broker 3'],
    ['unable to create native thread', 'the operating system refused', 'Raise the thread limit'],
  ])('is the cause of the exit that follows it: %s', (message, cause, advice) => {
    const store = without3(withError(message))
    expect(nodesIn(store)).toContain(`broker 3: exited: ${cause}`)
    expect(adviceIn(store)).toContain(advice)
    expect(adviceIn(store)).toContain(`OutOfMemoryError: ${message}`)
  })

  it('is not the cause of a much later exit', () => {
    const store = onlyAnswering(withError('Java heap space').pass(600_000), [1, 2, 3], [rf3(1)])
    expect(stepsIn(without3(store))).toEqual(['start 3 (down)'])
  })

  it('is no exit while the process hangs', () => {
    const store = withError('Java heap space').receives('liveness', liveness({ 1: up(), 2: up(), 3: down('hung') }))
    expect(store.state.judgement.exitCauses.size).toBe(0)
  })
})

describe('a failed start of ZooKeeper', () => {
  const starting = (myid: number): string =>
    `INFO Starting quorum peer, myid=${myid} (org.apache.zookeeper.server.quorum.QuorumPeerMain)`
  const noDatabase = (myid: number): string => `${starting(myid)}
ERROR Unable to load database on disk (org.apache.zookeeper.server.quorum.QuorumPeer)\njava.io.EOFException`
  const badConfig = `ERROR Invalid config, exiting abnormally (org.apache.zookeeper.server.quorum.QuorumPeerMain)
org.apache.zookeeper.server.quorum.QuorumPeerConfig$ConfigException: Error processing zoo.cfg`
  const listening =
    'INFO 1 is accepting connections now, my election bind port: /10.0.0.1:3888 (org.apache.zookeeper.server.quorum.QuorumCnxManager)'

  const zookeeperOf = (servers: readonly EnsembleServer[], files: Readonly<Record<string, string>>): TestStore => {
    const store = running([rf3(1)]).receives('zookeeper', ensemble(follows(), follows(), leads(2)))
    store.pass(500).receives('zookeeper', ensemble(...servers))
    return logged(store.tick(100), files)
  }
  const oneDown = [dead(), follows(), leads(1)]
  const twoDown = [dead(), dead(), notServing]
  const withIds = (servers: readonly EnsembleServer[]) => servers.map((server, i) => ({ ...server, id: i + 1 }))
  const start1 = 'start zk1:2181 (quorum)'

  it.each([
    ['by its myid', withIds(oneDown), { zk: noDatabase(1) }, ['repair zk1:2181 (start_failed)', start1]],
    ['as the only one down', oneDown, { zk: noDatabase(1) }, ['repair zk1:2181 (start_failed)', start1]],
    ['before it logs its myid', withIds(oneDown), { zk: badConfig }, ['repair zk1:2181 (wrong_setting)', start1]],
    ["not from a running server's log", withIds(oneDown), { zk: noDatabase(2) }, [start1]],
    ['not after a start that succeeded', oneDown, { zk: `${noDatabase(1)}\n${starting(1)}\n${listening}` }, [start1]],
    ['not if another restores the quorum', withIds(twoDown), { zk: noDatabase(1) }, ['start zk2:2181 (quorum)']],
    [
      'as one of two whose ids are not known',
      twoDown,
      { zk: noDatabase(1) },
      ['repair zk1:2181|zk2:2181 (start_failed)', 'start zk1:2181|zk2:2181 (quorum)'],
    ],
  ])('is repaired first: %s', (_, servers, files, steps) => {
    expect(stepsIn(zookeeperOf(servers, files))).toEqual(steps)
  })

  it('is quoted', () => {
    const store = zookeeperOf(oneDown, { zk: noDatabase(1) })
    expect(adviceIn(store)).toContain(
      'The last start of zk1 failed: "Unable to load database on disk: java.io.EOFException".',
    )
    expect(nodesIn(store)).toContain('ZooKeeper zk1:2181: cannot start: Unable to load database on disk: java.io.EOF')
  })
})

describe('a separate controller', () => {
  const addresses = new Map([1, 2, 3].map((i) => [100 + i, { host: `c${i}`, port: 9093 }]))
  const withThird = (third: typeof notLeader, lines: string): TestStore => {
    const broker = up({ kraft: true })
    const { quorum } = described([replica(101, 50, 0), replica(102, 50, 0), replica(103, 10, 60_000)])
    const leader = { kind: 'described', quorum: { ...quorum, addresses } } as const
    const store = running([rf3(1)]).receives('liveness', liveness({ 1: broker, 2: broker, 3: broker }))
    store.receives('quorum', kraftQuorum([leader, notLeader, third]))
    const starting = 'INFO [ControllerServer id=103] Starting controller (kafka.server.ControllerServer)'
    return logged(store, { 'server.log': `${starting}\n${lines}` })
  }

  it('that failed to start is repaired first', () => {
    const store = withThird(
      silent(0, 'refused'),
      `ERROR [ControllerServer id=103] Fatal error during controller startup. Prepare to shutdown (kafka.server.ControllerServer)
java.lang.IllegalStateException: never seen before`,
    )
    expect(stepsIn(store)).toEqual(['repair c3:9093 (start_failed)', 'start c3:9093 (quorum)'])
    expect(adviceIn(store)).toMatch(/The last start of controller 103 \(c3\) failed: .*never seen before/)
  })

  it('that the others reject for its cluster id gets the advice to format it again', () => {
    const store = withThird(
      notLeader,
      `INFO [KafkaRaftServer nodeId=103] Kafka Server started (kafka.server.KafkaRaftServer)
ERROR [RaftManager id=103] Unexpected error INCONSISTENT_CLUSTER_ID in VOTE response: x (org.apache.kafka.raft.KafkaRaftClient)`,
    )
    expect(stepsIn(store)).toEqual(['repair c3:9093 (wrong_disk)'])
    expect(adviceIn(store)).toContain(`kafka-storage.sh format --ignore-formatted --cluster-id=${clusterId}`)
  })
})

describe('a broker whose disk has other ids', () => {
  const otherCluster = failedStart('java.lang.RuntimeException: Invalid cluster.id in: /d. Expected A, but read B')
  const otherNode = failedStart("java.lang.RuntimeException: Stored node id 7 doesn't match previous node id 3 in /d")
  const single: PartitionSpec = { leader: 3, replicas: [3] }
  const unassigned: readonly PartitionSpec[] = [{ leader: 1, replicas: [1, 2] }]

  it.each([
    ['may be emptied if the others have everything', otherCluster, () => without3(), true],
    ["keeps another node's data", otherNode, () => without3(), false],
    ['keeps the last in-sync replica', otherCluster, () => without3(running([rf3(3, [3])]), [rf3(-1, [3])]), false],
    [
      'keeps a partition with one replica',
      otherCluster,
      () => without3(running([rf3(1), single]), [rf3(1, [1, 2]), { ...single, leader: -1 }]),
      false,
    ],
    ['keeps its data if the cluster has no replica on it', otherCluster, () => without3(undefined, unassigned), false],
    [
      'keeps its data while no broker answers',
      otherCluster,
      () => onlyAnswering(without3(), [], [rf3(1, [1, 2])]),
      false,
    ],
  ])('%s', (_, lines, scene, mayEmpty) => {
    const { state } = logged(scene(), { 'server.log': lines })
    const advice = adviceOf([brokerStep('repair', [3], 'wrong_disk')], state)
    expect(/the volume is new, empty it.*another cluster's data, unmount it/.test(advice)).toBe(mayEmpty)
    expect(advice.includes('or format its disk')).toBe(!mayEmpty)
  })
})

describe('a connection that times out may lead to a paused process', () => {
  const withBroker = (reason: 'timeout' | 'no_route'): TestStore =>
    without3().receives('liveness', liveness({ 1: up(), 2: up(), 3: down(reason) }))
  const withZookeeper = (reason: 'timeout' | 'no_route'): TestStore =>
    running([rf3(1)]).receives('zookeeper', ensemble(dead(reason), follows(), leads(1)))

  it.each([
    ['broker', withBroker],
    ['ZooKeeper', withZookeeper],
  ])('%s', (_, scene) => {
    expect(adviceIn(scene('timeout'))).toContain('If the process is paused, resume it; otherwise check the host')
    expect(nodesIn(scene('timeout'))).toContain('unreachable')
    // The probes of a host that is down alternate between the two errors.
    expect(adviceIn(scene('no_route'))).toBe(adviceIn(scene('timeout')))
  })
})

describe('a crash loop', () => {
  const run = { broker: 3, failures: 3, firstAt: 0, lastAt: 60_000 } as Parameters<typeof crashLoopText>[0]

  it('names the cause of the last failure', () => {
    const store = logged(without3(), { 'server.log': failedStart('java.io.IOException: No space left on device') })
    expect(crashLoopText(run, store.state).text).toMatch(/, and cannot start \(disk full/)
  })

  it('points to the logs if no cause is known', () => {
    expect(crashLoopText(run, without3().state).advice).toMatch(
      /^Look for the cause in the log and the service's output of broker 3/,
    )
  })
})
