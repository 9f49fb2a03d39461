import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { inClusterClient } from '../../../src/collect/kubernetes/client.ts'
import { tlsMessages } from '../../../src/model/helpers/result.ts'
import { presentedChain } from '../../../src/collect/net/certificate-chain.ts'
import { httpText } from '../../../src/collect/net/http-text.ts'
import { openSocket, tlsContextOf } from '../../../src/collect/net/socket.ts'
import { serverNameOptions } from '../../../src/collect/net/trust.ts'
import { bundle, dayMs, issue } from '../../support/certificates.ts'
import { caFiles, serveChain, type Outcome } from './ca-files.ts'

const [host, timeoutMs] = ['127.0.0.1', 60_000]

/** The exporter's TLS clients. Each connects, and resolves with the error's text, if any. */
const clients: Readonly<Record<string, (port: number, ca: string) => Promise<string | undefined>>> = {
  async 'Kafka and ZooKeeper'(port, ca) {
    const socket = await openSocket({ host, port }, { ca }, timeoutMs)
    return socket.ok ? void socket.value.destroy() : socket.failure.detail
  },
  'alerts, OAuth, the AdminServer and the commands': (port, ca) =>
    httpText(`https://${host}:${port}`, { tls: { ca }, maxBytes: 100 }).then(() => undefined, String),
  async Kubernetes(port, ca) {
    const directory = mkdtempSync(join(tmpdir(), 'trust-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    for (const [name, text] of Object.entries({ 'ca.crt': ca, token: 't', namespace: 'n' }))
      writeFileSync(join(directory, name), text)
    const client = inClusterClient({ KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: String(port) }, directory)
    const response = client.ok ? await client.value.request('GET', '/', { timeoutMs }) : client
    return response.ok ? undefined : response.detail
  },
}

function outcomeOf(error: string | undefined): Outcome | undefined {
  if (error === undefined) return 'connects'
  if (tlsMessages.outOfValidity.test(error)) return 'dates'
  return error.includes('certificate') ? 'untrusted' : undefined
}

it.for(caFiles)('every client agrees on %s', async ([, presented, ca, outcome]) => {
  const port = await serveChain(presented)
  for (const [name, connect] of Object.entries(clients)) {
    const error = await connect(port, ca)
    expect(outcomeOf(error), `${name}: ${error}`).toBe(outcome)
  }
  const reading = await presentedChain({ host, port }, { ca }, timeoutMs)
  expect(reading).toMatchObject({ value: { isRejected: outcome === 'dates' } })
})

it('follows the dates of a CA while the exporter runs, also if the clock is set back', () => {
  const options = { ca: bundle(issue('root'), issue('brief', { fromMs: dayMs, untilMs: 3 * dayMs })) }
  const onDay = (day: number) => tlsContextOf(options, Date.now() + day * dayMs)
  expect([0, 2, 4, 2].map((day) => onDay(day).trust.withheld.length)).toEqual([1, 0, 1, 0])
  expect(onDay(5).secureContext).toBe(onDay(6).secureContext)
})

it.each([
  ['127.0.0.1', true],
  ['[127.0.0.1]', true],
  ['127.0.0.2', false],
  ['::1', false],
])('verifies the address %s as the server name, and sends no SNI', async (name, isValid) => {
  const leaf = issue('leaf')
  const port = await serveChain([leaf])
  const options = { ca: leaf.cert, ...serverNameOptions(name) }
  expect(options.servername).toBe('')
  const socket = await openSocket({ host, port }, options, timeoutMs)
  if (socket.ok) socket.value.destroy()
  const response = await httpText(`https://${host}:${port}`, { tls: options, maxBytes: 100 }).catch(() => undefined)
  expect([socket.ok, response !== undefined]).toEqual([isValid, isValid])
})
