import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request as requestHttps } from 'node:https'
import { text } from 'node:stream/consumers'
import request from 'supertest'
import { describe, expect, it } from 'vitest'
import type { StopAnswer } from '../../../../src/answers/may-stop/answers.ts'
import { turnsOf } from '../../../../src/answers/status/turns.ts'
import { webServers } from '../../../../src/app.ts'
import type { EvictionDeps } from '../../../../src/outputs/web/evictions/contract.ts'
import { viewOf } from '../../../../src/server/cluster.ts'
import { loadConfig } from '../../../../src/config/load.ts'
import { createLogger } from '../../../../src/answers/journal/logger.ts'
import { evictionWebhook } from '../../../../src/outputs/web/evictions/evictions.ts'
import { freePorts } from '../../../../testbed/helpers/ports.ts'
import { build } from '../../../../testbed/scenes/exposition.ts'
import { running, stopped } from '../../../support/restarts.ts'
import { depsWith } from '../../../../testbed/scenes/web-deps.ts'
import { makeTlsMaterial } from '../http/tls-material.ts'

/** The request that the API server of Kubernetes 1.34 sent for `kubectl drain`. */
const recorded = readFileSync('test/fixtures/kubernetes/eviction.json', 'utf8')
/** `kubectl drain --dry-run=server` sets only the Eviction's deleteOptions. The request's `dryRun` stays false. */
const drainDryRun = recorded.replace('"deleteOptions":{}', '"deleteOptions":{"dryRun":["All"]}')
const path = '/api/v1/evictions'

function webhook(
  answer: StopAnswer | undefined,
  runsServer: () => boolean | undefined = () => true,
  other: Partial<EvictionDeps> = {},
) {
  const requests: unknown[] = []
  const errors: unknown[] = []
  const judge = (query: URLSearchParams, takesTurn: boolean): StopAnswer => {
    query.delete('reason')
    requests.push([query.toString(), takesTurn])
    if (answer === undefined) throw new Error('a defect')
    return answer
  }
  const app = evictionWebhook({
    ...depsWith(),
    mayStop: (query) => judge(query, false),
    takeTurn: (query) => Promise.resolve(judge(query, true)),
    runsServer,
    onError: (what, error) => errors.push([what, String(error)]),
    ...other,
  })
  const post = (body: string, to = path) => request(app).post(to).set('Content-Type', 'application/json').send(body)
  return { app, post, requests, errors }
}

const yes: StopAnswer = { answer: 'yes', text: 'Yes.', reasons: [] }
const reason = { reason: 'single-replica', text: 'logs-0 has no other replica', isAccepted: false } as const
const no: StopAnswer = { answer: 'no', text: 'Not yet: logs-0 has no other replica.', reasons: [reason] }
const refusal = (message: string) => ({ allowed: false, status: { code: 429, reason: 'TooManyRequests', message } })

