/** Tests that no step repeats what has just failed: a start that found no quorum, or one that did not last. */
import { describe, expect, it } from 'vitest'
import { haveAllBrokersExited, lifecycleOf } from '../../../src/engine/questions/servers/exits.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  kraftQuorum,
  leads,
  notLeader,
  replica,
  silent,
} from '../../../testbed/scenes/coordinators.ts'
import { logsOf } from '../../../testbed/scenes/logs.ts'
import { parseText } from '../../collect/logs/lines.ts'
import { statusIn, stepsIn } from '../../support/outages.ts'
import { killed, running, stopped, type Restarts } from '../../support/restarts.ts'

/** Appends lines to the log of a broker. A line without a level belongs to a stack trace. */
function logs(cluster: Restarts, id: number, lines: string): Restarts {
  const time = new Date(cluster.now.wall).toISOString().slice(0, -1).replace('T', ' ').replace('.', ',')
  const { events } = parseText(`${lines.replace(/^(?=INFO|ERROR)/gm, `[${time}] `)}\n`, { file: `${id}/server.log` })
  return cluster.receives('logs', logsOf({ newest: [...(cluster.state.history.logs?.newest ?? []), ...events] }))
}

const starting = (id: number): string => `INFO [BrokerServer id=${id}] Starting broker (kafka.server.BrokerServer)`
const allDown = { silent: { 1: 'refused', 2: 'refused', 3: 'refused' } } as const

