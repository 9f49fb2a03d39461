import { describe, expect, it } from 'vitest'
import { findingsOf } from '../../../src/answers/status/findings.ts'
import { withExitCauses, withJudgement } from '../../support/judgement.ts'
import { wordingOf } from '../../support/wording.ts'
import { offlineDir, statusIn, stepsIn } from '../../support/outages.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { type Status } from '../../../src/answers/status/status-json.ts'
import { networkFailure } from '../../../src/collect/net/network-failure.ts'
import { errorWithCode } from '../../support/local-limit.ts'
import { findingsOfAlert } from '../../../src/outputs/alerts/alert-text.ts'
import { failed } from '../../../src/model/helpers/result.ts'
import { throttled } from '../../../src/model/facts/throttling.ts'
import { failureOf } from '../../support/results.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  notServing,
  kraftQuorum,
  leads,
  notLeader,
  replica,
  silent,
  znodes,
} from '../../../testbed/scenes/coordinators.ts'
import {
  configs,
  down,
  liveness,
  replicaEnds,
  textOf,
  topology,
  up,
  type PartitionSpec,
} from '../../../testbed/scenes/facts.ts'
import {
  beforeAnything,
  healthy,
  kraft,
  leaderless,
  quorumLost,
  rightAfterTheKill,
  scenes,
  totalOutage,
} from '../../../testbed/scenes/scenes.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import type { State } from '../../../src/engine/store.ts'

const headlineIn = (store: TestStore): string => {
  const { level, summary, advice } = statusIn(store)
  return `${level}: ${summary}${advice === '' ? '' : ` -> ${advice}`}`
}

/** The level, the headline's runbook section and the next steps. The wording is in the snapshots. */
function factsIn(store: TestStore): string {
  const { level, findings } = statusIn(store)
  const runbook = findings.find(({ severity }) => severity !== 'note')?.runbook
  return [runbook === undefined ? level : `${level} ${runbook}`, ...stepsIn(store)].join('; ')
}

type Case = readonly [why: string, store: () => TestStore, facts: string]

const rf3 = (leader: number, isr = [1, 2, 3]): PartitionSpec => ({ leader, replicas: [1, 2, 3], isr })
const none = { access: 'granted', partitions: [] } as const
type States = Parameters<typeof liveness>[0]

/** Three brokers and one topic `t` with these partitions. `states` overrides the probe results of single brokers. */
function cluster(
  partitions: readonly PartitionSpec[],
  states: States,
  { minIsr = 2, brokers = [1, 2, 3] } = {},
): TestStore {
  const live = up({ controllerId: Object.keys(states).includes('1') ? 2 : 1 })
  const alive = { 1: live, 2: live, 3: live }
  const store = new TestStore({ seeds: ['kafka1:9092'] })
    .receives('liveness', liveness(alive))
    .receives('topology', topology({ topics: { t: [rf3(1), rf3(2), rf3(3)] } }))
    .receives('configs', configs({ t: minIsr }))
    .receives('reassignments', none)
    .receives('zookeeper', ensemble(leads(2), follows(), follows()))
    .pass(1_000)
  return store
    .receives('liveness', liveness({ ...alive, ...states }))
    .receives('topology', topology({ topics: { t: partitions }, brokers }))
    .tick(100)
}

/** A healthy cluster in which all brokers then stop answering. */
function outage(partitions: readonly PartitionSpec[], ...why: Parameters<typeof down>): TestStore {
  const gone = { 1: down(...why), 2: down(...why), 3: down(...why) }
  return cluster(partitions, {}).pass(1_000).receives('liveness', liveness(gone)).tick(100)
}

const bootstrapServer = (state: ReturnType<typeof down>): TestStore =>
  new TestStore({ seeds: ['kafka1:9092'] }).receives('liveness', liveness({ 'kafka1:9092': state })).tick(100)

const withoutTicket = {
  up: false,
  failure: { reason: 'auth', detail: 'no KDC answered in time', isExporterSide: true },
} as const
const withoutTickets = (): TestStore =>
  cluster([rf3(1), rf3(2), rf3(3)], { 1: withoutTicket, 2: withoutTicket, 3: withoutTicket })

