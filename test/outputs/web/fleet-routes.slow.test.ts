/** The routes of a fleet: which cluster a request reaches, and that one cluster cannot affect the routes of another. */
import request from 'supertest'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { FleetStatus } from '../../../src/answers/status/fleet.ts'
import { maxScrapesOfCluster, type ReloadResult } from '../../../src/outputs/web/contract.ts'
import type { FleetDeps } from '../../../src/outputs/web/fleet-contract.ts'
import { fleetRoutes } from '../../../src/outputs/web/fleet-routes.ts'
import { clusterPages, routes } from '../../../src/outputs/web/routes.ts'
import { createWebServer } from '../../../src/outputs/web/http/server.ts'
import type { TargetGroup } from '../../../src/outputs/web/api/service-discovery.ts'
import { fleetOf, member, mixedFleet, playedMember, throwing } from '../../../testbed/scenes/fleet-scenes.ts'
import { depsWith } from '../../../testbed/scenes/web-deps.ts'

const named = (name: string) =>
  member(name, {
    render: (options) => [options?.omitsClusterLabel === true ? 'a 1\n' : `a{kafka_cluster="${name}"} 1\n`],
  })
const twoClusters = (changes: Partial<FleetDeps> = {}) =>
  request(fleetRoutes(fleetOf([named('a'), named('b')], changes)))

describe("a cluster's routes", () => {
  const outage = playedMember('payments', 'two-crashes')
  const paths = clusterPages(depsWith(outage)).flatMap(({ path, pattern }) => (pattern ? [] : [path]))

  it.each(paths)('%s answers as it does without a fleet', async (path) => {
    const alone = await request(routes(depsWith(outage))).get(`${path}?broker=1`)
    const fleet = fleetOf([named('a'), outage], { manual: depsWith(outage).manual })
    const inFleet = await request(fleetRoutes(fleet)).get(`/clusters/payments${path}?broker=1`)
    expect([inFleet.status, inFleet.type]).toEqual([alone.status, alone.type])
    if (alone.type !== 'text/html') expect(inFleet.text).toBe(alone.text)
  })

  it.each([
    '/',
    ...['', 'incidents', `incidents/${outage.incidents()[0]?.id}`].map((page) => `/clusters/payments/${page}`),
  ])('every link on %s works behind a proxy, and none leads to another cluster', async (path) => {
    const app = request(fleetRoutes(fleetOf([named('a'), outage])))
    const isFleetPage = path === '/'
    const { text } = await app.get(path).set('X-Forwarded-Prefix', '/kafka').expect(200)
    const links = [...text.matchAll(/href="([^"]*)"/g)].map(
      ([, href = '']) => new URL(href, `http://proxy/kafka${path}`),
    )
    const targets = new Set(links.map(({ pathname }) => pathname))
    const outside = [...targets].filter(
      (target) => !target.startsWith(isFleetPage ? '/kafka/' : '/kafka/clusters/payments/'),
    )
    expect(outside).toEqual(isFleetPage ? [] : ['/kafka/'])
    for (const target of targets) expect((await app.get(target.slice('/kafka'.length))).status, target).toBe(200)
  })

  it.each([
    ['/clusters/a?window=1h', './a/?window=1h'],
    ['/clusters', './'],
    ['/clusters/', '../'],
  ])("%s redirects without leaving a proxy's sub-path", async (path, location) => {
    await twoClusters().get(path).expect(307).expect('Location', location)
  })

  it.each([
    ['/metrics', 'process 1\n'],
    ['/clusters/a/metrics', 'a{kafka_cluster="a"} 1\n'],
    ['/clusters/b/metrics', 'a{kafka_cluster="b"} 1\n'],
    ['/clusters/b/metrics?omit=kafka_cluster', 'a 1\n'],
  ])('%s has only its own series', async (path, text) => {
    await twoClusters().get(path).expect(200, text)
  })

  it.each(['/clusters/c/', '/clusters/A/metrics', '/clusters/__proto__/metrics', '/clusters/a%2F/metrics'])(
    '%s is no cluster',
    async (path) => {
      await twoClusters().get(path).expect(404, 'There is no such cluster. The exporter watches a, b.\n')
    },
  )

  it.each([
    ['/clusters/%ff/metrics', 400],
    ['/clusters/a/-/reload', 404],
    ['/clusters/a/sd', 404],
    ['/clusters/a/clusters/b/metrics', 404],
    ['/groups', 400],
    ['/other', 404],
  ])('%s is refused with %i', async (path, status) => {
    await twoClusters().get(path).expect(status)
  })

  it.each(['get', 'post', 'delete'] as const)('%s of may-stop at the root could mean any cluster', async (method) => {
    const app = twoClusters()
    const response = await app[method]('/api/v1/may-stop?broker=1')
    const text = 'Specify a cluster, as in /clusters/NAME/api/v1/may-stop or --cluster=NAME. The exporter watches a, b.'
    expect([response.status, response.body]).toMatchObject([
      400,
      { answer: 'unknown', text, canWait: false, clusters: ['a', 'b'] },
    ])
  })

  it('come and go with a reload', async () => {
    const clusters = [named('a')]
    const app = request(fleetRoutes(fleetOf(clusters)))
    await app.get('/clusters/a/metrics').expect(200)
    clusters.splice(0, 1, named('b'))
    await app.get('/clusters/a/metrics').expect(404)
    await app.get('/clusters/b/metrics').expect(200)
    clusters.push(member('a', { render: () => ['again 1\n'] }))
    await app.get('/clusters/a/metrics').expect(200, 'again 1\n')
  })

  it('need a password like those of the fleet, except for the probes', async () => {
    const app = twoClusters({ auth: (header) => Promise.resolve(header === 'Basic ok' ? 'ok' : 'denied') })
    for (const path of [
      '/',
      '/sd',
      '/api/v1/status',
      '/clusters/a',
      '/clusters/a/metrics',
      '/clusters/c/-/ready',
      '/groups',
    ])
      await app.get(path).expect(401, 'unauthorized\n')
    await app.post('/-/reload').expect(401)
    for (const path of ['/-/ready', '/-/healthy', '/healthz', '/health', '/ready', '/clusters/a/-/ready'])
      await app.get(path).expect(200)
    await app.get('/clusters/a/metrics').set('Authorization', 'Basic ok').expect(200)
  })
})