describe('the answer to an eviction', () => {
  it.each<[string, StopAnswer, object]>([
    ['yes', yes, { allowed: true, warnings: [] }],
    [
      'yes with an accepted reason, which the evicting client gets as a warning',
      { ...yes, reasons: [{ ...reason, isAccepted: true }] },
      { allowed: true, warnings: ['logs-0 has no other replica'] },
    ],
    ['no, which kubectl drain prints before it retries', no, refusal(no.text)],
    [
      'unknown, which is refused as in may-stop',
      { answer: 'unknown', text: 'Not known: ...', reasons: [{ ...reason, reason: 'unknown' }] },
      refusal('Not known: ...'),
    ],
  ])('%s', async (_, answer, response) => {
    const { post, requests } = webhook(answer)
    const sent = await post(recorded, `${path}?timeout=5s`)
    expect([sent.status, sent.body]).toEqual([
      200,
      {
        apiVersion: 'admission.k8s.io/v1',
        kind: 'AdmissionReview',
        response: { uid: 'ecdc67e8-1216-4cfe-b48b-d6d94870109a', ...response },
      },
    ])
    expect(requests).toEqual([['host=kafka-0', true]])
  })

  it('reads the accepted reasons from the path, and takes no turn for a dry run', async () => {
    const { post, requests } = webhook(yes)
    // `kubectl create --dry-run=server` sets the request's `dryRun`.
    for (const dry of [drainDryRun, recorded.replace('"dryRun":false', '"dryRun":true')]) {
      expect((await post(dry, `${path}/single-replica.strict-min-isr`)).status).toBe(200)
    }
    expect(requests).toEqual(Array(2).fill(['host=kafka-0&accept=single-replica.strict-min-isr', false]))
  })

  it('allows evicting a pod of the same name in another namespace, without a turn', async () => {
    const { post, requests } = webhook(no, () => true, {
      hostsOfPod: (pod, namespace) => (namespace === 'kafka' ? [pod] : []),
    })
    const sent = await post(recorded.replaceAll('"namespace":"kafka"', '"namespace":"staging"'))
    expect([sent.body, requests]).toMatchObject([{ response: { allowed: true } }, []])
  })

  it('does not suggest permanently accepting a transient reason', async () => {
    const { post } = webhook({ ...no, text: 'Not yet.', canWait: true, accept: ['loading', 'unproven-quorum'] })
    expect((await post(recorded)).body).toMatchObject({ response: refusal('Not yet.') })
  })

  it("suggests the chart's value for only-copy, with its precondition", async () => {
    const { post } = webhook({ ...no, text: 'No.', accept: ['only-copy'] })
    const message =
      "No. For evictions, add only-copy to evictions.accept in the chart's values. If the pod's storage is local to its node, do not accept only-copy."
    expect((await post(recorded)).body).toMatchObject({ response: refusal(message) })
  })

  it.each([
    ['?timeout=5s', 4_000],
    ['?timeout=30s', 4_000],
    ['?timeout=2s', 1_000],
    ['?timeout=1s', 500],
    ['?timeout=soon', 4_000],
    ['', 4_000],
  ])("has a deadline before the API server's timeout: %s", async (search, withinMs) => {
    const callers: unknown[] = []
    const { post } = webhook(yes, () => true, {
      takeTurn: (query, caller) => {
        callers.push({ ...caller, reason: query.get('reason') })
        return Promise.resolve(yes)
      },
    })
    await post(recorded, `${path}${search}`)
    expect(callers).toMatchObject([{ name: 'admin', reason: 'eviction of pod kafka/kafka-0', withinMs }])
  })

  it('is an HTTP error if it is unknown whether the pod runs a server, so that failurePolicy decides', async () => {
    const { post, requests } = webhook(yes, () => undefined)
    expect([(await post(recorded)).status, requests]).toEqual([503, []])
  })

  it('allows evicting other pods, with a warning in case they were not recognised', async () => {
    const { post, requests } = webhook(no, () => false)
    const warnings = ['kafka-ha-exporter knows of no Kafka or ZooKeeper server in kafka-0']
    expect((await post(recorded)).body).toMatchObject({ response: { allowed: true, warnings } })
    expect(requests).toEqual([])
  })

  it('logs an internal error without revealing it to the client', async () => {
    const { post, errors } = webhook(undefined)
    const { status, text } = await post(recorded)
    expect([status, text]).toEqual([500, 'Internal Server Error'])
    expect(errors).toEqual([['an eviction could not be checked', 'Error: a defect']])
  })
})

describe("the exporter's own pod", () => {
  const exporterPod = 'kafka-ha-exporter-5d4f8b7c9-x2x7q'

  function drain(deployment = 'kafka-ha-exporter') {
    const cluster = running()
    const { post } = webhook(yes, () => true, {
      ...cluster.requests({ refresh: () => Promise.resolve() }),
      turns: () => turnsOf(cluster.state),
      clock: () => cluster.now,
    })
    const isAllowed = async (body: string, to: string): Promise<boolean> =>
      ((await post(body, to)).body as { response: { allowed: boolean } }).response.allowed
    return {
      cluster,
      broker: (id: number, body = recorded) => isAllowed(body.replaceAll('kafka-0', `kafka${id}`), path),
      evictExporter: (pod = exporterPod, body = recorded) =>
        isAllowed(body.replaceAll('kafka-0', pod), `${path}/exporter/${deployment}`),
    }
  }

  it('is evicted at the third attempt of a drain without servers, and waits again in the next drain', async () => {
    const { cluster, evictExporter } = drain()
    const answers: boolean[] = []
    for (const ms of [0, 5_000, 5_000, 60_000]) {
      cluster.poll(ms)
      answers.push(await evictExporter())
    }
    expect(answers).toEqual([false, false, true, false])
  })

  it('is evicted at the second attempt of a tool that retries rarely', async () => {
    const { cluster, evictExporter } = drain()
    expect(await evictExporter()).toBe(false)
    cluster.poll(300_000)
    expect(await evictExporter()).toBe(true)
  })

  it("stays while a broker's eviction is refused, and until that broker has stopped", async () => {
    const { cluster, evictExporter, broker } = drain()
    for (let i = 0; i < 4; i++) {
      cluster.poll(5_000, { outOfSync: [2] })
      expect([await evictExporter(), await broker(1)]).toEqual([false, false])
    }
    cluster.poll(5_000)
    expect([await broker(1), await evictExporter()]).toEqual([true, false])
    cluster.poll(500, stopped)
    expect(await evictExporter()).toBe(true)
  })

  it('does not wait for a drain that was abandoned, nor for a dry run', async () => {
    const { cluster, evictExporter, broker } = drain()
    cluster.poll(500, { outOfSync: [2] })
    expect([await broker(1), await evictExporter()]).toEqual([false, false])
    cluster.poll(30_000, { outOfSync: [2] })
    expect([await broker(1, drainDryRun), await evictExporter()]).toEqual([false, true])
  })

  it('does not delay other pods or a dry run', async () => {
    const { evictExporter } = drain()
    const others = [
      await evictExporter('grafana-5d4f8b7c9-x2x7q'),
      await evictExporter('kafka-ha-exporter-staging-5d4f8b7c9-x2x7q'),
    ]
    expect([...others, await evictExporter(exporterPod, drainDryRun)]).toEqual([true, true, true])
  })

  it.each([50, 57, 63])(
    'is recognised if Kubernetes has truncated its name: a Deployment name of %i characters',
    async (length) => {
      const deployment = 'k'.repeat(length)
      expect(await drain(deployment).evictExporter(`${`${deployment}-5d4f8b7c9-`.slice(0, 58)}x2x7q`)).toBe(false)
    },
  )
})