/** The headline: what the engineer on call reads first. */
const cases: readonly Case[] = [
  ['just started', beforeAnything, 'unknown'],
  ['a healthy cluster', () => cluster([rf3(1), rf3(2), rf3(3)], {}), 'ok'],
  ['a healthy cluster that tolerates two failures', () => cluster([rf3(1), rf3(2), rf3(3)], {}, { minIsr: 1 }), 'ok'],
  [
    'a healthy cluster with a single-replica partition',
    () => cluster([rf3(1), { leader: 2, replicas: [2] }], {}),
    'ok',
  ],
  ['min ISR equals the replication factor', () => cluster([rf3(1), rf3(2)], {}, { minIsr: 3 }), 'ok'],
  [
    'a broker is down, and other brokers have taken over',
    () => cluster([rf3(2, [2, 3]), rf3(3, [2, 3])], { 1: down() }, { brokers: [2, 3] }),
    'warning KafkaBrokerDown; start 1 (down)',
  ],
  [
    'the host of a broker is unreachable',
    () => cluster([rf3(2, [2, 3])], { 1: down('timeout') }, { brokers: [2, 3], minIsr: 1 }),
    'warning KafkaBrokerDown; bring_back 1 (down)',
  ],
  [
    'a broker without partitions was decommissioned',
    () => cluster([{ leader: 2, replicas: [2, 3] }], { 1: down() }, { brokers: [2, 3], minIsr: 1 }),
    'ok',
  ],
  [
    'replicas are out of sync, and their progress is not known',
    () => cluster([rf3(2, [2, 3]), rf3(3)], {}),
    'warning KafkaPartitionsUnderReplicated; wait 1 (out_of_sync)',
  ],
  [
    'replicas are catching up, and their lag is known',
    () => {
      const store = cluster([rf3(2, [2, 3]), rf3(3)], {})
      const reported = store.state.history.topology ?? topology()
      for (const end of [20_000, 60_000, 87_700])
        store.pass(1_000).receives('replicas', replicaEnds(reported, { 1: [end], 2: [100_000] }))
      return store
    },
    'warning KafkaPartitionsUnderReplicated; wait 1 (catching_up)',
  ],
  [
    'no leader, and one broker brings all back',
    () => cluster([rf3(-1, [2]), rf3(-1, [2]), rf3(1, [1])], { 2: down(), 3: down() }, { brokers: [1] }),
    'critical KafkaPartitionsLeaderless; start 2 (awaited); start 3 (min_isr)',
  ],
  [
    'no leader, and either broker brings it back',
    () => cluster([rf3(-1, [2, 3]), rf3(1, [1])], { 2: down(), 3: down() }, { brokers: [1] }),
    'critical KafkaPartitionsLeaderless; start 2|3 (awaited)',
  ],
  [
    'no leader, and two brokers are needed',
    () => cluster([rf3(-1, [3]), rf3(-1, [3]), rf3(-1, [2])], { 2: down(), 3: down() }, { brokers: [1] }),
    'critical KafkaPartitionsLeaderless; start 3 (awaited); start 2 (awaited)',
  ],
  [
    'no leader, and no quorum either',
    () =>
      cluster([rf3(-1, [2]), rf3(1, [1])], { 2: down(), 3: down() }, { brokers: [1] })
        .receives('zookeeper', ensemble(dead(), dead(), notServing))
        .tick(100),
    'critical KafkaPartitionsLeaderless; start zk1:2181|zk2:2181 (quorum); start 2 (awaited); start 3 (min_isr)',
  ],
  [
    'a leader was killed, and Kafka has not noticed',
    () => cluster([rf3(1), rf3(2), rf3(2)], { 2: down('closed') }).repeatsMetadata(),
    'critical KafkaPartitionLeadersUnreachable; wait 2 (failover)',
  ],
  [
    'a leader was killed that has the only replica',
    () => cluster([rf3(1), { leader: 2, replicas: [2] }], { 2: down('closed') }).repeatsMetadata(),
    'critical KafkaPartitionLeadersUnreachable; start 2 (only_copy)',
  ],
  [
    'a second follower hangs, and too few replicas will be left in sync',
    () => cluster([rf3(1, [1, 2])], { 2: down('hung'), 3: down() }, { brokers: [1, 2] }),
    'critical KafkaAcksAllWritesStalled; resume 2 (min_isr); start 3 (min_isr)',
  ],
  [
    'a follower hangs',
    () => cluster([rf3(1), rf3(2)], { 3: down('hung') }),
    'critical KafkaAcksAllWritesStalled; wait 3 (leaves_isr)',
  ],
  [
    'too few replicas in sync',
    () =>
      cluster([rf3(1, [1]), rf3(1)], { 2: down(), 3: down() }, { brokers: [1] }).receives(
        'topology',
        topology({ brokers: [1], topics: { t: [rf3(1, [1])] } }),
      ),
    'critical KafkaPartitionsUnderMinIsr; start 2&3 (min_isr)',
  ],
  ['the quorum is lost, and Kafka serves', quorumLost, 'critical KafkaQuorumLost; start zk1:2181|zk2:2181 (quorum)'],
  [
    'the hosts of the quorum are unreachable',
    () =>
      quorumLost()
        .receives('zookeeper', ensemble(dead('timeout'), dead('timeout'), notServing))
        .tick(100),
    'critical KafkaQuorumLost; bring_back zk1:2181|zk2:2181 (quorum)',
  ],
  [
    'one server of the quorum is down',
    () =>
      cluster([rf3(1)], {})
        .receives('zookeeper', ensemble(dead(), leads(1), follows()))
        .tick(100),
    'warning KafkaQuorumNoFailureMargin; start zk1:2181 (quorum)',
  ],
  [
    'the controllers have no quorum',
    () =>
      kraft()
        .pass(500)
        .receives('quorum', kraftQuorum([notLeader, silent(0, 'refused'), silent(0, 'refused')]))
        .tick(500),
    'critical KafkaQuorumLost; start c2:9093|c3:9093 (quorum)',
  ],
  [
    'total outage, all brokers were in sync',
    () => outage([rf3(1), rf3(2)]),
    'critical KafkaHaClusterUnreachable; start 1&2&3 (all_down)',
  ],
  [
    'total outage, broker 3 had died before',
    () => outage([rf3(1, [1, 2]), rf3(2, [1, 2])]),
    'critical KafkaHaClusterUnreachable; start 1|2 (newest_records)',
  ],
  [
    'total outage, broker 2 was the last',
    () => outage([rf3(2, [2]), rf3(2, [2])]),
    'critical KafkaHaClusterUnreachable; start 2 (newest_records)',
  ],
  [
    'total outage with the quorum',
    () =>
      outage([rf3(2, [2])])
        .receives('zookeeper', ensemble(dead(), dead(), dead()))
        .tick(100),
    'critical KafkaHaClusterUnreachable; start zk1:2181|zk2:2181|zk3:2181 (quorum); start 2 (newest_records)',
  ],
  [
    'total outage, broker 3 had died a while before but was still in the ISRs',
    () =>
      cluster([rf3(1), rf3(2)], { 3: down() })
        .pass(8_000)
        .receives('liveness', liveness({ 1: up(), 2: up(), 3: down() }))
        .pass(500)
        .receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))
        .tick(100),
    'critical KafkaHaClusterUnreachable; start 1|2 (newest_records)',
  ],
  [
    'total outage behind a proxy, which closes connections during the TLS handshake',
    () => outage([rf3(1, [1, 2]), rf3(2, [1, 2])], 'closed', 'closed during the TLS handshake', 'closed_in_handshake'),
    'critical KafkaHaClusterUnreachable; start 1|2 (newest_records); check_settings 1&2&3 (certificate)',
  ],
  [
    'the brokers reject a client certificate that has expired, which is not an outage',
    () => outage([rf3(1), rf3(2)], 'tls', 'ssl/tls alert certificate expired'),
    'unknown KafkaHaClusterUnreachable; check_settings 1&2&3 (refused)',
  ],
  [
    'total outage that may be only the network',
    () => outage([rf3(2), rf3(3)], 'timeout'),
    'critical KafkaHaClusterUnreachable; check_network 1&2&3 (host_silent); bring_back 1&2&3 (all_down)',
  ],
  ['a wrong port', () => bootstrapServer(down('refused')), 'critical KafkaHaClusterUnreachable'],
  [
    'a wrong password',
    () => bootstrapServer(down('auth', 'Authentication failed: Invalid username or password')),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    "Amazon MSK's refusal",
    () => bootstrapServer(down('auth', '[5f0c]: Access denied')),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    "Amazon MSK's limit on new connections",
    () => bootstrapServer({ up: false, failure: failureOf(throttled('refused')) }),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    'a ticket that the broker refuses',
    () => bootstrapServer(down('auth', 'invalid credentials with SASL mechanism GSSAPI')),
    'unknown KafkaHaClusterUnreachable',
  ],
  ['no Kerberos ticket', () => bootstrapServer(withoutTicket), 'unknown KafkaHaClusterUnreachable'],
  [
    'no Kerberos ticket for a new connection, after the cluster was healthy',
    () => withoutTickets(),
    'unknown KafkaHaClusterUnreachable; check_settings 1&2&3 (refused)',
  ],
  [
    'a TLS listener, and the exporter without TLS',
    () => bootstrapServer(down('closed')),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    'a plaintext listener, and the exporter with TLS',
    () =>
      bootstrapServer(
        down('tls', '80FC:error:0A00010B:SSL routines:ssl3_get_record:wrong version number:../ssl3_record.c:350:\n'),
      ),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    'a plaintext listener that closes the TLS handshake',
    () => bootstrapServer(down('closed', 'closed during the TLS handshake', 'closed_in_handshake')),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    'a listener without SASL, and the exporter with SASL',
    () => bootstrapServer(down('auth', 'the broker offers no SASL mechanism, not PLAIN', 'no_sasl')),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    "the exporter's own certificate has expired, not the broker's",
    () =>
      bootstrapServer(
        down(
          'tls',
          '802C:error:0A000415:SSL routines:ssl3_read_bytes:ssl/tls alert certificate expired:../rec_layer_s3.c:1601:\n',
        ),
      ),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    'the broker requires a client certificate',
    () =>
      bootstrapServer(
        down(
          'tls',
          '802C:error:0A000412:SSL routines:ssl3_read_bytes:sslv3 alert bad certificate:../rec_layer_s3.c:1601:\n',
        ),
      ),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    'an unknown CA',
    () => bootstrapServer(down('tls', 'self-signed certificate in certificate chain')),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    'a certificate for another name',
    () => bootstrapServer(down('tls', "Hostname/IP does not match certificate's altnames")),
    'unknown KafkaHaClusterUnreachable',
  ],
  [
    "a controller's port",
    () =>
      bootstrapServer({ up: false, failure: failed('protocol', 'a controller answers', 'kraft_controller').failure }),
    'unknown KafkaHaClusterUnreachable',
  ],
]