describe('isolation', () => {
  it('shows a cluster that throws as unknown, and logs the error as its own', async () => {
    const errors: string[] = []
    const app = request(fleetRoutes(fleetOf([named('a'), throwing('b', (what) => errors.push(what))])))
    const { text } = await app.get('/api/v1/status').expect(200)
    expect(JSON.parse(text)).toMatchObject({
      level: 'unknown',
      clusters: [
        { name: 'b', level: 'unknown' },
        { name: 'a', level: 'ok' },
      ],
    })
    const page = await app.get('/').expect(200)
    expect(page.text).toContain('<tr id="cluster-b" class="unknown">')
    expect(text + page.text).not.toContain('hunter2')
    await app.get('/clusters/b/').expect(500, 'internal error\n')
    await app.get('/clusters/b/metrics').expect(500)
    expect(errors).toEqual([
      'an HTTP request failed',
      'an HTTP request failed',
      'an HTTP request failed',
      'a scrape failed',
    ])
    for (const path of ['/-/ready', '/-/healthy', '/sd', '/runbook', '/clusters/a/']) await app.get(path).expect(200)
  })

  it('is ready once any cluster is, and stays so', async () => {
    const waiting = (name: string) => member(name, { readiness: () => ({ ready: false, waitingFor: ['topology'] }) })
    const clusters = [waiting('a')]
    const app = request(fleetRoutes(fleetOf(clusters)))
    await app.get('/-/ready').expect(503)
    clusters.push(named('b'))
    await app.get('/-/ready').expect(200)
    clusters.pop()
    await app.get('/-/ready').expect(200)
    await app.get('/clusters/a/-/ready').expect(503)
  })

  it('serves two scrapes of each of 100 clusters while the scrapes of another cluster hang', async () => {
    const hanging: (() => void)[] = []
    const stuck = member('stuck', {
      async *render() {
        await new Promise<void>((resolve) => hanging.push(resolve))
        yield 'late 1\n'
      },
    })
    const others = Array.from({ length: 100 }, (_, index) => named(`c${index}`))
    const handler = fleetRoutes(fleetOf([stuck, ...others]))
    const server = createWebServer({
      listen: { host: '127.0.0.1', port: 0 },
      handler,
      isFleet: true,
      onError: () => undefined,
    })
    const { port } = await server.start()
    onTestFinished(() => server.stop(0))
    const scrape = async (name: string) => (await fetch(`http://127.0.0.1:${port}/clusters/${name}/metrics`)).status
    const slow = Array.from({ length: maxScrapesOfCluster }, () => scrape('stuck'))
    await expect.poll(() => hanging.length).toBe(maxScrapesOfCluster)
    expect(await scrape('stuck')).toBe(503)
    expect(new Set(await Promise.all([...others, ...others].map(({ name }) => scrape(name))))).toEqual(new Set([200]))
    for (const resume of hanging) resume()
    expect(new Set(await Promise.all(slow))).toEqual(new Set([200]))
  })
})

