import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import type { CheckResult, FleetCheckResult } from '../../../src/commands/check/check-json.ts'
import { runCheck } from '../../../src/commands/cli/check.ts'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import { addressText } from '../../../src/model/helpers/address.ts'
import { answer, FakeBroker, type Behaviour as BrokerBehaviour } from '../../../testbed/fake-kafka/broker.ts'
import { FakeZooKeeper, notServing, refuses, sends, silence, type Behaviour } from '../../support/fake-zookeeper.ts'
import type { FakeTopic } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { requestedConfigs } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { useFastClock } from '../../support/stepped-clock.ts'

const topicResource = 2
const unknownTopicOrPartition = 3
const serves = (mode: string): Behaviour =>
  sends(`Zookeeper version: 3.8.4\nZxid: 0x100000005\nMode: ${mode}\nNode count: 30\n`)
const oldPlan = '{"version":1,"partitions":[]}\n'

useFastClock()
const opened: { stop(): Promise<void> }[] = []
let directory = ''
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'check-'))
})
afterEach(async () => {
  await Promise.all(opened.splice(0).map((server) => server.stop()))
  rmSync(directory, { recursive: true })
})

const topic = (name: string, replicas: readonly number[]): FakeTopic => ({
  name,
  internal: name.startsWith('__'),
  partitions: [{ partition: 0, leader: replicas[0] ?? -1, replicas, isr: replicas }],
})

interface Setup {
  readonly topics?: readonly FakeTopic[]
  /** How each of three ZooKeeper servers responds to `srvr`. By default they have a quorum. */
  readonly zookeeper?: Behaviour | 'gone'
  readonly deniesTopicConfigs?: boolean
  readonly tls?: { readonly cert: string; readonly key: string }
}

/** Three brokers in ZooKeeper mode. */
async function fakeCluster({ topics = [topic('orders', [1, 2, 3])], zookeeper, ...setup }: Setup = {}) {
  const ensemble = await Promise.all(
    ['leader', 'follower', 'follower'].map((mode) =>
      FakeZooKeeper.start({ srvr: typeof zookeeper === 'function' ? zookeeper : serves(mode), every: refuses }),
    ),
  )
  const stopEnsemble = async (): Promise<void> => {
    await Promise.all(ensemble.map((server) => server.kill()))
  }
  const brokers = await Promise.all([1, 2, 3].map(() => FakeBroker.start(setup.tls && { tls: setup.tls })))
  opened.push({ stop: stopEnsemble }, ...brokers)
  const ofBroker = {
    'zookeeper.connect': ensemble.map(({ address }) => addressText(address)).join(),
    'default.replication.factor': '3',
    'min.insync.replicas': '2',
  }
  if (zookeeper === 'gone') await stopEnsemble()
  for (const broker of brokers) {
    broker.metadata = {
      ...broker.metadata,
      topics,
      brokers: brokers.map(({ address }, i) => ({ id: i + 1, ...address })),
    }
    broker.configOf = ({ type, name }) => {
      if (type !== topicResource) return { values: ofBroker }
      if (setup.deniesTopicConfigs === true) return { error: 29 }
      const minIsr = ['orders', 'strict'].includes(name) ? '2' : '1'
      return { values: { 'min.insync.replicas': minIsr }, overrides: ['min.insync.replicas'] }
    }
  }
  const topicRequests = (): number =>
    brokers
      .flatMap(({ requests }) => requests)
      .filter((request) => request.api === 'DescribeConfigs' && requestedConfigs(request)[0]?.type === topicResource)
      .length
  return { brokers, ensemble, server: `--kafka.server=${brokers[0]?.text}`, topicRequests }
}

/** Captures a command's output. It acts as a terminal if `columns` is above 0. */
class Capture extends Writable {
  text = ''
  readonly isTTY: boolean
  readonly columns: number

  constructor(columns = 0) {
    super()
    this.isTTY = columns > 0
    this.columns = columns
  }

  override _write(chunk: unknown, _: string, done: () => void): void {
    this.text += String(chunk)
    done()
  }
}

async function run(...argv: readonly string[]): Promise<{ code: number; text: string }> {
  const [out, err] = [new Capture(), new Capture()]
  const code = await runCheck(argv, { out, err, env: {} })
  expect(err.text).not.toContain('Checking')
  return { code, text: out.text }
}

