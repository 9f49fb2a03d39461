/**
 * `check` on a real cluster, as users run it. The cases build on each other: the cluster gets worse from one to the next.
 * CHECK_KAFKA=2.6.0 or 4.4.0 selects another version. CHECK_OUTPUT=FILE appends each run's output and duration to a file.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import kafkajs from 'kafkajs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { CheckResult } from '../../../src/commands/check/check-json.ts'
import { checkText } from '../../../src/commands/check/render.ts'
import { startCluster } from '../../../testbed/cluster.ts'
import { defaultVersion, supportsZookeeper } from '../../../testbed/servers/distribution.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { eventually } from '../../support/exporter-process.ts'
import { DEADLINE_MS } from './deadline.ts'

const kafka = process.env['CHECK_KAFKA'] ?? defaultVersion()
const isKraft = !supportsZookeeper(kafka)
const coordinator = isKraft ? 'controller' : 'zk'
const password = 'marker-secret-4417'
/** Few threads, so that a few blocked ones would stop a broker. */
const ioThreads = 2
let cluster: Cluster
let saslServer = ''

beforeAll(async () => {
  const saslPorts = await freePorts(3)
  saslServer = `--kafka.server=127.0.0.1:${saslPorts[0]}`
  cluster = await startCluster({
    kafka,
    mode: isKraft ? 'kraft' : 'zookeeper',
    ...(isKraft && { controllers: 'separate', copiesStorage: true }),
    quickStart: true,
    brokerConfig: {
      'authorizer.class.name': isKraft
        ? 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
        : 'kafka.security.authorizer.AclAuthorizer',
      'super.users': 'User:ANONYMOUS',
      'offsets.topic.replication.factor': '1',
      'offsets.topic.num.partitions': '6',
      'transaction.state.log.replication.factor': '1',
      'transaction.state.log.min.isr': '1',
      'min.insync.replicas': '1',
    },
    configOfBroker: ({ id }) => ({
      'num.io.threads': String(ioThreads),
      listeners: `SASL_PLAINTEXT://127.0.0.1:${saslPorts[id - 1]}`,
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required user_guest="${password}";`,
    }),
  })
  const config = { 'min.insync.replicas': '2' }
  await cluster.createTopic({ name: 'orders', replicaAssignment: '1:2:3,2:3:1,3:1:2', config })
  await cluster.produce('orders', 0, 5)
})

afterAll(() => cluster.destroy())

describe(`check on Kafka ${kafka}`, () => {
  it('passes a healthy cluster, given only one broker', async () => {
    const result = await check(broker(1))
    expect(result).toMatchObject({ level: 'ok', exitCode: 0, late: [], denied: [], margin: { leader: 2, acksAll: 1 } })
    expect(result.summary).toBe('Serving. Tolerates 1 broker failure.')
    expect(result.risks?.filter(({ severity }) => severity !== 'low')).toEqual([])
  })

  it('does not pass for a user without ACLs', async () => {
    const result = await check(saslServer, ...asGuest(password))
    expect(result).toMatchObject({ level: 'unknown', exitCode: 3 })
    expect(result.advice).toContain('ACL')
  })

  it.each([
    ['a wrong password', () => [saslServer, ...asGuest('marker-wrong')], 'password'],
    ['no password', () => [saslServer], '--sasl.enabled'],
    ['TLS against plaintext', () => [broker(1), '--tls.enabled'], '--tls.enabled'],
  ])('names the cause with %s', async (_, flags, advice) => {
    const result = await check(...flags())
    expect(result).toMatchObject({ level: 'unknown', exitCode: 3 })
    expect(result.advice).toContain(advice)
    expect(JSON.stringify(result)).not.toContain('marker')
  })

  it('warns about an offsets topic with one replica', async () => {
    await cluster.createTopic({ name: 'test-topic', replicaAssignment: '2:3,3:1,1:2' })
    await createOffsetsTopic()
    const result = await check(broker(1))
    expect(result).toMatchObject({ level: 'warning', exitCode: 1 })
    expect(result.summary).toBe('Serving, but one broker failure would stall consumer groups.')
    expect(result.risks?.[0]).toMatchObject({ risk: 'internal_topic_rf_one', names: ['__consumer_offsets'] })
    expect((await check(broker(1), '--fail-on=warning')).exitCode).toBe(0)
  })

  it('reports a lost quorum, and leaves the brokers serving however often it runs', async () => {
    await Promise.all([1, 2].map((id) => cluster.act('kill', `${coordinator}${id as 1 | 2}`)))
    const servers = isKraft ? cluster.controllers : cluster.zookeepers
    const addresses = servers.map(({ host, port }) => `${host}:${port}`).join(',')
    const results: CheckResult[] = []
    // Telling a lost quorum from an election takes 5 s. A busy machine may not leave that much, and must then say so.
    await eventually(async () => {
      results.push(await check(broker(1), `${isKraft ? '--kafka.controller' : '--zookeeper.server'}=${addresses}`))
      return results.find(({ level }) => level === 'critical')
    }, DEADLINE_MS)
    for (let round = 0; round < ioThreads + 1; round++)
      results.push(...(await Promise.all([check(broker(1)), check(broker(2))])))
    for (const { level, summary } of results) {
      expect(['critical', 'unknown']).toContain(level)
      expect(summary).toContain('quorum')
    }
    for (const partition of [0, 1, 2]) await cluster.produce('orders', partition, 1)
    await Promise.all([1, 2].map((id) => cluster.act('start', `${coordinator}${id as 1 | 2}`)))
    await eventually(
      async () => ((await check(broker(1), '--fail-on=warning')).exitCode === 0 ? true : undefined),
      DEADLINE_MS,
    )
  })

  it('reports a killed broker that Kafka still lists, and writes no plan', async () => {
    await cluster.act('kill', 'kafka1')
    const file = join(cluster.directory, 'fix.json')
    const result = await check(broker(3), `--write-plan=${file}`)
    expect(result).toMatchObject({ level: 'critical', exitCode: 2, plan: { state: 'refused' } })
    expect(result.summary).toMatch(
      /(no reachable leader|no writes with acks=all|No topic .*takes writes).* Broker 1 does not answer/,
    )
    expect(checkText(result)).not.toContain('Risks')
    expect(existsSync(file)).toBe(false)
  })

  it("counts the same offline partitions as Kafka's tool when two brokers are down", async () => {
    await afterFailoverOf(1)
    expect((await check(broker(3))).nextSteps[0]).toMatchObject({ action: 'start', targets: ['1'] })
    await cluster.act('kill', 'kafka2')
    const offline = (await afterFailoverOf(2)).filter(({ leader }) => leader === -1)
    const result = await check(broker(1), broker(2), broker(3))
    expect(result).toMatchObject({ level: 'critical', exitCode: 2, partitions: { leaderless: offline.length } })
    expect(result.broken.map(({ topic, state }) => `${topic} ${state}`)).toEqual(
      expect.arrayContaining(['test-topic leaderless', 'orders under_min_isr']),
    )
    expect(result.nextSteps[0]).toMatchObject({ action: 'start', targets: expect.arrayContaining(['2']) as unknown })
  })

  it('reports a total outage', async () => {
    await cluster.act('kill', 'kafka3')
    const result = await check(broker(1), broker(2), broker(3))
    expect(result).toMatchObject({ level: 'critical', exitCode: 2 })
    expect(result.summary).toContain('No broker answers')
    expect(result.risks).toBeUndefined()
  })
})

const broker = (id: number): string => `--kafka.server=${cluster.bootstrap[id - 1]}`

const asGuest = (secret: string): readonly string[] => [
  '--sasl.enabled',
  '--sasl.mechanism=plain',
  '--sasl.username=guest',
  `--sasl.password=${secret}`,
]

async function check(...flags: readonly string[]): Promise<CheckResult> {
  const startedAt = performance.now()
  const child = spawn(process.execPath, ['dist/main.js', 'check', '--json', ...flags], { env: {} })
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'exit') as Promise<[number]>])
  const seconds = (performance.now() - startedAt) / 1_000
  const result = JSON.parse(output) as CheckResult
  const file = process.env['CHECK_OUTPUT']
  if (file !== undefined)
    appendFileSync(file, `$ check ${flags.join(' ')}  # exit ${code}, ${seconds.toFixed(1)} s\n${checkText(result)}\n`)
  expect(code).toBe(result.exitCode)
  return result
}

/** Kafka creates the topic when a client first looks for a group's coordinator. */
async function createOffsetsTopic(): Promise<void> {
  const admin = new kafkajs.Kafka({ brokers: [...cluster.bootstrap], logLevel: kafkajs.logLevel.NOTHING }).admin()
  await admin.connect()
  try {
    await eventually(() => admin.fetchOffsets({ groupId: 'g', topics: ['orders'] }).catch(() => undefined), DEADLINE_MS)
  } finally {
    await admin.disconnect()
  }
}

/** Waits until Kafka's own tool shows that the broker's partitions have new leaders, where that is possible. */
function afterFailoverOf(id: number): ReturnType<Cluster['describeTopics']> {
  return eventually(async () => {
    const rows = await cluster.describeTopics().catch(() => [])
    const isGone = rows.every(({ leader, replicas, isr }) =>
      replicas.includes(3) ? leader > id && !isr.includes(id) : leader !== id,
    )
    return rows.length > 0 && isGone ? rows : undefined
  }, DEADLINE_MS)
}
