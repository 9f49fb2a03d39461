/** Many clusters in one process, and reloads, against fake brokers. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { WebhookMessage } from '../../src/outputs/alerts/webhook-formats.ts'
import { fleetCapacity } from '../../src/collect/sources/capacity.ts'
import { receiver, textsOf } from '../outputs/alerts/watched.ts'
import { fakeKafka, runningApp, temporaryDirectory } from './reload/running-app.ts'
import { series as seriesOrNone, value } from '../../testbed/scenes/exposition.ts'
import { useFastClock } from '../support/stepped-clock.ts'

useFastClock(10)

const [a, b] = ['/clusters/a', '/clusters/b']
const entry = ({ servers }: { readonly servers: readonly string[] }, more: object = {}) => ({
  kafka: { server: servers },
  ...more,
})
const series = (page: string, name: string) => seriesOrNone(page, name) ?? {}
const leaderless = { do: 'partitions', where: { partition: 0 }, set: { leader: -1, epochs: 1 } } as const

/** `fetch` keeps one timer of its own. */
const httpClientTimers = 1

/** Lets time pass on the stepped clock, while sockets keep working. */
const pass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

describe('a fleet', () => {
  it('keeps the log lines, state files and alerts of clusters with the same topics apart', async () => {
    const [one, two, hook, directory] = [await fakeKafka(1), await fakeKafka(2), await receiver(), temporaryDirectory()]
    const exporter = await runningApp({
      web: { 'external-url': 'http://exporter.test' },
      state: { directory },
      alert: { webhook: [hook.url] },
      clusters: { a: entry(one), b: entry(two) },
    })
    await Promise.all([exporter.untilYes(a), exporter.untilYes(b)])
    await one.send(leaderless)
    await expect.poll(() => hook.received).toHaveLength(1)
    expect([(await exporter.status(a)).level, (await exporter.mayStop(b)).answer]).toEqual(['critical', 'yes'])
    await two.send(leaderless)
    await expect.poll(() => hook.received).toHaveLength(2)

    const messages = hook.received.map(({ body }) => body as WebhookMessage)
    expect(messages.map(({ text, externalURL }) => [text.split(':')[0], externalURL])).toEqual([
      ['a', 'http://exporter.test/clusters/a'],
      ['b', 'http://exporter.test/clusters/b'],
    ])
    expect(new Set(messages.flatMap(({ groupKey, alerts }) => [groupKey, alerts[0]?.fingerprint])).size).toBe(4)
    expect(exporter.lines.filter((line) => line['kafka_cluster'] === undefined)).toEqual([])
    expect(exporter.lines).toContainEqual(
      expect.objectContaining({ kafka_cluster: 'b', journal: 'partitions_unavailable' }),
    )
    await exporter.app.stop()
    const saved = ['a', 'b'].map((name) => JSON.parse(readFileSync(join(directory, `${name}.json`), 'utf8')) as object)
    expect(saved).toMatchObject([{ clusterId: one.id }, { clusterId: two.id }])
  })

  it('gives no good news about a cluster whose code has thrown, and leaves the others alone', async () => {
    const [one, two] = [await fakeKafka(1), await fakeKafka(2)]
    let isBroken = false
    const exporter = await runningApp({ clusters: { a: entry(one), b: entry(two) } }, (line) => {
      if (isBroken && line['kafka_cluster'] === 'a' && line['detail'] === undefined) throw new Error('a bug')
    })
    await Promise.all([exporter.untilYes(a), exporter.untilYes(b)])
    isBroken = true
    await one.send({ do: 'controller', broker: 2 })
    await expect.poll(() => exporter.logged('a poll failed with an internal error')).not.toEqual([])
    isBroken = false
    expect(await exporter.json('/api/v1/status')).toMatchObject({
      clusters: [{ name: 'a', level: 'unknown' }, { name: 'b' }],
    })
    expect([(await exporter.request(`${a}/metrics`)).status, (await exporter.mayStop(a)).answer]).toEqual([
      500,
      'unknown',
    ])
    expect([(await exporter.request('/-/healthy')).status, (await exporter.mayStop(b)).answer]).toEqual([200, 'yes'])
    await exporter.untilYes(a)
  })

  it('keeps the metrics of a single cluster whose code has thrown, but does not allow a stop', async () => {
    const kafka = await fakeKafka(1)
    let isBroken = false
    const exporter = await runningApp(entry(kafka), (line) => {
      if (isBroken && line['detail'] === undefined) throw new Error('a bug')
    })
    await exporter.untilYes('')
    isBroken = true
    await kafka.send({ do: 'controller', broker: 2 })
    await expect.poll(() => exporter.logged('a poll failed with an internal error')).not.toEqual([])
    isBroken = false
    expect([(await exporter.request('/metrics')).status, (await exporter.mayStop('')).answer]).toEqual([200, 'unknown'])
  })
})