/** Broker 3 is dead, and no failover happens for `seconds`. `alive` are the brokers that still have a session. */
function noFailover(seconds: number, kraft: boolean, alive?: readonly number[], failure = down()): TestStore {
  const store = new TestStore({ seeds: ['kafka1:9092'] }).receives(
    'configs',
    configs({ t: 1 }, {}, { 1: { 'broker.session.timeout.ms': '9000' } }),
  )
  const live = up({ kraft })
  const quorum = (ids: readonly number[]) =>
    kraftQuorum([
      described(
        [replica(101, 9, 0)],
        7,
        [1, 2, 3].map((id) => replica(id, 9, ids.includes(id) ? 300 : 60_000)),
      ),
    ])
  for (let second = -5; second < seconds; second++) {
    const withSession = second < 0 ? [1, 2, 3] : alive
    store
      .receives('liveness', liveness({ 1: live, 2: live, 3: second < 0 ? live : failure }))
      .receives('topology', topology({ topics: { t: [rf3(1), rf3(2), rf3(3)] } }))
    if (withSession !== undefined && alive !== undefined) {
      if (kraft) store.receives('quorum', quorum(withSession))
      else
        store.receives(
          'znodes',
          znodes({ brokers: new Map(withSession.map((id) => [id, { session: `0x${id}`, czxid: 1n }])) }),
        )
    }
    store.tick(1_000)
  }
  return store
}

/** Brokers 2 and 3 accept connections again, but do not answer requests yet. */
function starting(store: TestStore, first: States): TestStore {
  return store
    .pass(1_000)
    .receives('liveness', liveness({ ...first, 2: down('hung'), 3: down('hung') }))
    .tick(100)
}

/** Ten minutes pass without any change. */
function tenMinutesLater(store: TestStore): TestStore {
  const { liveness: seen, topology: reported } = store.state.view
  store.pass(600_000)
  return store.receives('liveness', seen?.value).receives('topology', reported?.value).tick(100)
}

/** Cases in which the obvious advice would do harm, or make the operator wait for nothing. */
const careful: readonly Case[] = [
  [
    'a broker in log recovery is not hung: a restart would make the recovery start over',
    () => starting(cluster([rf3(-1, [2]), rf3(1, [1])], { 2: down(), 3: down() }, { brokers: [1] }), { 1: up() }),
    'critical KafkaPartitionsLeaderless; wait 2 (starting); wait 3 (starting)',
  ],
  [
    'all brokers are in log recovery',
    () => starting(outage([rf3(1), rf3(2)]), { 1: down('hung') }),
    'critical KafkaHaClusterUnreachable; wait 1&2&3 (starting)',
  ],
  [
    "after some minutes of starting, the advice points to the broker's log",
    () =>
      tenMinutesLater(
        starting(cluster([rf3(-1, [2]), rf3(1, [1])], { 2: down(), 3: down() }, { brokers: [1] }), { 1: up() }),
      ),
    'critical KafkaPartitionsLeaderless; check_broker 2 (wait_overdue); wait 3 (starting)',
  ],
  [
    'a slow start while other brokers are serving',
    () =>
      tenMinutesLater(
        starting(cluster([rf3(1, [1])], { 2: down(), 3: down() }, { brokers: [1], minIsr: 1 }), { 1: up() }),
      ),
    'warning KafkaBrokerDown; wait 2&3 (starting)',
  ],
  [
    'the session is over, and the controller is about to elect',
    () => noFailover(5, false, [1, 2]),
    'critical KafkaPartitionLeadersUnreachable; wait 3 (failover)',
  ],
  [
    'ZooKeeper is not watched, and no failover happens',
    () => noFailover(70, false),
    'critical KafkaPartitionLeadersUnreachable; check_network 3 (overdue); start 3 (overdue)',
  ],
  [
    'ZooKeeper is not watched, and the failover may still happen',
    () => noFailover(20, false),
    'critical KafkaPartitionLeadersUnreachable; wait 3 (failover)',
  ],
  [
    'the session has expired, and the controller does not elect: a restart would cost more partitions',
    () => noFailover(25, false, [1, 2]),
    'critical KafkaPartitionLeadersUnreachable; replace_controller 1 (not_electing); wait 3 (leaves_isr)',
  ],
  [
    'a separate KRaft controller does not elect',
    () => noFailover(25, true, [1, 2]),
    'critical KafkaPartitionLeadersUnreachable; restart 101 (not_electing); wait 3 (leaves_isr)',
  ],
  [
    'a KRaft controller keeps a leader that only times out, and so may still send heartbeats',
    () => noFailover(25, true, [1, 2], down('timeout')),
    'critical KafkaPartitionLeadersUnreachable; wait 3 (failover)',
  ],
  [
    'a KRaft controller keeps a leader that times out and fetches nothing: it is not known to run',
    () => noFailover(70, true, [1, 2], down('timeout')),
    'critical KafkaPartitionLeadersUnreachable; check_network 3 (overdue); bring_back 3 (overdue)',
  ],
  [
    'all brokers hang',
    () => outage([rf3(1), rf3(2)], 'hung'),
    'critical KafkaHaClusterUnreachable; resume 1&2&3 (all_down)',
  ],
  [
    'controllers that the exporter does not watch have no quorum',
    () => {
      const store = kraft()
      const since = store.now.mono
      for (let i = 0; i < 40; i++) store.receives('quorum', kraftQuorum([], silent(since, 'hung'))).tick(1_000)
      return store
    },
    'critical KafkaQuorumLost',
  ],
]

