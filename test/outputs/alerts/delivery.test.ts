import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Endpoint } from '../../../src/outputs/alerts/endpoint.ts'
import { calmSummary } from '../../../src/outputs/alerts/outgoing-alerts.ts'
import { Receiver } from '../../../src/outputs/alerts/receiver.ts'
import { fingerprintOf } from '../../../src/outputs/alerts/webhook-formats.ts'
import { testAlert } from '../../../src/commands/cli/test-alert.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { ConfigFiles } from '../../../src/server/reload/config-files.ts'
import { Renewal } from '../../../src/server/reload/renewal.ts'
import { Secret } from '../../../src/config/values/secret.ts'
import { makeTlsMaterial } from '../web/http/tls-material.ts'
import { receiver, serve, watched, type Response } from './watched.ts'

/** The seconds within one hour at which a message is posted to a receiver that always fails. */
async function attempts(response: Response): Promise<readonly number[]> {
  const seconds: number[] = []
  let second = 0
  const url = await serve(() => {
    seconds.push(second)
    return response
  })
  const notifier = { next: () => ({ body: {}, delivered: () => undefined }) }
  const failing = new Receiver('test', new Endpoint(new Secret(url), '1'), notifier, () => undefined)
  const page = () => calmSummary
  for (; second < 3_600 && seconds.length < 7; second += 5)
    await failing.notify([], { mono: second * 1_000, wall: 0 }, page)
  return seconds
}

it.each<[string, Response, readonly number[]]>([
  ['500', { status: 500 }, [0, 10, 20, 30, 40, 50, 60]],
  ['404', { status: 404 }, [0, 60, 180, 420, 900, 1_860]],
  ['429 with seconds', { status: 429, headers: { 'retry-after': '1000' } }, [0, 1_000, 2_000, 3_000]],
  [
    '503 with a date by its own clock',
    { status: 503, headers: { date: 'Mon, 01 Jan 2001 00:00:00 GMT', 'retry-after': 'Mon, 01 Jan 2001 00:24:58 GMT' } },
    [0, 1_500, 3_000],
  ],
  ['429 with nonsense', { status: 429, headers: { 'retry-after': 'soon' } }, [0, 10, 20, 30, 40, 50, 60]],
])('a receiver that responds %s is retried on schedule', async (_, response, expected) => {
  expect(await attempts(response)).toEqual(expected)
})

it("a webhook gets every field of Alertmanager's own, and a User-Agent", async () => {
  const { url, received } = await receiver()
  await testAlert([`--alert.webhook=${url}`, '--alert.labels=job=kafka'], {}, () => undefined)
  expect(received[0]?.headers['user-agent']).toMatch(/^kafka-ha-exporter\/\S+$/)
  expect(received[0]?.body).toMatchObject({
    version: '4',
    receiver: 'kafka-ha-exporter',
    groupKey: '{}:{job="kafka"}',
    groupLabels: { job: 'kafka' },
    commonLabels: { job: 'kafka', alertname: 'KafkaHaTest' },
    commonAnnotations: { summary: 'This is a test.' },
    externalURL: expect.stringMatching(/^http:.*:10308$/) as string,
    truncatedAlerts: 0,
    alerts: [{ fingerprint: expect.stringMatching(/^[0-9a-f]{16}$/) as string }],
  })
})

it('the fingerprint is the one that Alertmanager 0.25 reports', () => {
  const labels = { job: 'kafka-ha', broker: '1', alertname: 'KafkaBrokerDown', severity: 'warning', component: 'kafka' }
  expect(fingerprintOf(labels)).toBe('89077ed64f27c068')
})

describe('a bearer token', () => {
  function tokenFlag(content: string): string {
    const directory = mkdtempSync(join(tmpdir(), 'token-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    writeFileSync(join(directory, 'token'), content)
    return `--alertmanager.bearer-token-file=${join(directory, 'token')}`
  }

  it('goes to Alertmanagers only, and is not printed when a server echoes it', async () => {
    const seen: (string | undefined)[] = []
    const alertmanager = await serve(({ headers }) => {
      seen.push(headers.authorization)
      return { status: 401, body: `bad ${headers.authorization ?? ''}` }
    })
    const webhook = await receiver()
    let output = ''
    const flags = [`--alertmanager.url=${alertmanager}`, `--alert.webhook=${webhook.url}`, tokenFlag('s3cret\n')]
    expect(await testAlert(flags, {}, (line) => (output += line))).toBe(1)
    expect(seen).toEqual(['Bearer s3cret'])
    expect(webhook.received[0]?.headers).not.toHaveProperty('authorization')
    expect(output).toContain('HTTP status 401: bad Bearer ...')
    expect(output).toContain('the token is sent without encryption')
  })

  it('is replaced when its file changes', async () => {
    const seen: (string | undefined)[] = []
    const url = await serve(({ method, headers }) => {
      if (method === 'POST') seen.push(headers.authorization)
      return { status: 401 }
    })
    const flag = tokenFlag('old')
    const flags = [`--alertmanager.url=${url}`, flag]
    const quiet = (): void => undefined
    const { pass, reconfigure } = watched(flags)
    const files = new ConfigFiles((readFile) => loadConfig(flags, {}, readFile))
    const renewal = new Renewal(files, { apply: ({ config }) => reconfigure(config), info: quiet, warn: quiet })
    const leaderless = { topics: { orders: [{ leader: -1, replicas: [1, 2] }] } }
    await renewal.check()
    await pass(15, leaderless)
    writeFileSync(flag.slice(flag.indexOf('=') + 1), 'new')
    await renewal.check()
    await pass(15, leaderless)
    expect(seen).toEqual(['Bearer old', 'Bearer new'])
  })

  it.each(['', 's3cret\nX-Other: header', 'Bearer s3cret'])('%j is refused, and not printed', (content) => {
    const loaded = loadConfig(['--alertmanager.url=https://am', tokenFlag(content)], {})
    expect(loaded).toEqual({ ok: false, message: expect.stringContaining('only the token') as string })
    expect(JSON.stringify(loaded)).not.toContain('s3cret')
  })
})

it('an Alertmanager that requires a client certificate accepts the alert only with one', async () => {
  const material = makeTlsMaterial()
  onTestFinished(() => material.remove())
  const [serverCert, client] = [material.issue('server'), material.issue('client')]
  const tls = { cert: readFileSync(serverCert.cert), key: readFileSync(serverCert.key), ca: readFileSync(material.ca) }
  const server = createServer({ ...tls, requestCert: true }, (_, response) => response.end())
  onTestFinished(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `--alertmanager.url=https://127.0.0.1:${(server.address() as AddressInfo).port}`
  const ca = `--alertmanager.tls.ca-file=${material.ca}`
  const pair = [`--alertmanager.tls.cert-file=${client.cert}`, `--alertmanager.tls.key-file=${client.key}`]
  const exitCode = (...flags: string[]): Promise<number> => testAlert([url, ...flags], {}, () => undefined)
  expect([await exitCode(ca, ...pair), await exitCode(ca), await exitCode(...pair)]).toEqual([0, 1, 1])
})
