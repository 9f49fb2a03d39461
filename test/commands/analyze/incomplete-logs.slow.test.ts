import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { recorded } from '../../collect/logs/lines.ts'
import { scratch } from './scratch.ts'
import { run, analyzeFiles, type AnalyzeJson } from '../../../testbed/exporter/analyze.ts'

// If some logs are missing, `analyze` reports what the others prove, and no more.
const root = join(import.meta.dirname, '../../fixtures/logs')
const parts = (scenario: string, ...names: string[]): Promise<AnalyzeJson> =>
  analyzeFiles(...names.map((name) => join(root, scenario, `${name}.log.gz`)))
const verdicts = ({ incidents }: AnalyzeJson): unknown[] =>
  incidents.map(({ how, scope, nodes }) => [how, scope, nodes.join()])
const losses = ({ incidents }: AnalyzeJson): unknown[] =>
  incidents.flatMap((incident) => incident.losses.map(({ role, id, how }) => `${role} ${id ?? ''} ${how}`))

describe('a node that was killed (2.6.0 G)', () => {
  it('from the surviving brokers alone: lost, with an unknown cause', async () => {
    const report = await parts('2.6.0/G', 'kafka2', 'kafka3')
    expect(verdicts(report)).toEqual([['unknown', 'broker', '1']])
    expect(report.incidents[0]?.phases.map(({ name }) => name)).not.toContain('session expired')
    expect(report.notes.join()).toContain('no ZooKeeper log')
  })
  it('from the surviving ZooKeeper servers alone: the owner of the expired session is unknown', async () => {
    const report = await parts('2.6.0/G', 'zk2', 'zk3')
    expect(verdicts(report)).toEqual([['ended', 'zookeeper', '1']])
    expect(losses(report)).toEqual(['zookeeper 1 ended', 'client  crash'])
    expect(report.incidents[0]?.phases.find(({ name }) => name === 'session expired')?.text).toContain(
      'expired session 0x300002ad5a40000 (owner unknown)',
    )
  })
  it('from its own logs alone: a crash at an unknown time', async () => {
    const report = await parts('2.6.0/G', 'kafka1', 'zk1')
    expect(verdicts(report)).toEqual([['crash', 'node', '1']])
    expect(report.incidents[0]?.order).toBeNull()
    expect(report.quorum).toEqual([])
  })
  it('from all survivors: the same result as with all logs', async () => {
    const report = await parts('2.6.0/G', 'kafka2', 'kafka3', 'zk2', 'zk3')
    expect(verdicts(report)).toEqual([['crash', 'node', '1']])
    // The line that links broker 1 to its session is missing, so the link is inferred from the controller's log.
    expect(report.notes.join()).toContain('session 0x300002ad5a40000 is assumed to belong to broker 1')
    expect(report.incidents[0]?.order?.first).toBe('zookeeper')
  })
})

describe('a node that was cut off (2.6.0 H, 4.1.1 H)', () => {
  it('from the other nodes alone: either cut off or paused', async () => {
    const report = await parts('2.6.0/H', 'kafka2', 'kafka3', 'zk2', 'zk3')
    expect(report.incidents.map(({ how }) => how)).not.toContain('crash')
    expect(report.incidents.map(({ how }) => how)).not.toContain('cut')
    expect(report.incidents[0]?.how).toBe('silent')
  })
  it('from its own logs alone', async () => {
    const report = await parts('2.6.0/H', 'kafka1', 'zk1')
    expect(verdicts(report)).toEqual([['cut', 'node', '1']])
    expect(report.quorum.map(({ seenBy }) => seenBy)).toEqual([1])
  })
  it('from its own logs alone: learning of the expiry is not reported as the expiry', async () => {
    const [incident] = (await parts('2.6.0/H', 'kafka1', 'zk1')).incidents
    const steps = incident?.phases.map(({ name }) => name)
    expect(steps).toContain('learned of expiry')
    expect(steps).not.toContain('session expired')
    expect(Object.keys(incident?.figures ?? {})).toContain('until it learned that its session had ended')
    expect(Object.keys(incident?.figures ?? {})).not.toContain('until the session ended')
    const [whole] = (await analyzeFiles(join(root, '2.6.0/H'))).incidents
    expect(Object.keys(whole?.figures ?? {})).toContain('until the session ended')
    expect(Object.keys(whole?.figures ?? {})).not.toContain('until it learned that its session had ended')
  })
  it('with KRaft from the others alone', async () => {
    expect(verdicts(await parts('4.1.1/H', 'kafka2', 'kafka3'))).toEqual([['silent', 'node', '1']])
  })
  it('with KRaft from the log of the old leader alone', async () => {
    const report = await parts('4.1.1/H', 'kafka1')
    expect(report.incidents.map(({ title }) => title)).toEqual([
      'Node 1 kept running but could not reach the other nodes (it was cut off, or they were down)',
    ])
    expect(report.quorum.map(({ seenBy }) => seenBy)).toEqual([1])
  })
})