describe('the verdict and what to do', () => {
  it.each([...cases, ...careful])('%s', (_, store, facts) => expect(factsIn(store())).toBe(facts))

  it('wording', async () => {
    const wording = wordingOf([...cases, ...careful].map(([why, store]) => [why, headlineIn(store())]))
    await expect(wording).toMatchFileSnapshot('__snapshots__/headlines.txt')
  })

  it('a slow start shows its duration', () => {
    const store = starting(outage([rf3(1), rf3(2)]), { 1: down() })
    const texts = (): readonly string[] =>
      statusIn(store).nodes.flatMap(({ servers }) => servers.map(({ text }) => text))
    expect(texts()).toContain('is starting: it accepts connections again, but does not answer yet')
    tenMinutesLater(store)
    expect(texts()).toContain('has been starting for 10 min: it accepts connections again, but does not answer yet')
  })

  it('a broker with a dead disk is not restarted while others need it', () => {
    const directory = { ...offlineDir, path: '/data1' }
    const advice = (isr: readonly number[]) =>
      statusIn(
        cluster([rf3(2, [...isr])], {}, { minIsr: 1 })
          .receives('disks', { brokers: new Map([[2, [directory]]]) })
          .tick(100),
      ).findings.find(({ runbook }) => runbook === 'KafkaLogDirOffline')?.advice
    expect(advice([1, 2, 3])).toMatchInlineSnapshot(
      `"Find and fix the cause of the failed log directory of broker 2 (/data1), then restart it. Search the log for LogDirFailureChannel. Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg)."`,
    )
    expect(advice([2])).toMatchInlineSnapshot(
      `"Find and fix the cause of the failed log directory of broker 2 (/data1). Search the log for LogDirFailureChannel. Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg). Do not restart broker 2 yet: 1 partition needs it until other replicas are in sync."`,
    )
  })

  it('a failed disk comes before its under-replicated partitions, which cannot catch up', () => {
    const directory = { ...offlineDir, path: '/data1' }
    const store = cluster([rf3(1, [1, 3])], {}, { minIsr: 1 })
    const { findings } = statusIn(store.receives('disks', { brokers: new Map([[2, [directory]]]) }).tick(100))
    expect(findings.map(({ text, advice }) => `${text} -> ${advice}`)).toMatchInlineSnapshot(`
      [
        "Log directory /data1 on broker 2 failed and is offline. -> Find and fix the cause of the failed log directory of broker 2 (/data1), then restart it. Search the log for LogDirFailureChannel. Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg).",
        "Serving, but 1 partition is under-replicated. Tolerates 1 broker failure. -> The missing replicas cannot return while the log directory is offline.",
      ]
    `)
  })

  it('the level is the severity of the first finding, and all sentences are well-formed', () => {
    for (const [name, scene] of Object.entries(scenes)) {
      const { level, findings, summary } = statusIn(scene())
      const [first] = findings.filter(({ severity }) => severity !== 'note')
      expect([name, level]).toEqual([name, first?.severity ?? 'ok'])
      for (const text of [summary, ...findings.flatMap((finding) => [finding.text, finding.advice])]) {
        expect(text).toMatch(/^$|^[A-Z0-9].*[.)]$/s)
        expect(text).not.toMatch(/undefined|NaN|\.\.| {2}/)
      }
    }
  })
})