const after =
  (ms: number): BrokerBehaviour =>
  (asked) =>
    void setTimeout(() => answer(asked), ms)

async function json<Result = CheckResult>(...argv: readonly string[]): Promise<Result> {
  const { code, text } = await run('--format=json', ...argv)
  expect(JSON.parse(text)).toMatchObject({ exitCode: code })
  return JSON.parse(text) as Result
}

describe('the verdict', () => {
  it('names an advertised address at which nothing listens, as the exporter does after a few seconds', async () => {
    const [broker, gone] = await Promise.all([FakeBroker.start(), FakeBroker.start()])
    opened.push(broker)
    broker.metadata = { ...broker.metadata, topics: [topic('orders', [1])], brokers: [{ id: 1, ...gone.address }] }
    await gone.stop()
    const { summary, advice } = await json(`--kafka.server=${broker.text}`, '--assume-quorum')
    expect(summary).toContain('the advertised addresses are unreachable from this host')
    expect(advice).toMatch(/^Check advertised\.listeners/)
  })

  it.each([
    ['says that it has not watched', [], 'Not known whether the replicas on broker 3 catch up or are stuck.'],
    ['with --timeout=40s, names', ['--timeout=40s'], 'broker 3 is degraded'],
  ])('%s a broker that the controller does not reach', async (_, flags, expected) => {
    const partitions = [{ partition: 0, leader: 1, replicas: [1, 2, 3], isr: [1, 2] }]
    const { server, brokers } = await fakeCluster({ topics: [{ name: 'orders', internal: false, partitions }] })
    for (const broker of brokers.slice(2)) {
      broker.metadata = { ...broker.metadata, brokers: [], topics: [] }
      broker.offsetOf = () => ({ error: unknownTopicOrPartition, offset: -1n })
    }
    expect((await run(server, ...flags)).text.replaceAll(/\s+/g, ' ')).toContain(expected)
  })

  it('reads the topic configs once while it watches a replica, and keeps its doubt without a verdict', async () => {
    const partitions = [{ partition: 0, leader: 1, replicas: [1, 2, 3], isr: [1, 2] }]
    const topics = [{ name: 'orders', internal: false, partitions }]
    const { server, brokers, topicRequests } = await fakeCluster({ topics })
    for (const broker of brokers.slice(2)) broker.offsetOf = () => ({ error: unknownTopicOrPartition, offset: -1n })
    const startedAt = performance.now()
    const { code, text } = await run(server, '--timeout=1m')
    expect(performance.now() - startedAt).toBeGreaterThan(35_000)
    expect([code, topicRequests()]).toEqual([1, 1])
    expect(text.replaceAll(/\s+/g, ' ')).toContain('catch up or are stuck. Look at the log of broker 3.')
  })

  it('is OK for a healthy cluster, well before the time limit, and only reads', async () => {
    const { server, brokers } = await fakeCluster()
    const stateFile = join(directory, 'state.json')
    const startedAt = performance.now()
    const result = await json(server, '--canary.topic=canary', '--canary.create-topic', `--state.file=${stateFile}`)
    expect(result).toMatchObject({ level: 'ok', summary: 'Serving. Tolerates 1 broker failure.' })
    expect(performance.now() - startedAt).toBeLessThan(5_000)
    const apis = new Set(brokers.flatMap(({ requests }) => requests.map(({ api }) => api)))
    expect([...apis].filter((api) => !/^(ApiVersions|Metadata|List|Describe)/.test(api))).toEqual([])
    expect(readdirSync(directory)).toEqual([])
  })

  it('warns about a limit that matches no group, and stays OK', async () => {
    const { server } = await fakeCluster()
    const [out, err] = [new Capture(), new Capture()]
    expect(await runCheck([server, '--group.limits=[{group: pay}]'], { out, err, env: {} })).toBe(0)
    expect(err.text).toContain('warning: group.limits: entry 1: group: no match for "pay"')
  })

  it('is critical if a listed leader is dead', async () => {
    const { server, brokers } = await fakeCluster({ topics: [topic('orders', [2, 3, 1])] })
    brokers[1]?.kill()
    expect(await json(server)).toMatchObject({ exitCode: 2, partitions: { unreachableLeader: 1 } })
  })

  it('is a warning if a ZooKeeper server that it has never seen is down', async () => {
    const { server, ensemble } = await fakeCluster()
    await ensemble[2]?.kill()
    expect(await json(server)).toMatchObject({ exitCode: 1, findings: [{ runbook: 'KafkaQuorumNoFailureMargin' }] })
  })

  it('is critical if writes are stalled, which takes several polls to see', async () => {
    const { server, brokers } = await fakeCluster()
    for (const broker of brokers) broker.offsetOf = ({ isReplica }) => ({ offset: isReplica ? 9n : 5n })
    expect(await json(server)).toMatchObject({ exitCode: 2, partitions: { stalled: 1 } })
  })

  it.each([
    ['ListOffsets', 'stalled writes would go unnoticed'],
    ['ListPartitionReassignments', 'the controller may hang'],
  ] as const)('is unknown within 10 s if %s gets no response: %s', async (...[api]) => {
    const { server, brokers } = await fakeCluster()
    for (const broker of brokers) broker.behaviours[api] = () => undefined
    const startedAt = performance.now()
    const result = await json(server)
    expect(performance.now() - startedAt).toBeLessThan(9_500)
    expect(result.level).toBe('unknown')
    expect(JSON.stringify(result)).not.toContain('just started')
  })

  it('blames the advertised addresses, not the brokers, if only the bootstrap server is reachable', async () => {
    const { server, brokers } = await fakeCluster()
    const closed = await Promise.all([1, 2, 3].map(() => FakeBroker.start()))
    const advertised = closed.map(({ address }, i) => ({ id: i + 1, ...address }))
    await Promise.all(closed.map((broker) => broker.stop()))
    for (const broker of brokers) broker.metadata = { ...broker.metadata, brokers: advertised }
    const result = await json(server)
    expect(result.level).toBe('unknown')
    expect(result.summary).toContain('advertised')
  })

  it('lists each cluster of a fleet, the worst first, or the one that --cluster names', async () => {
    const [healthy, dead] = [await fakeCluster(), await fakeCluster()]
    for (const broker of dead.brokers) broker.kill()
    const file = join(directory, 'fleet.yml')
    const entry = ({ brokers }: typeof healthy) => ({ kafka: { server: brokers[0]?.text } })
    writeFileSync(file, JSON.stringify({ clusters: { a: entry(healthy), b: entry(dead) } }))
    const { exitCode, clusters } = await json<FleetCheckResult>(`--config.file=${file}`)
    expect([exitCode, ...clusters.map(({ cluster, level }) => `${cluster.name} ${level}`)]).toEqual([
      2,
      'b critical',
      'a ok',
    ])
    expect(await json(`--config.file=${file}`, '--cluster', 'a')).toMatchObject({ exitCode: 0, cluster: { name: 'a' } })
    expect((await run(`--config.file=${file}`, '--cluster=c')).text).toBe('UNKNOWN: --cluster: must be a or b\n')
    expect((await run(`--config.file=${file}`, `--write-plan=${directory}/p`)).text).toContain('needs --cluster')
  })
})