describe('a node that was stopped (2.6.0 F)', () => {
  it('from the other nodes alone: a clean stop, because of the controlled shutdown', async () => {
    const report = await parts('2.6.0/F', 'kafka2', 'kafka3', 'zk2', 'zk3')
    expect(verdicts(report)).toEqual([['stop', 'node', '1']])
  })
})

describe('ZooKeeper servers that exited one after the other (2.6.0 D)', () => {
  it('from the last one alone', async () => {
    const report = await parts('2.6.0/D', 'zk3')
    expect(verdicts(report)).toEqual([
      ['ended', 'zookeeper', '1'],
      ['ended', 'zookeeper', '2'],
    ])
    expect(report.quorum.map(({ kind, seenBy }) => [kind, seenBy])).toEqual([['lost', 3]])
  })
  it.each(['2.6.0/D', '2.6.0/E', '3.9.1/E'])(
    'from the brokers alone: that they lost ZooKeeper, and for how long (%s)',
    async (scenario) => {
      const names = ['kafka1', 'kafka2', 'kafka3']
      const report = await parts(scenario, ...names)
      expect(verdicts(report)).toEqual([])
      const acts = JSON.parse(readFileSync(join(root, scenario, 'acts.json'), 'utf8')) as [number, string][]
      const [, second] = acts.filter(([, act]) => act === 'stop' || act === 'kill')
      const start = acts.find(([, act]) => act === 'start')
      const [gap] = report.zookeeperLost
      expect(report.zookeeperLost).toHaveLength(1)
      expect(gap).toMatchObject({ brokers: [1, 2, 3], tried: 3, servers: 3 })
      // ZooKeeper closes its client connections once it notices the loss. The clients reconnect within seconds of its
      // return.
      const from = Date.parse(gap?.from ?? '') / 1000 - (second?.[0] ?? 0)
      const until = Date.parse(gap?.until ?? '') / 1000 - (start?.[0] ?? 0)
      expect(from).toBeGreaterThan(0)
      expect(from).toBeLessThan(7)
      expect(until).toBeGreaterThan(0)
      expect(until).toBeLessThan(7)
      const { out } = await run(['--time-zone=UTC', ...names.map((name) => join(root, scenario, `${name}.log.gz`))])
      expect(out).toMatch(/^BROKERS 1, 2 AND 3 LOST ZOOKEEPER for .*: none of the 3 servers was available;/m)
    },
  )
  it.each(['2.6.0/D', '2.6.0/E'])(
    'from the brokers plus the log of a server that was down itself (%s)',
    async (scenario) => {
      for (const server of ['zk1', 'zk2']) {
        const report = await parts(scenario, 'kafka1', 'kafka2', 'kafka3', server)
        expect(report.quorum).toEqual([])
        expect(report.zookeeperLost).toMatchObject([{ brokers: [1, 2, 3], servers: 3 }])
      }
      const survivor = await parts(scenario, 'kafka1', 'kafka2', 'kafka3', 'zk3')
      expect([survivor.quorum.length, survivor.zookeeperLost.length]).toEqual([1, 0])
    },
  )
  it("from a broker's log that ends before their return: one open loss, despite many retries", async () => {
    const lines = recorded('2.6.0/D/kafka1').split('\n')
    const end = lines.findIndex((line) => line.startsWith('[2026-11-22 17:27:20'))
    expect(end).toBeGreaterThan(0)
    const { out } = await run(['--format=json', '--time-zone=UTC', '-'], lines.slice(0, end).join('\n'))
    const report = JSON.parse(out) as AnalyzeJson
    expect(report.zookeeperLost).toMatchObject([{ brokers: [1], from: '2026-11-22T17:26:32.517Z', until: null }])
    expect(report.verdict).toContain('lost ZooKeeper from 17:26:32.517 to the end of the logs')
  })
  it("reports no brokers without ZooKeeper if the servers' logs are present, or if only one server exited", async () => {
    expect((await analyzeFiles(join(root, '2.6.0/D'))).zookeeperLost).toEqual([])
    expect((await parts('2.6.0/G', 'kafka2', 'kafka3')).zookeeperLost).toEqual([])
  })
})