describe('a killed broker in ZooKeeper mode', () => {
  const killed = (ms: number, reason: Parameters<typeof down>[0] = 'refused'): TestStore => {
    const store = cluster([rf3(1), rf3(2), rf3(3)], {})
    const sessions = (expiresIn: number) => ({
      servers: new Map(),
      timeouts: new Map([['0x1', 18_000]]),
      dump: {
        at: store.now,
        server: 'zk1:2181',
        epoch: 5,
        errorMs: 300,
        sessions: new Map([['0x1', { expiresAt: store.now.wall + expiresIn, broker: 2 }]]),
      },
    })
    store.receives('sessions', sessions(18_000)).pass(500)
    store.receives('liveness', liveness({ 1: up(), 2: down(reason), 3: up() })).pass(ms - 500)
    return store
      .receives('zookeeper', ensemble(leads(2), follows(), follows()))
      .receives('sessions', sessions(18_000 - ms))
      .receives('liveness', liveness({ 1: up(), 2: down(reason), 3: up() }))
      .receives('topology', topology({ topics: { t: [rf3(1), rf3(2), rf3(3)] } }))
  }

  it('promises no failover for a partition that has no other in-sync replica', () => {
    const store = killed(8_000).receives('topology', topology({ topics: { t: [rf3(1), rf3(2), rf3(2, [2])] } }))
    expect(statusIn(store).advice).toMatch(
      /^Partitions that another broker can lead fail over in 10 s\. .*start broker 2: 1 partition has no other in-sync replica\./,
    )
  })

  it('shows when its session expires, and that it cannot start until then', () => {
    const status = statusIn(killed(8_000))
    expect(status.advice).toMatch(/^Other brokers take over in 10 s\.$/)
    const broker = status.nodes.flatMap(({ servers }) => servers).find(({ name }) => name === 'broker 2')
    expect(broker).toMatchObject({ state: 'down', reason: 'refused', givenUpInSeconds: 10, refusedForSeconds: 10 })
    expect(broker?.text).toMatchInlineSnapshot(
      `"down (connection refused). Its ZooKeeper session expires in 10 s. Do not start the broker before that: it would exit again"`,
    )
  })

  it('may be started immediately after a clean stop, once Kafka no longer lists it', () => {
    const store = killed(2_000).pass(100)
    store.receives('topology', topology({ brokers: [1, 3], topics: { t: [rf3(1), rf3(3), rf3(3)] } }))
    const broker = statusIn(store)
      .nodes.flatMap(({ servers }) => servers)
      .find(({ name }) => name === 'broker 2')
    expect(broker).toMatchObject({ givenUpInSeconds: undefined, refusedForSeconds: undefined })
    expect(broker?.text).toBe('down (connection refused)')
  })

  it('gets no warning against an early start when its host is unreachable', () => {
    const servers = statusIn(killed(8_000, 'timeout')).nodes.flatMap((node) => node.servers)
    expect(servers.find(({ name }) => name === 'broker 2')?.text).toMatchInlineSnapshot(
      `"unreachable. Its ZooKeeper session expires in 10 s"`,
    )
  })

  it('that led the KRaft quorum is fenced a whole session after the next election', () => {
    const store = kraft().pass(500)
    const live = up({ kraft: true, controllerId: 2 })
    store.receives('liveness', liveness({ 1: live, 2: down(), 3: live })).repeatsMetadata()
    const status = (...controllers: Parameters<typeof kraftQuorum>[0]) =>
      statusIn(store.receives('quorum', kraftQuorum(controllers)).tick(100))
    const gone = silent(store.now.mono, 'refused')
    expect(status(notLeader, gone, notLeader).advice).toMatch(/^Start broker 2: a failover needs a quorum/)
    store.pass(2_000)
    expect(status(notLeader, gone, notLeader).advice).toMatch(/^Start broker 2: a failover needs a quorum/)
    const voters = [replica(3_002, 5_010, 0), replica(3_000, 5_010, 200), replica(3_001, 5_000, 60_000)]
    expect(status(notLeader, gone, described(voters, 8)).advice).toMatch(/^Other brokers take over in 9 s\.$/)
    store.pass(2_000)
    expect(status(notLeader, gone, described(voters, 8)).advice).toMatch(/^Other brokers take over in 7 s\.$/)
  })

  it('is fenced no later because a follower of the KRaft quorum died with it', () => {
    const store = kraft().pass(500)
    const live = up({ kraft: true, controllerId: 2 })
    store.receives('liveness', liveness({ 1: live, 2: down(), 3: live })).pass(3_000)
    const voters = [replica(3_001, 5_010, 0), replica(3_000, 5_010, 200), replica(3_002, 4_990, 60_000)]
    const gone = silent(store.now.mono, 'refused')
    store.receives('quorum', kraftQuorum([notLeader, described(voters, 7), gone])).tick(100)
    expect(statusIn(store).advice).toMatch(/^Other brokers take over in 5 s\.$/)
  })

  it('is starting when it has a new session and does not answer yet', () => {
    const store = killed(8_000)
    const at = store.pass(15_000).now
    const renewed = new Map([['0x2', { expiresAt: at.wall + 17_000, broker: 2 }]])
    store.receives('zookeeper', ensemble(leads(2), follows(), follows())).receives('sessions', {
      servers: new Map(),
      timeouts: new Map([['0x2', 18_000]]),
      dump: { at, server: 'zk1:2181', epoch: 5, errorMs: 300, sessions: renewed },
    })
    const status = statusIn(store)
    const broker = status.nodes.flatMap(({ servers }) => servers).find(({ name }) => name === 'broker 2')
    expect(broker?.text).toMatchInlineSnapshot(`"is starting: it runs again, but does not answer yet"`)
    expect(broker?.refusedForSeconds).toBeUndefined()
    expect(status.advice).not.toMatch(/wait \d+ s/i)
  })

  it('is alive if its session keeps being renewed', () => {
    const store = killed(8_000)
    const at = store.pass(10_000).now
    const renewed = new Map([['0x1', { expiresAt: at.wall + 17_000, broker: 2 }]])
    store.receives('zookeeper', ensemble(leads(2), follows(), follows())).receives('sessions', {
      servers: new Map(),
      timeouts: new Map([['0x1', 18_000]]),
      dump: { at, server: 'zk1:2181', epoch: 5, errorMs: 300, sessions: renewed },
    })
    expect(statusIn(store).advice).toMatchInlineSnapshot(
      `"ZooKeeper still receives heartbeats from broker 2. If clients are served, fix the network between the exporter and it; if not, check that advertised.listeners has the right address (now kafka2:9092)."`,
    )
  })

  it.each([0, 4_000])(
    'does not count as alive because of a dump %i ms after its exit, with a session of 6 s',
    (dumpAfterMs) => {
      const live = up()
      const store = healthy().receives('zookeeper', ensemble(leads(2), follows(), follows()))
      // The ZooKeeper leader rounds the expiry time up to a tick.
      const sessions = new Map([['0x1', { expiresAt: store.now.wall + 8_000, broker: 2 }]])
      const bringDump = (): void => {
        const dump = { at: store.now, server: 'zk1:2181', epoch: 5, errorMs: 1_000, sessions }
        store.receives('sessions', { servers: new Map(), timeouts: new Map([['0x1', 6_000]]), dump })
      }
      bringDump()
      store.receives('liveness', liveness({ 1: live, 2: live, 3: live }))
      store.receives('liveness', liveness({ 1: live, 2: down(), 3: live })).pass(dumpAfterMs)
      bringDump()
      store.tick(4_500 - dumpAfterMs)
      expect(statusIn(store).advice).toBe('Other brokers take over in 4 s.')
    },
  )

  it('does not count as alive because a new ZooKeeper leader reset its session timeout', () => {
    const store = killed(8_000)
    store
      .pass(30_000)
      .receives('zookeeper', ensemble(leads(2, 6), follows(6), follows(6)))
      .pass(1_000)
    const at = store.now
    const again = new Map([['0x1', { expiresAt: at.wall + 17_000, broker: 2 }]])
    store
      .receives('sessions', {
        servers: new Map(),
        timeouts: new Map([['0x1', 18_000]]),
        dump: { at, server: 'zk1:2181', epoch: 6, errorMs: 300, sessions: again },
      })
      .receives('topology', topology({ topics: { t: [rf3(1), rf3(2), rf3(3)] } }))
    expect(statusIn(store).advice).toMatch(/^Other brokers take over in 17 s\.$/)
  })
})