describe('a slow cluster', () => {
  it.each([
    [2_500, 'every', 0, 3],
    [2_500, 'every', 1, 2],
    [7_000, 'every', 0, 3],
    [7_000, 'every', 0, 1],
    [7_000, 'every', 1, 2],
    [7_000, 'Metadata', 0, 3],
  ] as const)('that needs %i ms for %s request, from index %i to %i, is slow', async (ms, api, from, to) => {
    const { server, brokers } = await fakeCluster({ topics: [topic('orders', [2, 3, 1])] })
    for (const broker of brokers.slice(from, to)) broker.behaviours[api] = after(ms)
    const { level, summary, findings } = await json(server)
    expect(['warning', 'unknown']).toContain(level)
    expect(summary).toContain('slowly')
    const measured = /slowly \(up to (.*?) s for a request/.exec(findings.map(({ text }) => text).join())
    expect(Math.abs(Number(measured?.[1]) * 1_000 - ms)).toBeLessThan(400)
  })

  it('is not inferred from a single slow response', async () => {
    const { server, brokers } = await fakeCluster()
    for (const broker of brokers.slice(1, 2))
      broker.behaviours.Metadata = (asked) => after(broker.count('Metadata') === 1 ? 2_000 : 0)(asked)
    expect(await json(server)).toMatchObject({ level: 'ok' })
  })
})

describe('late facts', () => {
  const strict = { topics: [topic('strict', [1, 2])] }
  const atRisk = { level: 'warning', late: [], risks: [{ risk: 'min_isr_equals_rf' }] }

  it.each([800, 1_500, 3_000])('are waited for on a link with %i ms of latency', async (ms) => {
    const { server, brokers } = await fakeCluster(strict)
    for (const broker of brokers) broker.behaviours.every = after(ms)
    expect(await json(server)).toMatchObject(atRisk)
  })

  it('of a KRaft quorum are waited for on a slow link', async () => {
    const broker = await FakeBroker.start({ kraft: true })
    opened.push(broker)
    broker.metadata = { ...broker.metadata, topics: [topic('single', [1])], brokers: [{ id: 1, ...broker.address }] }
    const { level, risks, quorums } = await json(`--kafka.server=${broker.text}`)
    expect(level).toBe('warning')
    broker.behaviours.every = after(1_500)
    expect(await json(`--kafka.server=${broker.text}`)).toMatchObject({ level, risks, quorums, late: [] })
  })

  it('are waited for if only one broker is far away', async () => {
    const { server, brokers } = await fakeCluster(strict)
    for (const broker of brokers.slice(1, 2)) broker.behaviours.every = after(1_600)
    expect(await json(server)).toMatchObject(atRisk)
  })

  it.each([4_000, 6_300, 7_000])('of log directories that always take %i ms are no unanswered request', async (ms) => {
    const { server, brokers } = await fakeCluster()
    for (const broker of brokers) {
      broker.versions = { ...broker.versions, [apiKeys.DescribeLogDirs]: [0, 4] }
      broker.behaviours.DescribeLogDirs = after(ms)
    }
    expect(await json(server, '--timeout=2m')).toMatchObject({ level: 'ok', late: [] })
  })

  it('are waited for up to --timeout, even beyond the deadline of a poll', async () => {
    const { server, brokers } = await fakeCluster(strict)
    for (const broker of brokers) broker.behaviours.ListPartitionReassignments = after(12_000)
    expect(await json(server, '--timeout=2m')).toMatchObject(atRisk)
  })

  it.each([1, 3, 5, 7])('make the result unknown at --timeout=%i, and leave the plan alone', async (seconds) => {
    const { server, brokers } = await fakeCluster(strict)
    for (const broker of brokers) broker.behaviours.every = after(800)
    const file = join(directory, 'fix.json')
    writeFileSync(file, oldPlan)
    const startedAt = performance.now()
    const result = await json(server, `--timeout=${seconds}`, `--write-plan=${file}`)
    expect(performance.now() - startedAt).toBeLessThan(seconds * 1_000)
    expect(result).toMatchObject({ exitCode: 3, plan: { state: 'refused' } })
    expect(result.advice).toContain('--timeout')
    expect(JSON.stringify(result.findings)).not.toContain('disk')
    expect([readdirSync(directory), readFileSync(file, 'utf8')]).toEqual([['fix.json'], oldPlan])
  })

  it.each<readonly [string, BrokerBehaviour, string, Partial<CheckResult>]>([
    ['fail a gate on outages', () => undefined, 'critical', { exitCode: 3, late: ['disks'] }],
    ['do not hide a warning', () => undefined, 'warning', { exitCode: 1, late: ['disks'] }],
    [
      'are not refusals',
      ({ socket }) => void socket.destroy(),
      'critical',
      { exitCode: 0, late: [], refused: ['disks'] },
    ],
  ])('about log directories %s', async (_, behaviour, failOn, expected) => {
    const lagging = { partition: 0, leader: 1, replicas: [1, 2, 3], isr: [1, 2] }
    const { server, brokers } = await fakeCluster({ topics: [{ name: 'orders', partitions: [lagging] }] })
    for (const broker of brokers.slice(2)) {
      broker.versions = { ...broker.versions, [apiKeys.DescribeLogDirs]: [0, 4] }
      broker.behaviours.DescribeLogDirs = behaviour
    }
    expect(await json(server, `--fail-on=${failOn}`)).toMatchObject(expected)
  })

  it('do not include topic configs that always get an error, which count as refused', async () => {
    const { server, brokers } = await fakeCluster()
    for (const broker of brokers) {
      const { configOf } = broker
      broker.configOf = (asked) => (asked.type === topicResource ? { error: 42 } : configOf(asked))
    }
    expect(await json(server)).toMatchObject({ exitCode: 0, late: [], refused: ['configs'] })
  })

  it('do not include facts that ACLs deny', async () => {
    const { server } = await fakeCluster({ deniesTopicConfigs: true })
    expect(await json(server)).toMatchObject({ level: 'ok', late: [], denied: ['topic_configs'] })
    expect((await run(server)).text).toContain('ACLs hide topic configs')
  })

  it.each([
    ['a leader hangs', 1, 2],
    ['all brokers hang', 0, 3],
  ])('do not prevent the report that %s', async (_, from, to) => {
    const { server, brokers } = await fakeCluster({ topics: [topic('orders', [2, 3, 1])] })
    for (const broker of brokers.slice(from, to)) broker.behaviours.every = () => undefined
    expect(await json(server, '--timeout=12s')).toMatchObject({ exitCode: 2 })
  })

  it.each([
    ['a leader', false],
    ['the bootstrap server', true],
  ])('do not prevent the report that %s completes no TLS handshake', async (_, isBootstrap) => {
    const material = makeTlsMaterial()
    onTestFinished(() => material.remove())
    const { cert, key } = material.issue('server')
    const tls = { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') }
    const { server, brokers } = await fakeCluster({ topics: [topic('orders', [3, 2, 1])], tls })
    const frozen = createServer((socket) => socket.on('error', () => undefined).resume())
    await once(frozen.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void frozen.close())
    const { port } = frozen.address() as AddressInfo
    for (const broker of brokers) {
      const listed = broker.metadata.brokers.map((each) => (each.id === 3 ? { ...each, port } : each))
      broker.metadata = { ...broker.metadata, brokers: listed }
    }
    const bootstrap = isBootstrap ? `--kafka.server=127.0.0.1:${port}` : server
    expect(await json(bootstrap, '--timeout=12s', '--tls.enabled', `--tls.ca-file=${material.ca}`)).toMatchObject({
      exitCode: 2,
    })
  })

  it('of some clusters do not use up the time of the others', async () => {
    const [silent, risky] = [await fakeCluster(), await fakeCluster(strict)]
    for (const broker of silent.brokers) broker.behaviours.every = () => undefined
    const entry = (i: number) => [`c${i}`, { kafka: { server: (i < 10 ? silent : risky).brokers[0]?.text } }] as const
    const file = join(directory, 'fleet.yml')
    writeFileSync(
      file,
      JSON.stringify({ clusters: Object.fromEntries(Array.from({ length: 12 }, (_, i) => entry(i))) }),
    )
    const { text } = await run(`--config.file=${file}`, '--timeout=6s')
    expect(text).toMatch(/^WARNING: 12 clusters: 2 with a warning and 10 unknown/)
    expect(text).toContain('c10 and c11: WARNING')
    expect(text).not.toContain('ZooKeeper')
  })
})

describe('topic configs in ZooKeeper mode', () => {
  it.each([
    ['has no quorum', notServing, [], 'critical'],
    ['has no quorum, whatever the user assumes', notServing, ['--assume-quorum'], 'critical'],
    ['refuses connections', 'gone', [], 'unknown'],
    ['hangs', silence, [], 'unknown'],
  ] as const)('are not requested if ZooKeeper %s', async (_, zookeeper, flags, level) => {
    const { server, topicRequests } = await fakeCluster({ zookeeper })
    const result = await json(server, ...flags)
    expect(topicRequests()).toBe(0)
    expect(result.level).toBe(level)
    expect(result.summary).toContain('quorum')
    expect(result.notKnown.join()).toContain('Topic configs were not requested')
  })

  it('are not requested if the brokers do not name ZooKeeper, and the quorum is listed as not known', async () => {
    const { server, brokers, topicRequests } = await fakeCluster({ zookeeper: 'gone' })
    for (const broker of brokers) broker.configOf = () => ({ values: { 'default.replication.factor': '3' } })
    const { notKnown } = await json(server)
    expect(topicRequests()).toBe(0)
    expect(notKnown).toContain('It could not be checked whether ZooKeeper has a quorum. Set --zookeeper.server.')
  })

  it('are requested with --assume-quorum, and then prove the quorum', async () => {
    const { server } = await fakeCluster({ zookeeper: 'gone' })
    expect(await json(server, '--assume-quorum')).toMatchObject({ summary: 'Serving. Tolerates 1 broker failure.' })
  })
})

describe('--fail-on', () => {
  const fragile = { topics: [topic('__consumer_offsets', [1])] }
  const follower = { partition: 0, leader: 1, replicas: [1, 2, 3], isr: [1, 2] }
  const degraded = { topics: [{ name: 'orders', partitions: [follower] }] }
  it.each<readonly [why: string, Setup, failOn: string | undefined, level: string, exitCode: number]>([
    ['a high risk fails by default', fragile, undefined, 'warning', 1],
    ['a risk is shown, but passes a gate on the present', fragile, 'warning', 'warning', 0],
    [
      'a topic that rejects writes fails a gate on the present',
      { topics: [topic('strict', [1])] },
      'warning',
      'warning',
      1,
    ],
    ['a lagging replica fails a gate on warnings', degraded, 'warning', 'warning', 1],
    ['a lagging replica passes a gate on outages', degraded, 'critical', 'warning', 0],
    ['unreadable configs are only named by default', { deniesTopicConfigs: true }, undefined, 'ok', 0],
    ['unreadable configs fail a gate on risks', { deniesTopicConfigs: true }, 'high', 'unknown', 3],
    [
      'writes that may be rejected fail a gate on outages',
      { ...degraded, deniesTopicConfigs: true },
      'critical',
      'unknown',
      3,
    ],
    ['unknown fails even a gate on outages', { zookeeper: 'gone' }, 'critical', 'unknown', 3],
    ['never passes every verdict', { zookeeper: 'gone' }, 'never', 'unknown', 0],
  ])('%s', async (_, setup, failOn, level, exitCode) => {
    const { server } = await fakeCluster(setup)
    expect(await json(server, ...(failOn === undefined ? [] : [`--fail-on=${failOn}`]))).toMatchObject({
      level,
      exitCode,
    })
  })
})

describe('--write-plan', () => {
  const fragile = { topics: [topic('single', [1])] }

  it("is suggested with the user's flags and the cluster's name, but without secrets", async () => {
    const file = join(directory, 'my fleet.yml')
    const address = (await fakeCluster(fragile)).server.replace('--kafka.server=', '')
    writeFileSync(file, `clusters: { eu: { kafka: { server: ['${address}'] } } }`)
    const secrets = ['--sasl.password', 'hunter2', '--sasl.oauthbearer-token-url=https://127.0.0.1/?key=hunter2']
    const { text } = await run('--json', '--config.file', file, '--no-tls.enabled', '--assume-quorum', ...secrets)
    expect(text).toContain(`check --config.file='${file}' --no-tls.enabled --cluster=eu --assume-quorum --write-plan=`)
    expect(text).not.toContain('hunter2')
  })

  it('drains a named broker, and begins with a refusal to, which exits with 3 and has no fixes', async () => {
    const [{ server }, file] = [await fakeCluster(fragile), join(directory, 'drain.json')]
    const drained = await json(server, '--drain=1', `--write-plan=${file}`)
    expect(drained).toMatchObject({ exitCode: 1, plan: { state: 'written', partitions: 1 } })
    expect(await json(server, '--drain=9', '--fail-on=never', `--write-plan=${file}`)).toMatchObject({
      exitCode: 3,
      summary: `${file} was not written. No reassignment plan: the cluster has no broker 9.`,
      steps: [],
    })
  })

  it('writes the plan that the commands name, and keeps the earlier one', async () => {
    const file = join(directory, 'fix.json')
    writeFileSync(file, oldPlan)
    const { plan, steps } = await json((await fakeCluster(fragile)).server, `--write-plan=${file}`)
    expect(plan).toMatchObject({ state: 'written', partitions: 1, previousFile: `${file}.old` })
    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ partitions: [{ topic: 'single', partition: 0 }] })
    expect(steps.flatMap(({ commands }) => commands).join()).toContain(file)
    expect(readdirSync(directory)).toEqual(['fix.json', 'fix.json.old'])
  })

  it.each([
    ['none is needed', []],
    ['the flags are wrong', ['--unknown-flag']],
  ])('leaves no earlier plan in place if %s', async (_, flags) => {
    const file = join(directory, 'fix.json')
    writeFileSync(file, oldPlan)
    await run((await fakeCluster()).server, `--write-plan=${file}`, ...flags)
    expect(existsSync(file)).toBe(false)
    expect(readFileSync(`${file}.old`, 'utf8')).toBe(oldPlan)
  })

  it('keeps the earlier plan for --verify while a reassignment runs', async () => {
    const file = join(directory, 'fix.json')
    writeFileSync(file, oldPlan)
    const { server, brokers } = await fakeCluster()
    const listed = [{ topic: 'orders', partition: 0, replicas: [1, 2, 3], adding: [3], removing: [] }]
    for (const broker of brokers) broker.reassignments = { listed }
    const { plan } = await json(server, `--write-plan=${file}`)
    expect(plan?.state).toBe('refused')
    expect(plan?.previousFile).toBeUndefined()
    expect(readFileSync(file, 'utf8')).toBe(oldPlan)
  })

  it('is not OK if it could not test the quorum, and names the flag with which it writes the plan', async () => {
    const flag = `--write-plan=${join(directory, 'fix.json')}`
    const { server, brokers } = await fakeCluster({ topics: [topic('pair', [1, 2])], zookeeper: 'gone' })
    for (const broker of brokers) {
      const { configOf } = broker
      broker.configOf = (resource) => (resource.type === topicResource ? configOf(resource) : { values: {} })
    }
    const { level, exitCode, plan } = await json(server, flag)
    expect([level, exitCode, plan?.text]).toEqual(['unknown', 3, expect.stringContaining('--assume-quorum')])
    expect((await json(server, flag, '--assume-quorum')).plan?.state).toBe('written')
  })

  it('does not suggest assuming a quorum that ZooKeeper denies', async () => {
    const { server } = await fakeCluster({ ...fragile, zookeeper: notServing })
    const { plan } = await json(server, `--write-plan=${join(directory, 'fix.json')}`)
    expect([plan?.state, plan?.text.includes('--assume-quorum')]).toEqual(['refused', false])
  })

  it('does not touch a file that is no plan', async () => {
    const file = join(directory, 'package.json')
    writeFileSync(file, '{"version":"1.0.0"}')
    const { code, text } = await run((await fakeCluster(fragile)).server, `--write-plan=${file}`)
    expect([code, readFileSync(file, 'utf8')]).toEqual([3, '{"version":"1.0.0"}'])
    expect(text).toContain('is not a reassignment plan')
  })

  it('fails, and names the file in no command, if it cannot be written', async () => {
    const file = join(directory, 'absent', 'unwritten.json')
    const result = await json((await fakeCluster(fragile)).server, `--write-plan=${file}`, '--fail-on=never')
    expect(result).toMatchObject({ exitCode: 3, plan: { state: 'failed' } })
    expect(JSON.stringify(result.steps)).not.toContain('unwritten')
  })
})