it('the status lists the worst cluster first, with its figures', async () => {
  const status = (await request(fleetRoutes(fleetOf(mixedFleet(5)))).get('/api/v1/status')).body as FleetStatus
  expect(status.clusters.map(({ name }) => name)).toEqual(['payments', 'search', 'legacy', 'logs-eu', 'logs-us'])
  await expect(`${JSON.stringify(status, undefined, 2)}\n`).toMatchFileSnapshot('snapshots/fleet-status.txt')
})

describe('/sd', () => {
  it('lists the process and each cluster', async () => {
    const sent = await twoClusters({ telemetryPath: '/m' }).get('/sd').set('Host', 'exporter:10308')
    const cluster = (name: string) => ({
      targets: ['exporter:10308'],
      labels: {
        __scheme__: 'http',
        __metrics_path__: `/clusters/${name}/m`,
        kafka_cluster: name,
        __param_omit: 'kafka_cluster',
      },
    })
    const own = { targets: ['exporter:10308'], labels: { __scheme__: 'http', __metrics_path__: '/m' } }
    expect([sent.type, sent.body]).toEqual(['application/json', [own, cluster('a'), cluster('b')]])
  })

  const externalUrl = 'https://ops.example/kafka'
  it.each<[string, Partial<FleetDeps>, Record<string, string>, string]>([
    ['IPv6', {}, { Host: '[::1]:10308' }, 'http://[::1]:10308/metrics'],
    ['TLS', { isTls: true }, { Host: 'exporter:1' }, 'https://exporter:1/metrics'],
    ['a Prometheus that bypasses the ingress', { externalUrl }, { Host: 'exporter:1' }, 'http://exporter:1/metrics'],
    ['the same host at its own port', { externalUrl }, { Host: 'ops.example:1' }, 'http://ops.example:1/metrics'],
    ['the ingress', { externalUrl }, { Host: 'OPS.example:443' }, `${externalUrl}/metrics`],
    ['a proxy that drops the port', { externalUrl: 'http://ops:81' }, { Host: 'ops' }, 'http://ops:81/metrics'],
    [
      'a chain of proxies that describe themselves',
      {},
      { 'X-Forwarded-Host': 'edge, inner', 'X-Forwarded-Proto': 'https, http', 'X-Forwarded-Prefix': '/k/' },
      'https://edge/k/metrics',
    ],
    [
      'headers that are no scheme and no path',
      {},
      { Host: 'exporter:1', 'X-Forwarded-Proto': 'file', 'X-Forwarded-Prefix': '//other/..' },
      'http://exporter:1/metrics',
    ],
  ])('has the address that works for %s', async (_, changes, headers, url) => {
    const [own] = (await twoClusters(changes).get('/sd').set(headers)).body as TargetGroup[]
    expect(`${own?.labels['__scheme__']}://${own?.targets[0]}${own?.labels['__metrics_path__']}`).toBe(url)
  })

  it.each(['a/b', 'user@host', 'a"b', 'a:b', 'a'.repeat(300)])('refuses the host %s', async (host) => {
    await twoClusters().get('/sd').set('Host', host).expect(400)
  })
})

describe.each([
  ['a fleet', (reload: FleetDeps['reload']) => twoClusters({ reload })],
  ['a single cluster', (reload: FleetDeps['reload']) => request(routes(depsWith({ reload })))],
])('/-/reload of %s', (_, appWith) => {
  const done: ReloadResult = {
    ok: true,
    added: [],
    changed: [],
    removed: [],
    needsRestart: [],
    text: 'Nothing changed.',
  }

  it('is refused without its flag', () =>
    appWith(undefined)
      .post('/-/reload')
      .expect(403, /--web.enable-lifecycle/))

  it.each<[ReloadResult, number]>([
    [done, 200],
    [{ ok: false, text: 'line 3: unknown key' }, 500],
  ])('reports the result %#', async (result, status) => {
    await appWith(() => Promise.resolve(result))
      .post('/-/reload')
      .expect(status, `${result.text}\n`)
  })

  it('does not reload for a GET or for another site', async () => {
    let reloads = 0
    const app = appWith(() => Promise.resolve({ ...done, text: String(++reloads) }))
    await app.get('/-/reload').expect(405)
    await app.post('/-/reload').set('Origin', 'https://other.example').expect(403)
    await app.post('/-/reload').set('Sec-Fetch-Site', 'cross-site').expect(403)
    await app.put('/-/reload').expect(200, '1\n')
  })
})