describe('what explains the verdict', () => {
  it('lists the affected partitions by topic, and limits the list', () => {
    const { broken, moreBrokenTopics } = statusIn(leaderless())
    expect(moreBrokenTopics).toBe(0)
    expect(broken).toMatchObject([
      { topic: 'orders', partitions: '2', state: 'leaderless', count: 1, of: 3, text: 'no leader' },
    ])
    const many = Object.fromEntries(
      Array.from({ length: 2_000 }, (_, i) => [`t${i}`, [{ leader: -1, replicas: [3], isr: [3] }]]),
    )
    const store = healthy()
      .receives('liveness', liveness({ 1: up(), 2: up(), 3: down() }))
      .receives('topology', topology({ brokers: [1, 2], topics: many }))
    const status = statusIn(store)
    expect(status.summary).toMatchInlineSnapshot(
      `"No topic takes writes or reads: all 2000 partitions have no leader. Broker 3 does not answer."`,
    )
    expect([status.broken.length, status.moreBrokenTopics]).toEqual([10, 1_990])
    expect(JSON.stringify(status).length).toBeLessThan(20_000)
  })

  it('says that an outage of __consumer_offsets stalls groups only if it does', () => {
    // Group `slow` stores its offsets in partition 1 of 2.
    const led = [1, 2].map((leader): PartitionSpec => ({ leader, replicas: [leader] }))
    const reported = topology({ brokers: [1, 2], topics: { __consumer_offsets: led } })
    const [rows, values] = [new Int32Array(), new Float64Array()]
    const layout = { ids: [], partitions: reported.partitions.layout, groupOf: rows, partitionOf: rows }
    const commits = {
      layout,
      committed: values,
      end: values,
      start: values,
      lag: values,
      writtenAt: values,
      lost: values,
      answeredBy: rows,
    }
    const without = (broker: number, unlisted: readonly number[] = []): string | undefined => {
      const store = new TestStore()
        .receives('topology', reported)
        .receives('liveness', liveness({ 1: up(), 2: up() }))
        .receives('groups', {
          groups: [],
          commits,
          knownIds: ['slow'],
          unlistedPartitions: unlisted,
          deniedCount: 0,
          omitted: 0,
        })
        .receives('liveness', liveness({ 1: up(), 2: up(), [broker]: down() }))
      return statusIn(store).broken[0]?.text
    }
    expect(without(1)).toMatchInlineSnapshot(`"its leader does not answer"`)
    expect(without(2)).toMatchInlineSnapshot(`"its leader does not answer: consumer groups are stalled"`)
    // An exporter that started during the outage cannot list that leader's groups, so it assumes that some exist.
    expect(without(1, [0])).toMatchInlineSnapshot(`"its leader does not answer: consumer groups are stalled"`)
  })

  it('names a hanging transaction, and the command that aborts it', () => {
    const held = { topic: 't', records: 9, since: 0, start: 40, producerId: 7, isUnknownToCoordinators: false }
    const store = cluster([rf3(1), rf3(2), rf3(3)], {}).receives('transactions', {
      blocked: [
        { ...held, partition: 2, transactionalId: 'billing', isCompleted: true },
        { ...held, partition: 1, transactionalId: 'long', isCompleted: false },
      ],
      omitted: 0,
    })
    expect(headlineIn(store)).toMatchInlineSnapshot(
      `"warning: Consumers with isolation.level=read_committed are blocked on t-2: transaction billing is hanging. -> Its coordinator has finished it, so it may be committed in other partitions. To abort the transaction and discard its records, run: \`kafka-transactions.sh --bootstrap-server kafka1:9092 abort --topic t --partition 2 --start-offset 40\`."`,
    )
  })

  it('quotes the topic of a hanging transaction for the shell', () => {
    const held = { partition: 0, records: 9, since: 0, start: 40, producerId: 7, isUnknownToCoordinators: false }
    const blocked = [{ ...held, topic: 't; echo no', transactionalId: 'billing', isCompleted: true }]
    const store = cluster([rf3(1)], {}).receives('transactions', { blocked, omitted: 0 })
    expect(headlineIn(store)).toContain("--topic 't; echo no' --partition")
  })

  it('reports stalled transactions even if all their partitions have a leader that answers', () => {
    const waits: PartitionSpec = { leader: 1, replicas: [1, 2] }
    const store = new TestStore()
      .receives(
        'topology',
        topology({ brokers: [1, 2], topics: { __transaction_state: [waits, { leader: 1, replicas: [1] }] } }),
      )
      .receives('liveness', liveness({ 1: up(), 2: up() }))
      .receives('liveness', liveness({ 1: up(), 2: down() }))
      .repeatsMetadata()
    expect(statusIn(store).findings.map(({ text }) => text)).toContain(
      'Some transactions are stalled: 1 of 2 partitions of __transaction_state cannot be written.',
    )
  })

  it('puts a broker and a ZooKeeper server of one host on one node', () => {
    const store = healthy().receives('zookeeper', {
      ...ensemble(leads(2), follows(), follows()),
      addresses: ['kafka1:2181', 'kafka2:2181', 'zk3:2181'],
      servers: new Map([['kafka1:2181', leads(2)]]),
    })
    expect(statusIn(store).nodes.map(({ name, servers }) => [name, servers.length])).toEqual([
      ['kafka1', 2],
      ['kafka2', 2],
      ['kafka3', 1],
      ['zk3', 1],
    ])
  })

  it.each([
    ['has never answered', dead(), /does not answer at zk1:2181/],
    ['has no quorum, according to the only configured server', notServing, /is not serving at zk1:2181/],
  ])('warns about a cluster whose ZooKeeper %s', (_, server, expected) => {
    const live = up()
    const poll = topology({ topics: { t: [rf3(1), rf3(2), rf3(3)] } })
    const store = new TestStore()
    for (let second = 0; second < 20; second++) {
      store
        .tick(1_000)
        .receives('liveness', liveness({ 1: live, 2: live, 3: live }))
        .receives('topology', poll)
        .receives('configs', configs({ t: 2 }))
        .receives('reassignments', none)
        .receives('zookeeper', ensemble(server))
    }
    const [finding] = statusIn(store).findings
    expect(finding).toMatchObject({ severity: 'warning', runbook: 'KafkaQuorumLost' })
    expect(finding?.text).toMatch(expected)
    expect(finding?.advice).toMatch(/--zookeeper\.server.*do not restart brokers/)
  })

  it('says that a ZooKeeper server that just started has not joined yet, not that there is no quorum', () => {
    const textIn = (poll: ReturnType<typeof ensemble>): string | undefined =>
      statusIn(healthy().receives('zookeeper', poll))
        .nodes.flatMap((node) => node.servers)
        .filter(({ kind }) => kind === 'zookeeper')
        .at(-1)?.text
    expect(textIn(ensemble(leads(1), follows(), notServing))).toMatchInlineSnapshot(
      `"is running but not serving: it has not joined the quorum"`,
    )
    expect(textIn(ensemble(dead(), dead(), notServing))).toMatchInlineSnapshot(
      `"is running but not serving: it has no quorum"`,
    )
  })

  it('shows nodes with a problem first when there are many', () => {
    const brokers = Array.from({ length: 40 }, (_, i) => i + 1)
    const states = Object.fromEntries(brokers.map((id) => [id, id === 33 ? down() : up({ brokerIds: brokers })]))
    const store = new TestStore()
      .receives('topology', topology({ brokers, topics: { t: [{ leader: 1, replicas: brokers }] } }))
      .receives('liveness', liveness(states))
    const { nodes, moreNodes } = statusIn(store)
    expect([nodes.length, moreNodes, nodes[0]?.name]).toEqual([12, 28, 'kafka33'])
  })

  it('leaves out values that are not known', () => {
    const { partitions, margin, cluster: about } = statusIn(beforeAnything())
    expect(JSON.stringify({ partitions, margin, about })).toBe('{"partitions":{},"about":{}}')
    expect(statusIn(totalOutage()).partitions).toMatchObject({ leaderless: undefined, unavailable: 6 })
    expect(statusIn(rightAfterTheKill()).partitions).toMatchObject({
      leaderless: 0,
      unreachableLeader: 1,
      unavailable: 1,
    })
  })

  /** Probe results in which each broker has answered at its own advertised address. */
  const atOwnAddresses = (states: States): ReturnType<typeof liveness> => ({
    ...liveness(states),
    lastAddresses: new Map([1, 2, 3].map((id) => [id, textOf(id)])),
  })

  const combined = (states: States): TestStore => {
    const voters = [replica(1, 5_000, 0), replica(2, 5_000, 100), replica(3, 5_000, 100)]
    const live = up({ kraft: true })
    return new TestStore()
      .receives('topology', topology({ topics: { t: [rf3(1), rf3(2), rf3(3)] } }))
      .receives('liveness', atOwnAddresses({ 1: live, 2: live, 3: live }))
      .receives('configs', configs({ t: 1 }))
      .receives('reassignments', none)
      .receives('quorum', kraftQuorum([], described(voters)))
      .pass(500)
      .receives('liveness', atOwnAddresses({ 1: live, 2: live, 3: live, ...states }))
  }

  it('knows immediately that failover is impossible when most combined nodes have died', () => {
    const { summary, advice, findings } = statusIn(combined({ 2: down(), 3: down('closed') }).repeatsMetadata())
    expect(summary).toMatchInlineSnapshot(
      `"All 3 partitions of t take no writes with acks=all, and some cannot be read. Brokers 2 and 3 do not answer. Kafka's controllers have no quorum."`,
    )
    expect(advice).toMatchInlineSnapshot(`"Start brokers 2 and 3: without a quorum, no new leaders can be elected."`)
    expect(findings[2]).toMatchObject({ severity: 'critical', runbook: 'KafkaQuorumLost' })
    expect(`${findings[2]?.text} -> ${findings[2]?.advice}`).toMatchInlineSnapshot(
      `"Failover is impossible: Kafka's controllers have no quorum. -> Start brokers 2 and 3. Do not restart running brokers."`,
    )
    expect(headlineIn(combined({ 3: down() }).repeatsMetadata())).toMatchInlineSnapshot(
      `"critical: All 3 partitions of t take no writes with acks=all, and some cannot be read. Broker 3 does not answer. -> Other brokers take over in 9 s."`,
    )
  })

  it('a KRaft broker that is listed again and does not answer yet is starting', () => {
    const live = up({ kraft: true })
    const without3 = { 1: live, 2: live, 3: down() }
    const store = combined({})
      .receives('liveness', liveness(without3))
      .receives('topology', topology({ topics: { t: [rf3(1, [1, 2])] }, brokers: [1, 2] }))
      .pass(60_000)
      .receives('liveness', liveness(without3))
      .receives('topology', topology({ topics: { t: [rf3(1)] } }))
    const voters = [replica(1, 5_000, 0), replica(2, 5_000, 100), replica(3, 5_000, 100)]
    store.receives('quorum', kraftQuorum([], described(voters)))
    expect(headlineIn(store)).toMatchInlineSnapshot(
      `"warning: Serving, but broker 3 does not answer. Tolerates 1 broker failure. -> Wait for broker 3: it is starting."`,
    )
    // Rejoining the ISR proves only for a few seconds that the broker fetches.
    store.pass(4_000).receives('liveness', liveness(without3))
    expect(headlineIn(store)).toMatch(/^critical: /)
  })

  it('starts combined KRaft nodes together, because a node started alone exits', () => {
    const live = up({ kraft: true })
    const gone = { 1: down(), 2: down(), 3: down() }
    const store = combined({})
      .pass(20_000)
      .receives('liveness', liveness({ ...gone, 1: live }))
      .pass(20_000)
      .receives('liveness', liveness(gone))
      .tick(100)
    const together = 'at the same time'
    expect(statusIn(store).advice).toContain(`Start brokers 1, 2 and 3 ${together}`)
    const [broker] = statusIn(store).nodes.flatMap(({ servers }) => servers)
    expect(broker?.text).toMatchInlineSnapshot(`"is not listening: it is down, or waiting for the controller quorum"`)
    store.receives('liveness', liveness({ ...gone, 1: down('hung') })).tick(100)
    expect(statusIn(store).advice).toContain(`Start brokers 2 and 3 ${together}`)
  })

  it('the margin of a cluster of combined nodes is limited by the margin of its quorum', () => {
    const voters = [replica(1, 5_000, 0), replica(2, 5_000, 100), replica(3, 10, 60_000)]
    const live = up({ kraft: true })
    const store = new TestStore()
      .receives('topology', topology({ topics: { t: [rf3(1, [1, 2])] }, brokers: [1, 2] }))
      .receives('liveness', liveness({ 1: live, 2: live, 3: down() }))
      .receives('configs', configs({ t: 1 }))
      .receives('reassignments', none)
      .receives('quorum', kraftQuorum([], described(voters)))
    expect(headlineIn(store)).toMatchInlineSnapshot(
      `"warning: Serving, but broker 3 does not answer. No redundancy left: one more broker failure costs the controllers their quorum. -> Start broker 3. If the process is still running, resume it, and kill it (kill -9) only if its log shows no progress."`,
    )
  })
})