describe('a reload', () => {
  it('adds and removes clusters, and does not touch the others', async () => {
    const [one, two, three] = [await fakeKafka(1), await fakeKafka(2), await fakeKafka(3)]
    const exporter = await runningApp({ clusters: { a: entry(one), b: entry(two) } })
    await exporter.untilYes(a)
    // Each connection of the probes begins with ApiVersions. The other sources also send it as a ping, at any time.
    const connects = async () =>
      Object.entries(series(await exporter.metrics(a), 'kafka_ha_requests_total')).filter(([labels]) =>
        labels.includes('source=liveness,api=ApiVersions'),
      )
    const before = await connects()
    const logLines = exporter.lines.length
    expect(await exporter.reload({ clusters: { c: entry(three), a: entry(one) } })).toEqual({
      status: 200,
      text: 'The configuration was reloaded.\nadded: c\nremoved: b\n',
    })
    await exporter.untilYes('/clusters/c')
    expect((await exporter.request(`${b}/metrics`)).status).toBe(404)
    expect(Object.keys(series(await exporter.metrics(), 'kafka_ha_cluster_configured')).sort()).toEqual([
      'kafka_cluster=a',
      'kafka_cluster=c',
    ])
    expect([before.length, await connects()]).toEqual([1, before])
    expect(exporter.lines.slice(logLines).filter((line) => line['kafka_cluster'] === 'a')).toEqual([])
  })

  it('frees the timers and sockets of a removed cluster, saves its state, and resolves none of its alerts', async () => {
    const [gone, hook, directory] = [await fakeKafka(2), await receiver(), temporaryDirectory()]
    const top = { state: { directory }, alert: { webhook: [hook.url] } }
    const quiet = { a: entry({ servers: ['127.0.0.1:1'] }, { alert: { webhook: [] } }) }
    const exporter = await runningApp({ ...top, clusters: { ...quiet, b: entry(gone) } })
    await gone.send(leaderless)
    await expect.poll(() => hook.received).toHaveLength(1)
    await exporter.reload({ ...top, clusters: quiet })
    expect(exporter.logged('a cluster with firing alerts is no longer monitored')).toMatchObject([
      { kafka_cluster: 'b' },
    ])
    expect(JSON.parse(readFileSync(join(directory, 'b.json'), 'utf8'))).toMatchObject({ alerts: [expect.anything()] })

    await exporter.app.stop()
    await expect.poll(() => vi.getTimerCount()).toBeLessThanOrEqual(httpClientTimers)
    gone.cluster.takeCounts()
    await vi.advanceTimersByTimeAsync(120_000)
    expect([Math.max(...Object.values(gone.cluster.takeCounts())), hook.received.length]).toEqual([0, 1])
  })

  it('in an outage changes neither the alerts, nor the incident, the turn or the counters', async () => {
    const [kafka, hook] = [await fakeKafka(), await receiver()]
    const settings = (clientId: string, labels: object) => ({
      kafka: { server: kafka.servers, 'client-id': clientId, labels },
      alert: { webhook: [hook.url], severity: 'critical', wait: 'KafkaPartitionLeadersUnreachable=3s' },
    })
    const exporter = await runningApp(settings('old', { cluster: 'fra' }))
    await expect.poll(() => exporter.mayStop('', 1, 'POST')).toMatchObject({ answer: 'yes' })
    await kafka.send({ do: 'kill', broker: 2 })
    await kafka.send({ do: 'hang', broker: 3 })
    await expect.poll(() => hook.received).toHaveLength(1)
    const known = async () => ({
      incidents: (await exporter.json<{ incidents: { id: string }[] }>('/api/v1/incidents')).incidents.map(
        ({ id }) => id,
      ),
      turns: (await exporter.status()).turns.length,
      brokers: Object.values(series(await exporter.metrics(), 'kafka_ha_broker_up')),
    })
    const probes = async (): Promise<number> =>
      Object.entries(series(await exporter.metrics(), 'kafka_ha_requests_total')).find(([labels]) =>
        labels.includes('source=liveness,api=Metadata'),
      )?.[1] ?? NaN
    // The alert can fire for the killed broker alone, before the probes of the hung one have timed out.
    await expect.poll(known).toMatchObject({ incidents: [expect.any(String)], turns: 1, brokers: [1, 0, 0] })
    const [before, probesBefore, logLines] = [await known(), await probes(), exporter.lines.length]

    expect((await exporter.reload(settings('new', { cluster: 'ams' }))).text).toContain('changed: the cluster')
    expect(await probes()).toBeGreaterThanOrEqual(probesBefore)
    // The clock also runs during the requests. After half a minute, a new step would rightly cause another message.
    for (const until = performance.now() + 6_000; performance.now() < until;) {
      expect([await known(), (await exporter.status()).level]).toEqual([before, 'critical'])
      expect((await exporter.mayStop()).answer).not.toBe('yes')
      await pass(250)
    }
    expect(await exporter.metrics()).toContain('kafka_ha_cluster_reachable{cluster="ams"} 1')
    expect(textsOf(hook.received)).toEqual([expect.stringContaining('CRITICAL')])
    expect(exporter.lines.slice(logLines).filter((line) => String(line['msg']).startsWith('broker'))).toEqual([])
  })

  it('leaves a changed cluster its part of the capacity, and frees that of a removed one', async () => {
    const joins = vi.spyOn(fleetCapacity, 'join')
    onTestFinished(() => joins.mockRestore())
    const clusters = (name: string, port: number) => ({
      clusters: { [name]: entry({ servers: [`127.0.0.1:${port}`] }) },
    })
    const exporter = await runningApp(clusters('a', 1))
    const isMember = () => joins.mock.results.map((result) => result.type === 'return' && result.value.take(1))
    await exporter.reload(clusters('a', 2))
    expect(isMember()).toEqual([true])
    await exporter.reload(clusters('b', 2))
    expect(isMember()).toEqual([false, true])
  })

  it('starts and stops single sources, and reconnects no other', async () => {
    const kafka = await fakeKafka()
    const exporter = await runningApp(entry(kafka))
    await exporter.untilYes()
    await expect.poll(async () => (await exporter.request('/-/ready')).status).toBe(200)
    const connects = async () => {
      const sent = Object.entries(series(await exporter.metrics(), 'kafka_ha_requests_total'))
      return sent.filter(([labels]) => /source=(liveness|configs),api=ApiVersions/.test(labels))
    }
    const before = await connects()
    await exporter.reload(
      entry(kafka, { source: { offsets: false }, topic: { exclude: '.*' }, group: { filter: 'x' } }),
    )
    expect(series(await exporter.metrics(), 'kafka_ha_source_up')).not.toHaveProperty('source=offsets')
    expect(await exporter.metrics()).not.toContain('kafka_topic_partitions{')
    await exporter.reload(entry(kafka))
    await expect.poll(() => exporter.metrics()).toContain('kafka_topic_partition_current_offset{')
    expect([before.length, await connects()]).toEqual([2, before])
  })

  it('to other servers of the same cluster keeps the history', async () => {
    const kafka = await fakeKafka()
    const exporter = await runningApp(entry({ servers: kafka.servers.slice(0, 1) }))
    await exporter.untilYes()
    await exporter.mayStop('', 1, 'POST')
    await exporter.reload(entry({ servers: kafka.servers.slice(1) }))
    await expect
      .poll(async () => Object.keys(series(await exporter.metrics(), 'kafka_ha_bootstrap_up')))
      .toHaveLength(2)
    expect((await exporter.status()).turns).toHaveLength(1)
  })

  it('to another cluster applies neither the history nor the state file to it', async () => {
    const [one, two, directory] = [await fakeKafka(1), await fakeKafka(2), temporaryDirectory()]
    const exporter = await runningApp({ state: { directory }, clusters: { a: entry(one) } })
    await exporter.untilYes(a)
    await exporter.mayStop(a, 2, 'POST')
    await exporter.reload({ state: { directory }, clusters: { a: entry(two) } })
    await exporter.untilYes(a)
    expect(await exporter.status(a)).toMatchObject({ cluster: { id: two.id }, turns: [] })
    expect(
      exporter.logged('the bootstrap servers now belong to a different cluster: starting a new history'),
    ).toHaveLength(1)
    await exporter.app.stop()
    expect(JSON.parse(readFileSync(join(directory, 'a.json'), 'utf8'))).toMatchObject({ clusterId: one.id })
  })

  it('to servers that do not respond takes no good news from the old brokers', async () => {
    const kafka = await fakeKafka()
    const exporter = await runningApp(entry(kafka))
    await exporter.untilYes()
    await exporter.reload(entry({ servers: ['127.0.0.1:1'] }))
    expect((await exporter.mayStop('', 1, 'POST')).answer).not.toBe('yes')
    await expect.poll(async () => value(await exporter.metrics(), 'kafka_ha_cluster_reachable')).toBe(0)
    expect((await exporter.status()).level).toMatch(/unknown|critical/)
    await exporter.reload(entry(kafka))
    await exporter.untilYes()
    expect(exporter.logged('the bootstrap servers now belong to a different cluster: starting a new history')).toEqual(
      [],
    )
  })

  it('with an error in one cluster changes no cluster, and says so', async () => {
    const servers = ['127.0.0.1:1']
    const valid = { clusters: { a: entry({ servers }) } }
    const exporter = await runningApp(valid)
    const state = async () => {
      const page = await exporter.metrics()
      const names = ['config_last_reload_successful', 'clusters', 'config_last_reload_success_timestamp_seconds']
      return names.map((name) => value(page, `kafka_ha_${name}`))
    }
    const [, , startedAt] = await state()
    const reply = await exporter.reload({ clusters: { b: entry({ servers }), c: entry({ servers }, { topik: 1 }) } })
    expect(reply).toEqual({ status: 500, text: expect.stringContaining('topik') as string })
    expect(await state()).toEqual([0, 1, startedAt])
    await exporter.reload(valid)
    expect(await state()).toEqual([1, 1, expect.toSatisfy((at: number) => at > (startedAt ?? Infinity))])
  })

  it('names what needs a restart, until it is changed back', async () => {
    const valid = entry({ servers: ['127.0.0.1:1'] })
    const exporter = await runningApp(valid)
    const file = join(temporaryDirectory(), 'state.json')
    const changed = { ...valid, web: { 'telemetry-path': '/other' }, state: { file } }
    const named = 'needs a restart: web.telemetry-path, state.file or state.directory'
    for (let n = 0; n < 2; n++) expect((await exporter.reload(changed)).text).toContain(named)
    expect(exporter.logged('some changed settings need a restart')).toHaveLength(2)
    expect((await exporter.reload(valid)).text).toBe('The configuration was reloaded. No cluster has changed.\n')
  })

  it('is safe beside other reloads and the shutdown', async () => {
    const kafka = await fakeKafka()
    const exporter = await runningApp({ clusters: { a: entry(kafka) } })
    await exporter.untilYes(a)
    const named = (n: number) => ({
      kafka: { 'client-id': `c${n}` },
      clusters: { a: entry(kafka), [`x${n}`]: entry(kafka) },
    })
    const replies = await Promise.all(Array.from({ length: 10 }, (_, n) => exporter.reload(named(n))))
    expect(replies.map(({ status }) => status)).toEqual(Array(10).fill(200))
    expect(await exporter.metrics()).toContain('kafka_ha_cluster_configured{kafka_cluster="x9"} 1')
    exporter.write(named(10))
    const [result] = await Promise.all([exporter.app.reloader?.reload('SIGHUP'), exporter.app.stop()])
    expect(result).toEqual({ ok: false, text: 'The exporter is stopping.' })
    await expect.poll(() => vi.getTimerCount()).toBeLessThanOrEqual(httpClientTimers)
    expect(exporter.lines.filter((line) => Number(line['level']) >= 50)).toEqual([])
  })
})