describe('a log that was copied earlier than the others', () => {
  const { directory, written } = scratch('copied')
  const line = (time: string, text: string): string => `[2026-12-01 ${time}] INFO ${text}\n`
  const fetcher = '[ReplicaFetcher replicaId=2, leaderId=1, fetcherId=0]'
  const client = '(org.apache.kafka.clients.NetworkClient)'
  const broken =
    line(
      '12:00:00,500',
      `${fetcher} Error sending fetch request (sessionId=12, epoch=4) to node 1: (org.apache.kafka.clients.FetchSessionHandler)`,
    ) +
    'java.io.IOException: Connection to 1 was disconnected before the response was read\n' +
    line('12:00:00,510', `${fetcher} Node 1 disconnected. ${client}`)
  const refused = line(
    '12:00:01,000',
    `${fetcher} Connection to node 1 (kafka1/10.0.0.1:9092) could not be established. Broker may not be available. ${client}`,
  )

  it.each([
    ['one broken connection is not a crash', broken, []],
    ['a broker that stays unreachable has crashed', broken + refused, ['crash']],
  ])('%s', async (_, seen, expected) => {
    const start = (id: number): string =>
      line('11:50:00,000', `[KafkaServer id=${id}] started (kafka.server.KafkaServer)`)
    written(
      'kafka1.log',
      start(1) +
        line(
          '12:00:00,000',
          '[Partition orders-1 broker=1] ISR updated to [1,2] and zkVersion updated to [11] (kafka.cluster.Partition)',
        ),
    )
    written(
      'kafka2.log',
      start(2) +
        seen +
        line(
          '12:10:00,000',
          '[GroupMetadataManager brokerId=2] Removed 0 expired offsets in 0 milliseconds. (kafka.coordinator.group.GroupMetadataManager)',
        ),
    )
    expect((await analyzeFiles(directory)).incidents.map(({ how }) => how)).toEqual(expected)
  })
})