it('does not advise resuming brokers that hang because ZooKeeper is down', () => {
  const store = cluster([rf3(1), rf3(2), rf3(3)], { 1: down('hung'), 2: down('hung') })
  expect(
    statusIn(store.receives('zookeeper', ensemble(dead(), dead(), notServing)).tick(100)).advice,
  ).toMatchInlineSnapshot(
    `"Start zk1 or zk2 first, then check whether brokers 1 and 2 answer again. Do not restart brokers 1 and 2: no broker can start without the quorum."`,
  )
})

describe('what is known beyond the state of brokers', () => {
  const known = (facts: Partial<State['judgement']>, view: Partial<State['view']> = {}): Status => {
    const state = withJudgement(healthy().state, facts)
    return statusOf({ ...state, view: { ...state.view, ...view } }, { version: '1.2.3', changes: [] })
  }
  const reported = ({ findings }: Status): readonly string[] =>
    findings.filter(({ severity }) => severity !== 'note').map(({ text, advice }) => `${text} -> ${advice}`)

  it('a broker that runs without being registered', () => {
    expect(reported(known({ registrations: { lost: [2], retired: [] } }))).toMatchInlineSnapshot(`
      [
        "Broker 2 is running but no longer registered in the cluster: clients cannot use it. -> Make sure that broker 2 can reach ZooKeeper, then restart it: it has not registered again. If the shutdown hangs, use kill -9.",
      ]
    `)
  })

  it('a broker that is not registered at the moment, and so cannot catch up', () => {
    const store = cluster([rf3(1, [1, 3]), rf3(3, [1, 3])], {}, { brokers: [1, 3], minIsr: 1 })
    const { state } = store
    const history = {
      ...state.history,
      registrations: { ...state.history.registrations, unlistedSince: new Map([[2, 0]]) },
    }
    expect(statusOf({ ...state, history }, { version: '1', changes: [] }).advice).toMatchInlineSnapshot(
      `"Broker 2 is not registered at the moment. If that lasts for a minute, read its log."`,
    )
  })

  it('a wrong chroot in ZooKeeper', () => {
    const { state } = healthy().receives('znodes', {
      ...znodes({}),
      wrongChroot: { configured: '/', holds: 'no_kafka', actual: '/prod' },
    })
    expect(reported(known({}, { znodes: state.view.znodes }))).toMatchInlineSnapshot(`
      [
        "No Kafka found at ZooKeeper's root. -> Add the chroot /prod at the end of --zookeeper.server.",
      ]
    `)
  })

  it.each([
    ['/', 'Remove the chroot /wrong from --zookeeper.server.'],
    ['/prod', 'In --zookeeper.server, replace /wrong with the chroot /prod.'],
    [undefined, "If the brokers' zookeeper.connect has another chroot or other servers, correct --zookeeper.server."],
  ])('a configured chroot that has to be replaced by %s', (actual, advice) => {
    const { state } = healthy().receives('znodes', {
      ...znodes({}),
      wrongChroot: { configured: '/wrong', holds: 'no_kafka', actual },
    })
    expect(reported(known({}, { znodes: state.view.znodes }))).toEqual([expect.stringContaining(`-> ${advice}`)])
  })

  it('the exit cause of a broker', () => {
    const store = cluster([rf3(2, [2, 3])], { 1: down() }, { brokers: [2, 3], minIsr: 1 })
    const status = statusOf(withExitCauses(store.state, { 1: 'disk_full' }), { version: '1', changes: [] })
    expect(status.advice).toMatchInlineSnapshot(`"Make room on broker 1, whose disk is full (/data), then start it."`)
    expect(status.nodes[0]?.servers[0]?.text).toMatchInlineSnapshot(`"exited: disk full (/data)"`)
  })
})