describe.each(['zookeeper', 'kraft'] as const)('a crash without a logged cause, with %s', (mode) => {
  const crash = (cluster: Restarts): Restarts => cluster.poll(500, killed).poll(4_000, killed).poll(20_000, stopped)
  const restarted = (uptimeMs: number): Restarts => crash(running(mode)).poll(5_000).poll(uptimeMs).poll()

  it("leads with the service's output if the last start did not last", () => {
    const cluster = crash(restarted(60_000))
    expect(stepsIn(cluster)).toEqual(['check_broker 1 (short_lived)', 'start 1 (down)'])
    expect(statusIn(cluster).advice).toMatch(/^Read the service's output .*journalctl, kubectl logs --previous/)
  })

  it("still leads with it during a supervisor's next start", () => {
    const cluster = logs(crash(restarted(60_000)), 1, starting(1)).poll(500, stopped)
    expect(statusIn(cluster).advice).toMatch(/^Read the service's output .*, then wait for it: it is starting/)
  })

  it.each([
    ['the first crash', () => crash(running(mode))],
    ['a crash after ten minutes', () => crash(restarted(600_000))],
    ['a clean stop soon after a start', () => restarted(60_000).poll(500, stopped).poll(5_000, stopped)],
  ])('needs only a start: %s', (_, scene) => {
    expect(stepsIn(scene())).toEqual(['start 1 (down)'])
  })
})

describe('a ZooKeeper server that exits', () => {
  const [whole, without1] = [ensemble(follows(), follows(), leads(2)), ensemble(dead(), follows(), leads(1))]
  const once = (): Restarts => running().receives('zookeeper', whole).poll().receives('zookeeper', without1)
  const back = (): Restarts => once().poll(5_000).receives('zookeeper', whole).poll(5_000)

  it('needs only a start the first time', () => {
    expect(stepsIn(once())).toEqual(['start zk1:2181 (quorum)'])
  })

  it('needs a look at its output if its last start did not last', () => {
    expect(stepsIn(back().receives('zookeeper', without1))[0]).toBe('check_broker zk1:2181 (short_lived)')
  })

  it('needs no look if it was stopped in a turn', () => {
    const cluster = back()
      .receives('zookeeper', whole)
      .turn([{ kind: 'zookeeper', id: 'zk1:2181' }])
    expect(stepsIn(cluster.poll().receives('zookeeper', without1))).toEqual(['wait zk1:2181 (maintenance)'])
  })
})

describe('combined KRaft nodes', () => {
  const addresses = new Map([1, 2, 3].map((id) => [id, { host: `c${id}`, port: 9093 }]))
  const quorumWith = (fetchedAgoMs: number, first: typeof notLeader) => {
    const { quorum } = described([replica(1, 50, fetchedAgoMs), replica(2, 50, 0), replica(3, 50, 0)])
    return kraftQuorum([first, notLeader, { kind: 'described', quorum: { ...quorum, leaderId: 3, addresses } }])
  }
  const healthy = (): Restarts => running('kraft').receives('quorum', quorumWith(0, notLeader))
  const noQuorum = kraftQuorum([1, 2, 3].map(() => silent(0, 'refused')))
  const stayDown = (cluster: Restarts): Restarts => cluster.poll(5_000, allDown).receives('quorum', noQuorum)
  const timesOut = (cluster: Restarts, id: number): Restarts =>
    stayDown(
      logs(
        stayDown(cluster),
        id,
        `${starting(id)}
ERROR [BrokerServer id=${id}] Fatal error during broker startup. Prepare to shutdown (kafka.server.BrokerServer)
java.lang.RuntimeException: Received a fatal error while waiting for the controller to acknowledge that we are caught up`,
      ),
    )

  it.each([[[1]], [[1, 2]]])('need no repair after timeouts of %j, while another voter is down', (ids) => {
    expect(stepsIn(ids.reduce(timesOut, stayDown(healthy())))).toEqual(['start 1&2&3 (voter)'])
  })

  it('do not excuse each other once each has waited for the quorum in vain', () => {
    const cluster = [1, 2, 3, 1, 2].reduce(timesOut, stayDown(healthy()))
    expect(stepsIn(cluster)).toEqual(['repair 1&2&3 (quorum_timeout)', 'start 1&2&3 (voter)'])
    expect(statusIn(cluster).advice).toMatch(/^Fix the startup error of brokers 1, 2 and 3.*controller\.quorum\.voters/)
  })

  it('are told to start together before any change, if each may have waited alone', () => {
    const { advice } = statusIn([1, 2, 3].reduce(timesOut, stayDown(healthy())))
    expect(advice).toMatch(/change nothing, and start them at the same time\. Otherwise restore/)
  })

  describe('with a record that the metadata loader cannot apply', () => {
    const badRecord = `${starting(1)}
ERROR Encountered fatal fault: Error loading metadata log record from offset 50 (org.apache.kafka.server.fault.ProcessTerminatingFaultHandler)
java.lang.NullPointerException: Cannot invoke "org.apache.kafka.image.TopicImage.partitions()" because "this.image" is null`
    const failed = (): Restarts =>
      logs(healthy().poll(5_000, stopped), 1, badRecord)
        .poll(500, stopped)
        .receives('quorum', quorumWith(60_000, silent(0, 'refused')))

    it("keep the log's own line in the short quote", () => {
      const { exitCauses } = failed().state.judgement
      expect(exitCauses.get(1)?.detail).toMatch(/^Error loading metadata log record from offset 50: Cannot invoke/)
    })

    it('may move the metadata log away while the other voters have a quorum', () => {
      expect(statusIn(failed()).advice).toContain('move only its __cluster_metadata-0 directory')
    })

    it('keep the metadata log if another broker has the same error', () => {
      const two = { silent: { 1: 'refused', 2: 'refused' }, unlisted: [1, 2] } as const
      const cluster = logs(failed().poll(5_000, two), 2, badRecord.replace('id=1', 'id=2')).poll(500, two)
      expect(statusIn(cluster).advice).toContain('several servers cannot apply')
      expect(statusIn(cluster).advice).not.toContain('__cluster_metadata-0')
    })

    it('keep the metadata log without a quorum', () => {
      const { advice } = statusIn(stayDown(stayDown(failed())))
      expect(advice).toContain('Do not move or delete a metadata log')
      expect(advice).not.toContain('__cluster_metadata-0')
    })

    it('get no margin from the fetches of a doomed start, but from a start that succeeds', () => {
      const marginOf = (cluster: Restarts) =>
        cluster.receives('quorum', quorumWith(0, notLeader)).state.judgement.quorums.get('kraft')?.failureMargin
      const cluster = failed().poll(5_000, stopped)
      expect(lifecycleOf(cluster.state, 'broker', 1)?.state).toBe('cannot_start')
      expect(marginOf(cluster)).toBe(0)
      expect(marginOf(cluster.poll(5_000).poll())).toBe(1)
    })
  })
})

it.each([
  ['java.nio.file.FileSystemException: /data/t-0/0.log: Too many open files', /^Raise the open file limit/],
  ['java.lang.OutOfMemoryError: Java heap space', /^Give broker 1 more memory/],
])('blames no client if a start fails with %s', (error, advice) => {
  const lines = `${starting(1)}
ERROR [BrokerServer id=1] Fatal error during broker startup. Prepare to shutdown (kafka.server.BrokerServer)
${error}`
  expect(statusIn(logs(running('kraft').poll(5_000, stopped), 1, lines).poll(5_000, stopped)).advice).toMatch(advice)
})

describe('brokers that run out of file descriptors', () => {
  const halts = (cluster: Restarts, id: number): Restarts =>
    logs(
      cluster,
      id,
      `INFO [KafkaServer id=${id}] started (kafka.server.KafkaServer)
ERROR Error while writing to checkpoint file /data${id}/c (kafka.server.LogDirFailureChannel)
java.io.FileNotFoundException: /data${id}/c.tmp (Too many open files)
ERROR Shutdown broker because all log dirs in /data${id} have failed (kafka.log.LogManager)`,
    )
  const halted = (ids: readonly number[]): Restarts =>
    ids.reduce(halts, running('kraft')).poll(500, allDown).poll(5_000, allDown)

  it('share one step that stops the leak before any start', () => {
    const cluster = halted([1, 2, 3])
    expect(stepsIn(cluster)[0]).toBe('repair 1&2&3 (too_many_files)')
    expect(statusIn(cluster).advice).toMatch(/^Stop what uses up the file descriptors .*leaks connections/)
    expect(statusIn(cluster).summary).toContain('Brokers 1, 2 and 3 exited: too many open files.')
  })

  it.each([
    ['a log for each broker', [1, 2, 3], 'repair 1&2&3 (too_many_files)'],
    ['one log for three brokers', [1], 'start 1&2&3 (all_down)'],
  ])('are recognized in logs without an id or a fatal line only if there is one for each: %s', (_, ids, step) => {
    const fails = (cluster: Restarts, id: number): Restarts =>
      logs(
        cluster,
        id,
        `ERROR Error while flushing log for t-0 in dir /data${id} (kafka.server.LogDirFailureChannel)
java.nio.file.FileSystemException: /data${id}/t-0/0.index: Too many open files`,
      )
    const cluster = ids.reduce(fails, running('kraft')).poll(500, allDown).poll(5_000, allDown)
    expect(stepsIn(cluster)[0]).toBe(step)
    expect(statusIn(cluster).advice).not.toContain('/data')
  })

  it.each([
    [[1, 2, 3], true],
    [[1, 2], false],
  ])('are known to be down only if each has logged its exit: %j', (ids, isKnown) => {
    expect(haveAllBrokersExited(halted(ids).state)).toBe(isKnown)
  })
})