describe('a log whose first lines are missing', () => {
  it.each([
    ['4.1.1/B/kafka1', ['17:46:45 Node 1 was stopped cleanly']],
    ['4.1.1/B/kafka2', ['17:46:45 Node 1 was stopped cleanly', '17:46:56 Node 2 was stopped cleanly']],
    [
      '3.9.1/C/kafka2',
      [
        expect.stringMatching(/^17:37:21 Broker 1 crashed \(/) as string,
        expect.stringMatching(/^17:37:39 Broker 2 crashed \(/) as string,
      ],
    ],
  ])('begins in the middle of a start, which is not a loss: %s', async (name, expected) => {
    const lines = recorded(name).split('\n')
    for (const missing of [6, 20, 40]) {
      const { out } = await run(['--format=json', '--time-zone=UTC', '-'], lines.slice(missing).join('\n'))
      const { incidents } = JSON.parse(out) as AnalyzeJson
      expect(incidents.map(({ from, title }) => `${from.slice(11, 19)} ${title}`)).toEqual(expected)
    }
  })
})

describe('the log of one survivor', () => {
  const titles = ({ incidents }: AnalyzeJson): string[] => incidents.map(({ title }) => title)
  it('a follower of the crashed broker shows that it was unreachable', async () => {
    const report = await parts('2.6.0/G', 'kafka2')
    expect(titles(report)).toEqual(['Broker 1 was unreachable from broker 2 (cause unknown)'])
    expect(report.incidents[0]?.from).toBe('2026-11-22T17:31:14.395Z')
    expect(Object.keys(report.incidents[0]?.figures ?? {})).not.toContain('away')
    expect(report.incidents[0]?.phases.map(({ name }) => name)).not.toContain('registered again')
    expect(titles(await parts('2.6.0/C', 'kafka2'))[0]).toBe('Broker 1 was unreachable from broker 2 (cause unknown)')
  })
  it('one repeated line counts as much as several different lines', async () => {
    const lines = recorded('2.6.0/G/kafka2').split('\n')
    const isTry = (line: string): boolean => /Connection to node 1 .*could not be established/.test(line)
    const first = lines.find(isTry) ?? ''
    const other = /Error sending fetch request|Error in response for fetch request|node 1 (was )?disconnected/
    const calm = lines.filter((line) => !isTry(line) && !other.test(line))
    // Every second from 17:31:15 on.
    const tries = Array.from({ length: 30 }, (_, i) => first.replace(/17:31:\d\d,\d+/, `17:31:${15 + i},000`))
    const timeOf = (line: string): string => /^\[([^\]]+)\]/.exec(line)?.[1] ?? ''
    const before = calm.filter((line) => timeOf(line) !== '' && timeOf(line) < '2026-11-22 17:31:14')
    const text = [...before, ...tries, ''].join('\n')
    const { out } = await run(['--format=json', '--time-zone=UTC', '-'], text)
    expect(titles(JSON.parse(out) as AnalyzeJson)).toEqual(['Broker 1 was unreachable from broker 2 (cause unknown)'])
  })
  it('a new controller shows which brokers were down, but not since when', async () => {
    const report = await parts('3.9.1/B', 'kafka3')
    expect(titles(report).sort()).toEqual(
      [1, 2].map((id) => `Broker ${id} was already down when broker 3 became the controller`),
    )
  })
  it('a broker that is cut off shows nothing about the others', async () => {
    expect(losses(await parts('2.6.0/H', 'kafka1'))).toEqual(['broker 1 cut'])
  })
  it('a ZooKeeper server shows the client address of an expired session, if it logged one', async () => {
    expect(titles(await parts('3.9.1/C', 'zk3'))).toEqual([
      'Session 0x300003068b50001 of a client at 10.77.0.1 expired (owner unknown)',
      'Session 0x300003068b50000 of a client at 10.77.0.2 expired (owner unknown)',
    ])
  })
})

// Lines that a user pasted from single files of a cluster. Some are wrapped, and some are joined into one line.
const directory = join(import.meta.dirname, '../../fixtures/logs/ha-test')
const filesOf = (scenario: string): string[] =>
  readdirSync(directory)
    .filter((name) => name.startsWith(`${scenario}-`))
    .map((name) => join(directory, name))

const cases: readonly [
  scenario: string,
  verdicts: readonly (readonly [how: string, scope: string, nodes: string])[],
][] = [
  // One session expired 16.75 s after its socket closed. Another was closed cleanly a minute earlier.
  [
    'A',
    [
      ['stop', 'client', ''],
      ['crash', 'client', ''],
    ],
  ],
  ['B', [['stop', 'client', '']]],
  // The only line says that a fetcher was removed, but not why.
  ['C', []],
  // The only line has no stack trace, so the server is unreachable for an unknown reason.
  ['D', [['unknown', 'zookeeper', '1']]],
  [
    'E',
    [
      ['ended', 'zookeeper', '1'],
      ['ended', 'zookeeper', '2'],
    ],
  ],
  ['F', [['ended', 'zookeeper', '1']]],
  ['G', [['ended', 'zookeeper', '1']]],
  // The server is known only by its address.
  ['H', [['silent', 'zookeeper', '']]],
  ['I', [['cut', 'broker', '3']]],
]

describe.each(cases)('the pasted lines of %s', (scenario, verdicts) => {
  it('yield the losses that they prove, and no more', async () => {
    const { incidents } = await analyzeFiles(...filesOf(scenario))
    expect(incidents.map(({ how, scope, nodes }) => [how, scope, nodes.join()])).toEqual(verdicts)
  })
})

type Incident = Awaited<ReturnType<typeof analyzeFiles>>['incidents'][number]
const expiredAfter = (incident: Incident | undefined): number =>
  Date.parse(incident?.phases.find(({ name }) => name === 'session expired')?.at ?? '') -
  Date.parse(incident?.from ?? '')

describe('the pasted lines', () => {
  it('of G: the session expired 2.5 s after the server was lost', async () => {
    const { incidents } = await analyzeFiles(...filesOf('G'))
    expect(expiredAfter(incidents[0])).toBe(2540)
    // A ZooKeeper server has no session.
    expect(incidents[0]?.figures).toEqual({})
    expect(incidents[0]?.phases.find(({ name }) => name === 'session expired')?.text).toContain(
      'expired session 0x300138012d60000 (owner unknown)',
    )
    expect(incidents[0]?.losses.map(({ role, id }) => [role, id])).toEqual([
      ['zookeeper', 1],
      ['client', null],
    ])
  })
  it('of H: a read timed out, the session expired 11.1 s later', async () => {
    const { incidents } = await analyzeFiles(...filesOf('H'))
    expect(expiredAfter(incidents[0])).toBe(11_090)
    expect(incidents[0]?.losses[0]?.name).toBe('10.0.0.220')
  })
  it('of I: the quorum was lost', async () => {
    const { quorum } = await analyzeFiles(...filesOf('I'))
    expect(quorum).toMatchObject([{ system: 'zookeeper', kind: 'lost', from: '2024-02-23T08:20:31.187Z', until: null }])
  })
  it('of C: the only line is shown, so that the report does not suggest a healthy cluster', async () => {
    const { out } = await run(['--time-zone=UTC', ...filesOf('C')])
    expect(out).toContain('NO LOSS OF A NODE found in these logs')
    expect(out).toContain('Removed fetcher for partitions Set(test-topic-2)')
  })
})

describe('a time range that begins between a clean stop and the restart', () => {
  it('does not turn the stop into a crash', async () => {
    // Broker 1 of 2.6.0 A, down for an hour instead of 12 s.
    const lines = recorded('2.6.0/A/kafka1').split('\n')
    const stop = lines.findIndex((line) => line.includes('[KafkaServer id=1] shut down completed'))
    expect(stop).toBeGreaterThan(0)
    const text = lines
      .map((line, index) => (index <= stop ? line : line.replace('[2026-11-22 17:', '[2026-11-22 18:')))
      .join('\n')
    const { out } = await run(['--format=json', '--time-zone=UTC', '--from=2026-11-22T18:10Z', '-'], text)
    const { incidents } = JSON.parse(out) as AnalyzeJson
    expect(incidents.map(({ title }) => title)).toEqual(['Broker 1 was stopped cleanly'])
  })
})

describe('a loss that shows only as a restart', () => {
  const files = ['kafka1', 'zk1'].map((name) => join(root, '2.6.0/G', `${name}.log.gz`))
  it('begins after the previous line, and its duration is an upper bound', async () => {
    const { incidents } = await analyzeFiles(...files)
    expect(incidents.map(({ figures }) => Object.keys(figures))).toEqual([['away at most']])
    const { out } = await run(['--time-zone=UTC', ...files])
    expect(out).toContain('  1. after 17:31:05.524  Node 1')
  })
})

describe('a member of a quorum that lost the others', () => {
  it('was not cut off if their machines refused its connections', async () => {
    const { incidents } = await analyzeFiles(join(root, '4.1.1/C/kafka3.log.gz'))
    expect(incidents.map(({ how, nodes }) => [how, ...nodes])).toEqual([
      // The log begins under 20 s before this node is fenced, which is too late to rule out a controlled shutdown.
      ['unknown', 1],
      ['crash', 2],
    ])
  })
})

describe('the controller.log of every node, and nothing else', () => {
  // Only server.log would show closed connections and unreachable peers.
  it.each(['3.9.1-2', '4.4.0-2'])('identifies clean stops, and leaves other causes unknown (%s)', async (night) => {
    const files = [1, 2, 3].map((id) => join(root, `../nights/${night}/kafka${id}/controller.log.gz`))
    const { incidents } = await analyzeFiles(...files)
    expect(new Set(incidents.map(({ how }) => how))).toEqual(new Set(['stop', 'unknown']))
  })
})

describe('the last lines of a log (2.6.0 G: broker 1 was killed at 17:31:14)', () => {
  const linesOf = (name: string, from: string): string => {
    const lines = recorded(`2.6.0/G/${name}`).split('\n')
    return lines.slice(lines.findIndex((line) => line.startsWith(`[2026-11-22 ${from}`))).join('\n')
  }
  it('report the start as a bound if the broker was already down', async () => {
    const { out } = await run(['--time-zone=UTC', '-'], linesOf('kafka2', '17:31:18'))
    expect(out).toContain('  1. before 17:31:18.400  Broker 1 ')
    const { out: whole } = await run(['--time-zone=UTC', '-'], linesOf('kafka2', '17:31:06'))
    expect(whole).toMatch(/ {2}\d\. 17:31:14\.\d+ {2}Broker 1 /)
  })
  it('report a possible crash if they begin during log recovery', async () => {
    const { out } = await run(['--time-zone=UTC', '-'], linesOf('kafka1', '17:31:48,424'))
    expect(out).toContain('POSSIBLE CRASH BEFORE THESE LOGS BEGIN')
  })
})
