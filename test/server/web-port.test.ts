import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { loadConfig } from '../../src/config/load.ts'
import { appOf, pageAt, probePages, sendText } from '../../src/outputs/web/http/page-table.ts'
import { createWebPort, maxHeldRequests } from '../../src/server/web-port.ts'

const onError = (): void => undefined
const probes = probePages((_, response) => sendText(response, 503, 'not ready\n'))
const routes = appOf(({ path }) => pageAt(probes, path), { auth: () => Promise.resolve('denied'), onError })

function webPortAt(port: number, ...flags: readonly string[]) {
  const loaded = loadConfig(['--kafka.server=127.0.0.1:1', `--web.listen-address=127.0.0.1:${port}`, ...flags], {})
  if (!loaded.ok) throw new Error(loaded.message)
  const webPort = createWebPort(loaded.config.web, false)
  onTestFinished(() => webPort.stop(0))
  return webPort
}

async function listening(...flags: readonly string[]) {
  const webPort = webPortAt(0, ...flags)
  const { port } = await webPort.start()
  /** Resolves when the request is sent. */
  async function send(line: string) {
    const socket = connect(port, '127.0.0.1').setEncoding('utf8')
    await once(socket, 'connect')
    socket.write(`${line} HTTP/1.1\r\nHost: exporter\r\nConnection: close\r\n\r\n`)
    return { socket, response: socket.toArray().then((chunks) => chunks.join('').replace(/Date: .*/, '')) }
  }
  return { webPort, port, send, ask: async (line: string) => (await send(line)).response }
}

it.each(['GET /healthz', 'GET /-/healthy', 'GET /health', 'HEAD /healthz', 'GET /healthz?verbose'])(
  'responds to %s before it has routes, exactly as the routes do',
  async (line) => {
    const { webPort, ask } = await listening()
    const early = await ask(line)
    webPort.serve(routes, onError)
    expect(early).toMatch(/^HTTP\/1.1 200 /)
    expect(early).toBe(await ask(line))
  },
)

it.each([
  ['GET /', 401],
  ['GET /metrics', 401],
  ['GET /healthz/', 401],
  ['GET /-/ready', 503],
  ['POST /healthz', 405],
])('holds %s for the routes, which respond with %i', async (line, status) => {
  const { webPort, send, ask } = await listening()
  const { socket, response } = await send(line)
  await ask('GET /healthz')
  expect(socket.bytesRead).toBe(0)
  webPort.serve(routes, onError)
  expect(await response).toContain(`HTTP/1.1 ${status} `)
})

it('holds a scrape of /health if that is the telemetry path', async () => {
  const { webPort, send, ask } = await listening('--web.telemetry-path=/health')
  const scrape = await send('GET /health')
  await ask('GET /healthz')
  webPort.serve((_, response) => response.end('metrics'), onError)
  expect(await scrape.response).toMatch(/metrics$/)
})

it('drops a held request whose client has disconnected', async () => {
  const { webPort, send } = await listening()
  const { socket, response } = await send('POST /api/v1/may-stop')
  socket.end()
  await response
  const served: unknown[] = []
  webPort.serve(({ url }) => served.push(url), onError)
  expect(served).toEqual([])
})

it('disconnects a client that pipelines more requests than it holds, and still responds to probes', async () => {
  const { port, ask } = await listening()
  const socket = connect(port, '127.0.0.1').on('error', onError).resume()
  socket.write('GET / HTTP/1.1\r\nHost: exporter\r\n\r\n'.repeat(maxHeldRequests + 1))
  await new Promise((resolve) => socket.once('close', resolve))
  expect(await ask('GET /healthz')).toContain('healthy')
})

it('gives a second start the result of the first', async () => {
  const { webPort, port } = await listening()
  expect(await webPort.start()).toEqual({ port })
  const second = webPortAt(port)
  await expect(second.start()).rejects.toThrow('address already in use')
  await expect(second.start()).rejects.toThrow('address already in use')
})
