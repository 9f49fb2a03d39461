import { hashSync } from 'bcryptjs'
import request from 'supertest'
import { afterAll, describe, expect, it } from 'vitest'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { basicAuth } from '../../../../src/outputs/web/http/basic-auth.ts'
import { type Comparer, startComparer } from '../../../../src/outputs/web/http/bcrypt.ts'
import { depsWith } from '../../../../testbed/scenes/web-deps.ts'

const header = (user: string, password: string) => `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`

/**
 * A comparer that treats the hash as the plain password and records its calls. With `held`, it responds only on
 * `release`.
 */
function fakeComparer(held = false) {
  const calls: [string, string][] = []
  const waiting: (() => void)[] = []
  const comparer: Comparer = {
    compare(password, hash) {
      calls.push([password, hash])
      return new Promise((resolve) => {
        const answer = () => resolve(password === hash)
        if (held) waiting.push(answer)
        else answer()
      })
    },
    close: () => Promise.resolve(),
  }
  return { comparer, calls, release: () => waiting.splice(0).forEach((answer) => answer()) }
}

describe('with bcrypt', () => {
  const comparer = startComparer()
  afterAll(() => comparer.close())
  const hash = hashSync('pä:ss', 4)
  const app = routes(depsWith({ auth: basicAuth({ alice: hash, bob: hash.replace('$2b$', '$2y$') }, comparer) }))

  it.each(['/metrics', '/', '/api/v1/status', '/runbook', '/nope', '/%'])(
    '%s rejects wrong or missing credentials',
    async (path) => {
      for (const [user, password] of [
        ['alice', 'wrong'],
        ['eve', 'pä:ss'],
        ['', ''],
        ['__proto__', 'x'],
      ] as const) {
        const answer = await request(app).get(path).set('Authorization', header(user, password))
        expect([answer.status, answer.headers['www-authenticate']]).toEqual([
          401,
          'Basic realm="kafka-ha-exporter", charset="UTF-8"',
        ])
      }
      expect((await request(app).get(path)).status).toBe(401)
    },
  )

  it.each(['/-/healthy', '/healthz', '/health', '/-/ready', '/ready'])(
    '%s is open: probes have no password',
    async (path) => {
      expect((await request(app).get(path)).status).toBe(200)
      const metrics = routes(depsWith({ telemetryPath: path, auth: () => Promise.resolve('denied') }))
      expect((await request(metrics).get(path)).status).toBe(401)
    },
  )

  it('accepts the configured users', async () => {
    expect((await request(app).get('/metrics').set('Authorization', header('alice', 'pä:ss'))).status).toBe(200)
    expect((await request(app).get('/metrics').set('Authorization', header('bob', 'pä:ss'))).status).toBe(200)
    expect(
      (await request(app).get('/metrics').set('Authorization', header('alice', 'pä:ss').toLowerCase())).status,
    ).toBe(401)
  })

  it.each(['', 'Basic', 'Basic !', 'Bearer x', `Basic ${Buffer.from('alice').toString('base64')}`])(
    'rejects the malformed header "%s"',
    async (authorization) => {
      expect((await request(app).get('/').set('Authorization', authorization)).status).toBe(401)
    },
  )

  it('starts a new worker thread after the old one has exited', async () => {
    const restarting = startComparer()
    expect(await restarting.compare('pä:ss', hash)).toBe(true)
    // Cost 18 takes half a minute, so the comparison is still running when the worker is terminated.
    const lost = restarting.compare('pä:ss', hash.replace('$04$', '$18$'))
    void restarting.close()
    await expect(lost).rejects.toThrow('the bcrypt worker thread exited')
    expect(await restarting.compare('no', hash)).toBe(false)
    await restarting.close()
  })
})

describe('the password check', () => {
  const costly = `$2b$12$${'a'.repeat(53)}`

  it('costs as much for an unknown user as for the user with the highest cost', async () => {
    const { comparer, calls } = fakeComparer()
    const auth = basicAuth({ alice: `$2b$05$${'a'.repeat(53)}`, bob: costly }, comparer)
    expect(await auth(header('eve', 'x'))).toBe('denied')
    expect(calls).toEqual([['x', `$2b$12$${'.'.repeat(53)}`]])
  })

  it('rejects an unknown user even if the dummy hash matches', async () => {
    const { comparer } = fakeComparer()
    const auth = basicAuth({ alice: costly }, comparer)
    expect(await auth(header('eve', `$2b$12$${'.'.repeat(53)}`))).toBe('denied')
  })

  it('runs once for the same credentials, valid or not, also for concurrent requests', async () => {
    const { comparer, calls, release } = fakeComparer(true)
    const auth = basicAuth({ alice: costly }, comparer)
    const answers = [header('alice', costly), header('alice', costly), header('alice', 'no')].map((credentials) =>
      auth(credentials),
    )
    release()
    expect(await Promise.all(answers)).toEqual(['ok', 'ok', 'denied'])
    expect(await auth(header('alice', costly))).toBe('ok')
    expect(await auth(header('alice', 'no'))).toBe('denied')
    expect(calls).toHaveLength(2)
  })

  it('has a bounded cache that evicts failures before successes', async () => {
    const { comparer, calls } = fakeComparer()
    const auth = basicAuth({ alice: costly }, comparer)
    await auth(header('alice', costly))
    for (let guess = 0; guess < 300; guess++) await auth(header('alice', String(guess)))
    expect(calls).toHaveLength(301)
    await auth(header('alice', costly))
    expect(calls).toHaveLength(301)
    await auth(header('alice', '0'))
    expect(calls).toHaveLength(302)
  })

  it('responds with busy if 32 checks are already pending', async () => {
    const { comparer, release } = fakeComparer(true)
    const auth = basicAuth({ alice: costly }, comparer)
    const waiting = Array.from({ length: 32 }, (_, guess) => auth(header('alice', String(guess))))
    expect(await auth(header('alice', 'one more'))).toBe('busy')
    const app = routes(depsWith({ auth }))
    const answer = await request(app).get('/').set('Authorization', header('alice', 'and one'))
    expect([answer.status, answer.headers['retry-after']]).toEqual([503, '1'])
    release()
    expect(new Set(await Promise.all(waiting))).toEqual(new Set(['denied']))
  })
})