describe('the output', () => {
  const withFixedAddresses = (text: string, brokers: readonly FakeBroker[]): string =>
    text.replaceAll(brokers[0]?.text ?? '', 'broker1:9092').replaceAll(/127\.0\.0\.1:\d+/g, 'zk:2181')

  it('gives the flag for a ZooKeeper that is not listed, and stays OK', async () => {
    const { server, ensemble } = await fakeCluster()
    const flag = `--zookeeper.server=${ensemble.map(({ address }) => addressText(address)).join()}`
    expect(await run(server)).toEqual({ code: 0, text: expect.stringContaining(flag) as unknown })
    expect(await json(server, flag)).not.toHaveProperty('setup')
  })

  it('says what the whitelist of a listed ZooKeeper hides, and stays OK', async () => {
    const { server, ensemble } = await fakeCluster()
    const flag = `--zookeeper.server=${ensemble.map(({ address }) => addressText(address)).join()}`
    const line = '4lw.commands.whitelist=srvr,mntr,conf,dump,cons,ruok'
    expect(await run(server, flag)).toEqual({ code: 0, text: expect.stringContaining(line) as unknown })
    expect((await json(server, flag)).whitelist).toContain(line)
    expect(await json(server)).not.toHaveProperty('whitelist')
  })

  it('does not advise addresses at which ZooKeeper has not answered', async () => {
    const { server } = await fakeCluster({ zookeeper: 'gone' })
    expect((await json(server)).setup).toMatch(/Set --zookeeper.server to watch the ZooKeeper servers.$/)
  })

  it.each(['text', 'markdown'])('as %s', async (format) => {
    const { server, brokers } = await fakeCluster({
      topics: [topic('__consumer_offsets', [1]), topic('orders', [1, 2, 3])],
    })
    const { text } = await run(server, `--format=${format}`, '--verbose')
    await expect(withFixedAddresses(text, brokers)).toMatchFileSnapshot(`check.${format}.txt`)
  })

  it('fits a terminal of 80 by 24, and erases its progress', async () => {
    const { server, brokers } = await fakeCluster({ topics: [topic('__consumer_offsets', [1]), topic('single', [2])] })
    for (const broker of brokers) broker.behaviours.every = after(200)
    const [out, err] = [new Capture(80), new Capture(80)]
    await runCheck([server], { out, err, env: {} })
    expect(out.text).toMatch(/^(.{0,80}\n){1,23}$/)
    expect(err.text).toMatch(/Checking \(\d s\): reading [^\n]*\r +\r$/)
    await expect(withFixedAddresses(out.text, brokers)).toMatchFileSnapshot('check.terminal.txt')
  })

  it.each(['text', 'markdown'])('as %s shows an outage without the risks, unless it is verbose', async (format) => {
    const { server, brokers } = await fakeCluster({ topics: [topic('single', [2])] })
    brokers[1]?.kill()
    const { text } = await run(server, `--format=${format}`)
    expect(text).toContain('CRITICAL')
    expect(text).not.toMatch(/Risks|Fixes/)
    expect((await run(server, `--format=${format}`, '--verbose')).text).toContain('Risks')
  })

  it.each(['text', 'json', 'markdown'])('as %s keeps a hostile name as text', async (format) => {
    const { server } = await fakeCluster({ topics: [topic('\u001b[2J\u009b\u202e\n# <b>', [1])] })
    const { text } = await run(server, `--format=${format}`)
    expect(text).toContain('<b>')
    expect(text.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Cf}]/u)
    expect(text).not.toMatch(/^# <b>/m)
    if (format === 'markdown') expect(text.replace(/```[^]*?```/g, '')).not.toMatch(/(?<!`)<b>/)
  })

  it.each([
    ['EPIPE', 'a reader that has seen enough', 2],
    ['ENOSPC', 'a full disk', 3],
  ])('after %s (%s) ends with %i', async (code, _, exitCode) => {
    const { server, brokers } = await fakeCluster()
    brokers[0]?.kill()
    const out = new Writable({ write: (_chunk, _encoding, done) => done(Object.assign(new Error(code), { code })) })
    expect(await runCheck([server], { out, err: out, env: {} })).toBe(exitCode)
  })
})

describe('wrong usage', () => {
  it.each([
    [['--format=xml'], '--format: must be text, json or markdown'],
    [['--timeout=soon'], '--timeout: must be between 1s and 1h'],
    [['--verbose=no'], '--verbose: takes no value'],
    [['--fail-on='], '--fail-on: needs a value'],
    [['--write-plan', '--assume-quorum'], '--write-plan: needs a value'],
    [['--fail-on=never', '--fail-on=low'], '--fail-on: given more than once'],
    [['--cluster=a'], '--cluster: the configuration has no clusters: section'],
    [['--fail-on=never', '--sasl.pasword=secret'], '--sasl.pasword: unknown flag; did you mean --sasl.password?'],
  ])('%j is unknown', async (argv, message) => {
    expect(await run(...argv)).toEqual({ code: 3, text: `UNKNOWN: ${message}\n` })
  })
})