it('the webhook listens on a separate HTTPS port, and shares its turns with the main API', async () => {
  const material = makeTlsMaterial()
  const { cert, key } = material.issue('webhook')
  const [port = 0, webPort = 0] = await freePorts(2)
  const flags = [`--evictions.cert-file=${cert}`, `--evictions.key-file=${key}`]
  const at = (address: number) => [
    `--web.listen-address=127.0.0.1:${webPort}`,
    `--evictions.listen-address=127.0.0.1:${address}`,
  ]
  const start = (address: number) => {
    const loaded = loadConfig([...flags, ...at(address)], {})
    if (!loaded.ok) throw new Error('no configuration')
    const logger = createLogger({ level: 'error', format: 'json' })
    const web = webServers(loaded.config, viewOf(loaded.config, running().store, logger, build), logger)
    return { web, started: web.start() }
  }
  const { web, started } = start(port)
  try {
    expect(await started).toEqual({ port: webPort })
    const headers = { 'Content-Type': 'application/json' }
    const ca = readFileSync(material.ca)
    const requests = requestHttps({ host: '127.0.0.1', port, path, method: 'POST', ca, headers, agent: false })
    requests.end(recorded.replaceAll('kafka-0', 'kafka1'))
    const [response] = (await once(requests, 'response')) as [IncomingMessage]
    expect(JSON.parse(await text(response))).toMatchObject({ response: { allowed: true, warnings: [] } })
    const other = await fetch(`http://127.0.0.1:${webPort}/api/v1/may-stop?broker=2`)
    expect(await other.json()).toMatchObject({ answer: 'no', reasons: [{ reason: 'turn' }] })
    await expect(start(port).started).rejects.toThrow(`--evictions.listen-address: cannot listen on 127.0.0.1:${port}`)
  } finally {
    await web.stop(100)
    material.remove()
  }
  expect(await fetch(`http://127.0.0.1:${webPort}/`).catch(() => 'closed')).toBe('closed')
})

describe('a request that is not an eviction', () => {
  it.each([
    ['nothing', ''],
    ['no JSON', '{'],
    ['null', 'null'],
    ['a list', '[]'],
    ['another object', '{"apiVersion":"v1","kind":"Pod"}'],
    ['a deletion', recorded.replaceAll('"subResource":"eviction"', '"subResource":""')],
    ['another resource', recorded.replaceAll('"resource":"pods"', '"resource":"nodes"')],
    ['a pod without a name', recorded.replace('"name":"kafka-0"', '"name":""')],
    ['an older version', recorded.replace('admission.k8s.io/v1', 'admission.k8s.io/v1beta1')],
    ['a large body', recorded.replace('"admin"', `"${'a'.repeat(70_000)}"`)],
  ])('%s is rejected', async (_, body) => {
    const { post, requests, errors } = webhook(yes)
    expect((await post(body)).status).toBe(400)
    expect([requests, errors]).toEqual([[], []])
  })

  it('other paths, methods and types', async () => {
    const { app, post } = webhook(yes)
    for (const other of ['/', '/metrics', '/api/v1/status', `${path}/`, `${path}/a/b`, `${path}/%ff`]) {
      expect((await post(recorded, other)).status, other).toBe(404)
    }
    expect((await request(app).get(path)).status).toBe(404)
    expect((await request(app).post(path).type('text').send(recorded)).status).toBe(400)
  })
})