it('brokers do not count as down when the exporter has no Kerberos ticket', () => {
  const { judgement } = withoutTickets().state
  expect([...judgement.brokers.values()].map(({ state }) => state)).toEqual(['unknown', 'unknown', 'unknown'])
  expect(judgement.reachable).toBe(true)
  expect(judgement.health).toMatchObject({ leaderless: 0, unreachableLeader: 0, unjudged: 3 })
  expect(judgement.controller?.up).not.toBe(false)
  expect(
    statusIn(withoutTickets())
      .nodes.flatMap(({ servers }) => servers)
      .map(({ text }) => text),
  ).toContainEqual(expect.stringContaining('no KDC answered in time'))
})

describe('an exporter without free descriptors', () => {
  const { failure } = networkFailure(errorWithCode('EMFILE'))
  const limited = { up: false, failure } as const

  it.each([
    ['one broker', () => cluster([rf3(1), rf3(2), rf3(3)], { 2: limited })],
    ['any broker', () => cluster([rf3(1), rf3(2), rf3(3)], { 1: limited, 2: limited, 3: limited })],
    ['its bootstrap server', () => bootstrapServer(limited)],
  ])('for %s calls no broker down, and names its limit', (_, play) => {
    const store = play()
    const { level, summary, advice, nextSteps } = statusIn(store)
    expect(nextSteps).toEqual([])
    expect([...store.state.judgement.brokers.values()].map(({ state }) => state)).not.toContain('down')
    expect([level, summary, advice]).toEqual([
      'unknown',
      expect.stringContaining('limit of open files (EMFILE)'),
      expect.stringContaining('LimitNOFILE'),
    ])
  })

  it("names its limit in the broker's alert", () => {
    const { state } = cluster([rf3(1), rf3(2), rf3(3)], { 2: limited })
    expect(findingsOfAlert(state, 'KafkaHaCannotConnect', { broker: '2' })).toMatchObject([{ kind: 'local_limit' }])
  })

  it('names its limit whichever source has run into it, until that is over', () => {
    const store = cluster([rf3(1), rf3(2), rf3(3)], {})
    const isNamed = (): boolean => findingsOf(store.state).some(({ kind }) => kind === 'local_limit')
    store.counters.offsets.failed('kafka2:9092', failure)
    store.pollsNothing('offsets')
    expect(isNamed()).toBe(true)
    store.pass(30_000).pollsNothing('offsets')
    expect(isNamed()).toBe(false)
  })
})

it('the KRaft controller does not count as down when the exporter has no Kerberos ticket', () => {
  const lost = { 1: withoutTicket, 2: withoutTicket, 3: withoutTicket }
  const store = kraft()
    .receives('liveness', liveness(lost))
    .receives('quorum', kraftQuorum([], silent(0, 'auth')))
  for (let i = 0; i < 60; i++) store.receives('liveness', liveness(lost)).tick(1_000)
  const { judgement } = store.state
  expect(judgement.controller?.up).not.toBe(false)
  expect(judgement.quorums.get('kraft')?.available).not.toBe(false)
  expect(headlineIn(store)).toContain('no KDC answered in time')
})

it('before Kafka 3.3 a note asks for the addresses of separate controllers', () => {
  const withoutTimes = described([3_000, 3_001, 3_002].map((id) => replica(id, 5_000)))
  const advice = (store: TestStore): readonly string[] =>
    statusIn(store.tick(10)).findings.map((finding) => finding.advice)
  const wanted = 'List each controller in --kafka.controller.'
  expect(advice(kraft().receives('quorum', kraftQuorum([], withoutTimes)))).toContain(wanted)
  expect(advice(kraft().receives('quorum', kraftQuorum([withoutTimes, notLeader, notLeader])))).not.toContain(wanted)
})

it('before Kafka 3.3 a DescribeQuorum response ends the loss of the quorum, although it proves no majority', () => {
  const live = up({ kraft: true, controllerId: 2 })
  const withoutTimes = described([3_000, 3_001, 3_002].map((id) => replica(id, 5_000)))
  const store = kraft()
  const polls = (answer: Parameters<typeof kraftQuorum>[1], seconds: number): void => {
    for (let i = 0; i < seconds; i++) {
      store.receives('liveness', liveness({ 1: live, 2: live, 3: live }))
      store.receives('quorum', kraftQuorum([], answer)).tick(1_000)
    }
  }
  const isLost = (): boolean | undefined =>
    store.state.conditions.find(({ condition }) => condition === 'quorum_lost')?.holds
  polls(notLeader, 40)
  expect(isLost()).toBe(true)
  polls(withoutTimes, 5)
  expect(store.state.judgement.quorums.get('kraft')?.available).toBeUndefined()
  expect(store.state.judgement.controller?.up).toBe(true)
  expect(store.state.history.quorums.lost.has('kraft')).toBe(false)
  expect(isLost() ?? false).toBe(false)
})

it.each([
  ['client.properties', true],
  ['kcat.conf', false],
])('an unknown CA with %s: the advice names the trust store only for a Java file', (ofExporter, isNamed) => {
  const { state } = bootstrapServer(down('tls', 'self-signed certificate in certificate chain'))
  const [finding] = findingsOf({
    ...state,
    clientFiles: { ofExporter, hasJavaKeys: isNamed, ofTools: 'admin.properties' },
  })
  expect(finding?.advice.includes('ssl.truststore.location')).toBe(isNamed)
})
