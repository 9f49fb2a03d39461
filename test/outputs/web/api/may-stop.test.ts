import { once } from 'node:events'
import { request as httpRequest } from 'node:http'
import request from 'supertest'
import { describe, expect, it } from 'vitest'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { running } from '../../../support/restarts.ts'
import { serve } from '../../../support/serve.ts'
import { depsWith } from '../../../../testbed/scenes/web-deps.ts'

const path = '/api/v1/may-stop'

function exporter() {
  const cluster = running()
  return { cluster, app: routes(depsWith(cluster.requests())) }
}

describe('/api/v1/may-stop', () => {
  it('GET checks, POST takes the turn, DELETE releases it', async () => {
    const { app, cluster } = exporter()
    const status = async (method: 'get' | 'post' | 'delete' | 'put', query: string): Promise<number> =>
      (await request(app)[method](`${path}?${query}`)).status
    expect([await status('get', 'broker=1'), cluster.state.turns]).toEqual([200, []])
    expect([await status('post', 'broker=1'), await status('post', 'broker=2')]).toEqual([200, 409])
    expect([await status('delete', 'broker=1'), await status('delete', 'broker=1')]).toEqual([200, 200])
    expect(await status('post', 'broker=2')).toBe(200)
    expect([await status('get', 'broker=9'), await status('delete', 'broker=9')]).toEqual([503, 404])
    expect([await status('get', ''), await status('post', ''), await status('delete', '')]).toEqual([400, 400, 400])
    expect(await status('put', 'broker=1')).toBe(405)
  })

  it.each([
    ['post', 'broker=2&force=', 400],
    ['get', 'broker=2&force=', 400],
    ['post', 'broker=2&force=&force', 400],
    ['post', 'broker=2&broker=', 400],
    ['post', 'broker=2&rack=+', 400],
    ['post', 'broker=2&turn=', 400],
    ['delete', 'broker=1&holder=', 400],
    ['post', 'broker=2&accept=&reason=&holder=', 409],
    ['post', 'broker=2&reason=a?force', 409],
  ] as const)('an empty value changes no turn: %s %s', async (method, query, status) => {
    const { app, cluster } = exporter()
    await request(app).post(`${path}?broker=1&holder=ansible`)
    expect((await request(app)[method](`${path}?${query}`)).status).toBe(status)
    expect(cluster.state.turns).toMatchObject([{ holder: 'ansible' }])
  })

  it.each(['broker=2&force', 'force&broker=2'])('forces the stop for %s', async (query) => {
    const { app } = exporter()
    await request(app).post(`${path}?broker=1&holder=ansible`)
    expect((await request(app).post(`${path}?${query}`)).body).toMatchObject({ answer: 'yes', isForced: true })
  })

  it.each(['accept=', 'accept=moving,', 'accept=&accept=moving'])(
    'says yes in a healthy cluster with %s',
    async (more) => {
      expect((await request(exporter().app).get(`${path}?broker=1&${more}`)).status).toBe(200)
    },
  )

  it('takes the holder from the query, the From header or the client address', async () => {
    const { app, cluster } = exporter()
    await request(app).post(`${path}?broker=1&holder=ansible`).set('From', 'ops@admin-1')
    await request(app).post(`${path}?broker=1`).set('From', 'ops@admin-1')
    await request(app).post(`${path}?broker=1`)
    expect(cluster.state.turns.map(({ holder }) => holder)).toEqual(['ansible', 'ops@admin-1', '127.0.0.1'])
  })

  it.each([
    ['another site', { Origin: 'https://other.test', 'Sec-Fetch-Site': 'cross-site' }, 403],
    ['another port of this host', { Origin: 'http://localhost:3000', 'Sec-Fetch-Site': 'same-site' }, 403],
    ['another site, over plain HTTP', { Origin: 'http://other.test' }, 403],
    ['a sandboxed frame', { Origin: 'null' }, 403],
    ['a name that was rebound to this address', { Origin: 'http://other.test:10308', Host: 'other.test:10308' }, 403],
    ['a page behind the same proxy', { Origin: 'https://ops.test', 'Sec-Fetch-Site': 'same-origin' }, 200],
    ['curl -d', { 'Content-Type': 'application/x-www-form-urlencoded' }, 200],
    ["Node's fetch", { 'Sec-Fetch-Mode': 'cors' }, 200],
  ])('a request from %s', async (_, headers, status) => {
    const { app, cluster } = exporter()
    expect((await request(app).post(`${path}?broker=1`).set(headers)).status).toBe(status)
    expect(cluster.state.turns).toHaveLength(status === 200 ? 1 : 0)
    cluster.turn([1])
    expect((await request(app).delete(`${path}?broker=1`).set(headers)).status).toBe(status)
    expect(cluster.state.turns).toHaveLength(status === 200 ? 0 : 1)
    expect((await request(app).get(`${path}?broker=1`).set(headers)).status).toBe(200)
  })

  it('signals that the caller has disconnected', async () => {
    let arrive: (signal: AbortSignal) => void = () => undefined
    const arrived = new Promise<AbortSignal>((resolve) => (arrive = resolve))
    const deps = depsWith({
      async takeTurn(_, { signal }) {
        arrive(signal)
        await once(signal, 'abort')
        return undefined
      },
    })
    const post = httpRequest(`${await serve(routes(deps))}${path}?broker=1`, { method: 'POST', agent: false })
    post.on('error', () => undefined).end()
    const signal = await arrived
    expect(signal.aborted).toBe(false)
    post.destroy()
    await once(signal, 'abort')
    expect(deps.errors).toEqual([])
  })
})
