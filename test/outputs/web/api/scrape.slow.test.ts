import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, get, type IncomingMessage, type Server } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { gunzipSync } from 'node:zlib'
import request from 'supertest'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { routes } from '../../../../src/outputs/web/routes.ts'
import type { WebDeps } from '../../../../src/outputs/web/contract.ts'
import { depsWith } from '../../../../testbed/scenes/web-deps.ts'
import { useSteppedClock } from '../../../support/stepped-clock.ts'

useSteppedClock()

let server: Server | undefined
afterEach(() => {
  server?.closeAllConnections()
  server?.close()
})

async function serve(deps: WebDeps): Promise<number> {
  server = createServer(routes(deps)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

async function open(port: number, headers: Record<string, string> = {}): Promise<IncomingMessage> {
  const [response] = (await once(get({ port, path: '/metrics', headers, agent: false }), 'response')) as [
    IncomingMessage,
  ]
  return response
}

async function bodyOf(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = []
  for await (const chunk of response) chunks.push(chunk as Buffer)
  return Buffer.concat(chunks)
}

const CHUNK = 'kafka_topic_partition_leader{topic="ä",partition="0"} 1\n'.repeat(1_000)

/** An endless exposition. `end` resolves when the server stops consuming it. */
function endless() {
  let ended: () => void = () => undefined
  const end = new Promise<void>((resolve) => (ended = resolve))
  const count = { chunks: 0 }
  function* chunks() {
    try {
      for (;;) {
        count.chunks++
        yield CHUNK
      }
    } finally {
      ended()
    }
  }
  return { chunks, end, count }
}

/** Chunks that gzip cannot shrink, so that a paused client causes backpressure with gzip too. */
function incompressible(count: number, rendered: () => void) {
  const chunk = randomBytes(32 * 1024)
  function* render() {
    for (let i = 0; i < count; i++) {
      rendered()
      // The chunks may be nearly identical, because gzip finds no repeats beyond its 32 KiB window.
      chunk.writeUInt32LE(i, 0)
      yield Buffer.from(chunk)
    }
  }
  return { render, total: count * chunk.length }
}

/** Returns a function that advances the clock as rendering a chunk does. Slices that take no time share an iteration. */
function slowRendering(): () => void {
  let now = performance.now()
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now)
  onTestFinished(() => clock.mockRestore())
  return () => void (now += 10)
}

describe('a scrape', () => {
  it('is complete for synchronous, asynchronous and single-chunk rendering', async () => {
    const chunks = Array.from({ length: 50 }, () => CHUNK)
    async function* slowly() {
      yield* chunks
      await Promise.resolve()
    }
    for (const render of [() => chunks, slowly, () => [chunks.join('')]]) {
      const port = await serve(depsWith({ render }))
      expect((await bodyOf(await open(port))).equals(Buffer.from(chunks.join('')))).toBe(true)
      server?.close()
    }
  })

  it('may be empty', async () => {
    const answer = await request(routes(depsWith({ render: () => [] }))).get('/metrics')
    expect([answer.status, answer.text]).toEqual([200, ''])
  })

  it.each([
    ['gzip', 'gzip'],
    ['gzip;q=0.5, identity;q=0.1', 'gzip'],
    ['deflate, *', 'gzip'],
    ['gzip;q=0', undefined],
    ['gzip;q=0.5, identity', undefined],
    ['', undefined],
    ['br', undefined],
  ])('negotiates compression for Accept-Encoding "%s"', async (accept, encoding) => {
    const chunks = Array.from({ length: 5 }, () => CHUNK)
    const response = await open(await serve(depsWith({ render: () => chunks })), { 'Accept-Encoding': accept })
    const body = await bodyOf(response)
    expect([response.headers['content-encoding'], response.headers.vary]).toEqual([encoding, 'Accept-Encoding'])
    expect((encoding ? gunzipSync(body) : body).toString()).toBe(chunks.join(''))
  })

  it('answers HEAD without rendering', async () => {
    let rendered = 0
    const render = () => [String(rendered++)]
    const answer = await request(routes(depsWith({ render }))).head('/metrics')
    expect([answer.status, answer.headers['content-type'], rendered]).toEqual([
      200,
      'text/plain; version=0.0.4; charset=utf-8',
      0,
    ])
  })

  it('yields to the event loop after each chunk', async () => {
    let iterations = 0
    let counting = true
    const tick = () => {
      iterations++
      if (counting) setImmediate(tick)
    }
    setImmediate(tick)
    const takeTime = slowRendering()
    function* render(): Generator<typeof CHUNK> {
      for (let i = 0; i < 50; i++) {
        yield CHUNK
        takeTime()
      }
    }
    await bodyOf(await open(await serve(depsWith({ render }))))
    counting = false
    // 2.8 MB are more than 40 chunks.
    expect(iterations).toBeGreaterThan(40)
  })
})

describe('concurrent scrapes', () => {
  it('share one queue, so that an event-loop iteration does not render a chunk for every scrape', async () => {
    let rendered = 0
    let maxChunks = 0
    let counting = true
    const tick = () => {
      maxChunks = Math.max(maxChunks, rendered)
      rendered = 0
      if (counting) setImmediate(tick)
    }
    const chunk = Buffer.alloc(64 * 1024, 'x')
    const takeTime = slowRendering()
    const deps = depsWith({
      *render() {
        for (let i = 0; i < 20; i++, rendered++) {
          yield chunk
          takeTime()
        }
      },
    })
    const port = await serve(deps)
    setImmediate(tick)
    const bodies = await Promise.all(Array.from({ length: 20 }, async () => bodyOf(await open(port))))
    counting = false
    expect(bodies.map(({ length }) => length)).toEqual(Array(20).fill(20 * chunk.length))
    expect(maxChunks).toBeGreaterThan(0)
    expect(maxChunks).toBeLessThanOrEqual(2)
  })

  it('each receive their own chunks in order, both strings and buffers', async () => {
    const pieces = ['a 1\n', Buffer.from('b 2\n'), 'c 3\n', 'd 4\n', Buffer.from('e 5\n')]
    const port = await serve(depsWith({ render: () => pieces }))
    const bodies = await Promise.all(Array.from({ length: 5 }, async () => bodyOf(await open(port))))
    expect(bodies.map(String)).toEqual(Array(5).fill(pieces.join('')))
  })
})

describe('a rendering that fails', () => {
  const failing = (after: number) =>
    function* () {
      for (let i = 0; i < after; i++) yield CHUNK
      throw new Error('broken family')
    }

  it('is a 500 without a stack before the first byte', async () => {
    for (const render of [failing(0), () => failing(0)() as Iterable<string>]) {
      const deps = depsWith({ render })
      const answer = await request(routes(deps)).get('/metrics').set('Accept-Encoding', 'gzip')
      expect([answer.status, answer.text, answer.headers['content-encoding']]).toEqual([
        500,
        'rendering failed\n',
        undefined,
      ])
      expect(deps.errors).toEqual(['a scrape failed: broken family'])
    }
    const thrown = depsWith({
      render: () => {
        throw new Error('at once')
      },
    })
    expect((await request(routes(thrown)).get('/metrics')).status).toBe(500)
    expect(thrown.errors).toEqual(['a scrape failed: at once'])
  })

  it.each(['identity', 'gzip'])(
    'destroys the connection after the first byte, so that a partial exposition is not accepted (%s)',
    async (encoding) => {
      const deps = depsWith({ render: failing(200) })
      const response = await open(await serve(deps), { 'Accept-Encoding': encoding })
      await expect(bodyOf(response)).rejects.toThrow('aborted')
      expect(deps.errors).toEqual(['a scrape failed: broken family'])
    },
  )
})

describe('a misbehaving client', () => {
  it('that disconnects stops the rendering, and is not logged', async () => {
    const { chunks, end } = endless()
    const deps = depsWith({ render: chunks })
    const response = await open(await serve(deps))
    response.destroy()
    await end
    expect(deps.errors).toEqual([])
  })

  it('that disconnects before the first chunk frees its scrape slot', async () => {
    let started: () => void = () => undefined
    const start = new Promise<void>((resolve) => (started = resolve))
    async function* never(): AsyncGenerator<string> {
      started()
      await new Promise<never>(() => undefined)
      yield ''
    }
    let calls = 0
    const deps = depsWith({ render: () => (calls++ === 0 ? never() : [CHUNK]), limits: { maxScrapes: 1 } })
    const port = await serve(deps)
    const socket = connect(port, '127.0.0.1')
    socket.write('GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n')
    await start
    expect((await open(port)).statusCode).toBe(503)
    socket.destroy()
    await expect.poll(async () => (await open(port)).statusCode).toBe(200)
    expect(deps.errors).toEqual([])
  })

  it('that does not read pauses the rendering, and is disconnected at the timeout', async () => {
    const { chunks, end, count } = endless()
    const deps = depsWith({ render: chunks, limits: { responseTimeoutMs: 300 } })
    const socket = connect(await serve(deps), '127.0.0.1')
    socket.write('GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n')
    socket.pause()
    await end
    // The socket buffers hold a few megabytes. Without backpressure, gigabytes would have been rendered by now.
    expect(count.chunks * CHUNK.length).toBeLessThan(64e6)
    await expect.poll(() => deps.errors).toEqual(['a scrape failed: the response took longer than 300 ms'])
    socket.destroy()
  })

  it.each(['identity', 'gzip'])(
    'that pauses also pauses the rendering, until it reads again (%s)',
    async (encoding) => {
      let rendered = 0
      const maxChunks = 1_000
      const { render, total } = incompressible(maxChunks, () => rendered++)
      const response = await open(await serve(depsWith({ render })), { 'Accept-Encoding': encoding })
      response.pause()
      let before = -1
      // Sockets' buffers fill up first.
      await expect
        .poll(
          () => {
            const still = rendered === before
            before = rendered
            return still
          },
          { interval: 100 },
        )
        .toBe(true)
      expect(rendered).toBeLessThan(maxChunks / 2)
      const body = await bodyOf(response)
      expect([(encoding === 'gzip' ? gunzipSync(body) : body).length, rendered]).toEqual([total, maxChunks])
    },
  )

  it('that pauses gets every chunk as it was rendered, although the renderer reuses its buffer', async () => {
    // Small chunks, because a socket queues several of them before it asks the writer to wait.
    const [count, size] = [4_000, 4_096]
    let rendered = 0
    function* render({ mayOverwrite = false } = {}) {
      const chunk = Buffer.alloc(size)
      while (rendered < count && mayOverwrite) yield chunk.fill(rendered++ % 251)
    }
    const response = await open(await serve(depsWith({ render })), { 'Accept-Encoding': 'identity' })
    let before = -1
    await expect.poll(() => before === (before = rendered), { interval: 100 }).toBe(true)
    const expected = Buffer.concat(Array.from({ length: count }, (_, i) => Buffer.alloc(size, i % 251)))
    expect((await bodyOf(response)).equals(expected)).toBe(true)
  })

  it('beyond the concurrency limit gets a 503 with Retry-After, until a slot is free', async () => {
    const { chunks, end } = endless()
    const port = await serve(depsWith({ render: chunks, limits: { maxScrapes: 1 } }))
    const first = await open(port)
    const second = await open(port)
    expect([second.statusCode, second.headers['retry-after']]).toEqual([503, '1'])
    expect((await bodyOf(second)).toString()).toBe('too many concurrent scrapes\n')
    first.destroy()
    await end
    await expect
      .poll(async () => {
        const third = await open(port)
        third.destroy()
        return third.statusCode
      })
      .toBe(200)
  })

  it('gets the same timeout if the rendering hangs', async () => {
    async function* never(): AsyncGenerator<string> {
      await new Promise<never>(() => undefined)
      yield ''
    }
    const deps = depsWith({ render: never, limits: { responseTimeoutMs: 50 } })
    expect((await request(routes(deps)).get('/metrics')).status).toBe(500)
    expect(deps.errors).toEqual(['a scrape failed: the response took longer than 50 ms'])
  })
})

it.each<[Record<string, string>, boolean | undefined]>([
  [{ 'User-Agent': 'Prometheus/3.5.0', 'X-Prometheus-Scrape-Timeout-Seconds': '10' }, true],
  [{ 'User-Agent': 'curl/8.5.0' }, false],
  [{ 'User-Agent': 'kube-probe/1.34' }, undefined],
])('tells the renderer whether the scraper is Prometheus: %j', async (headers, isPrometheus) => {
  const render = vi.fn<WebDeps['render']>(() => [])
  await bodyOf(await open(await serve(depsWith({ render })), headers))
  expect(render.mock.calls.map(([options]) => options?.scraper?.isPrometheus)).toEqual([isPrometheus])
})
