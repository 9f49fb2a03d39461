import { once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { adminServerOf, sendAdminCommand } from '../../../src/collect/zookeeper/admin-server.ts'
import { longTimeoutMs } from '../../support/connections.ts'
import { startServer, healthyResponses, WatchedEnsemble } from '../../support/ensembles.ts'
import * as fake from '../../support/fake-zookeeper.ts'
import { useSteppedClock } from '../../support/stepped-clock.ts'
import { failureOf, valueOf } from '../../support/results.ts'
import { recorded } from '../../fixtures/zookeeper/texts.ts'

useSteppedClock()

async function listening(server: net.Server): Promise<string> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  return `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`
}

/**
 * Starts an AdminServer that responds to each command with a recorded file. HTML files and unknown commands get status
 * 500.
 */
async function adminServer(files: Record<string, string>, requests: string[] = []): Promise<string> {
  return listening(
    http.createServer(({ url = '' }, response) => {
      requests.push(url)
      const file = files[url.replace('/commands/', '')]
      response.writeHead(file === undefined || file.endsWith('.html') ? 500 : 200)
      response.end(file === undefined ? '' : recorded(file))
    }),
  )
}

const healthy = {
  monitor: '3.8-admin-leader-monitor.json',
  configuration: '3.8-admin-leader-configuration.json',
  voting_view: '3.8-admin-leader-voting_view.json',
}
const lost = {
  monitor: '3.8-admin-lost-monitor.html',
  configuration: '3.8-admin-lost-configuration.json',
  voting_view: '3.8-admin-lost-voting_view.json',
}

describe('sendAdminCommand', () => {
  const ask = (server: string, deadlineMs = longTimeoutMs): ReturnType<typeof sendAdminCommand> =>
    sendAdminCommand({ server, command: 'monitor', tls: undefined, deadlineMs })

  it('returns the response body', async () => {
    const requests: string[] = []
    const server = await adminServer(healthy, requests)
    expect(valueOf(await ask(server))).toBe(recorded('3.8-admin-leader-monitor.json'))
    expect(requests).toEqual(['/commands/monitor'])
  })

  it.each<[string, http.RequestListener, string]>([
    ['status 500', (_, response) => void response.writeHead(500).end('<html>'), 'protocol'],
    [
      'a redirect',
      (_, response) => void response.writeHead(302, { location: 'http://127.0.0.1:1/' }).end(),
      'protocol',
    ],
    ['silence', () => undefined, 'hung'],
    ['a body that does not end', (_, response) => void response.writeHead(200).write('{'), 'hung'],
    ['a body that breaks off', (_, response) => void response.write('{', () => response.destroy()), 'closed'],
    [
      'more than a megabyte',
      (_, response) => void response.on('error', () => undefined).end('z'.repeat(4 << 20)),
      'protocol',
    ],
  ])('%s', async (_, behaviour, reason) => {
    const server = await listening(http.createServer(behaviour))
    expect(failureOf(await ask(server, reason === 'hung' ? 200 : longTimeoutMs)).reason).toBe(reason)
  })

  it('a response that is not HTTP', async () => {
    const server = await listening(net.createServer((socket) => void socket.end('zk_version\t3.8.0\r\n\r\n')))
    expect(failureOf(await ask(server)).reason).toBe('protocol')
  })

  it('a closed port', async () => {
    const free = net.createServer()
    const server = await listening(free)
    free.close()
    await once(free, 'close')
    expect(failureOf(await ask(server)).reason).toBe('refused')
  })
})

describe('a server whose whitelist refuses mntr and conf', () => {
  const strict = healthyResponses('leader', { mntr: fake.refuses, conf: fake.refuses, ruok: fake.refuses })

  it('is queried through its AdminServer for the missing data', async () => {
    const requests: string[] = []
    const server = await startServer(strict)
    const watched = WatchedEnsemble.of([server], [await adminServer(healthy, requests)])
    const report = await watched.polled(server)
    expect(report).toMatchObject({ state: 'leader', id: 3, syncedFollowers: 2, peerState: 'leading - broadcast' })
    // Where both report a number, the four-letter word takes precedence.
    expect([report?.metrics.get('num_alive_connections'), report?.metrics.get('learners')]).toEqual([7, 2])
    expect([...((await watched.observed())?.memberships.values() ?? [])][0]?.members.length).toBe(3)
    const rest = ['/commands/monitor', '/commands/monitor', '/commands/voting_view']
    expect(requests.toSorted()).toEqual(['/commands/configuration', ...rest])
    expect(watched.counters.apis).toContain('/commands/monitor')
  })

  it('is still reported if the AdminServer fails', async () => {
    const server = await startServer(strict)
    const url = await adminServer(lost)
    const watched = WatchedEnsemble.of([server], [url])
    expect(await watched.polled(server)).toMatchObject({ state: 'leader', id: undefined, syncedFollowers: undefined })
    expect(watched.counters.failures).toEqual([[url, 'protocol']])
  })

  it('does not trigger the alert pace if the AdminServer times out, and the AdminServer is skipped for a while', async () => {
    const server = await startServer(strict)
    const requests: string[] = []
    const url = await listening(http.createServer(({ url: path = '' }) => void requests.push(path)))
    const watched = WatchedEnsemble.of([server], [url])
    watched.timeouts.pollMs = 600
    for (let poll = 0; poll < 3; poll++) expect((await watched.polled(server))?.state).toBe('leader')
    expect([watched.alerts, requests.length]).toEqual([0, 1])
    watched.now = 60_000
    expect((await watched.polled(server))?.state).toBe('leader')
    // The exporter sends no new request, but waits again for the one that is still in flight.
    expect([watched.alerts, requests.length]).toEqual([0, 1])
    expect(watched.counters.failures).toEqual([
      [url, 'hung'],
      [url, 'hung'],
    ])
  })

  it('and every other word is reported from its AdminServer alone', async () => {
    const server = await startServer({ every: fake.refuses })
    const watched = WatchedEnsemble.of([server], [await adminServer(healthy)])
    expect(await watched.polled(server)).toMatchObject({ state: 'leader', syncedFollowers: 2, zxid: undefined })
  })

  it('and every other word is reported as not serving if it has no quorum', async () => {
    const server = await startServer({ every: fake.refuses })
    const watched = WatchedEnsemble.of([server], [await adminServer(lost)])
    expect((await watched.polled(server))?.state).toBe('not_serving')
  })
})

describe('adminServerOf', () => {
  const at = (host: string, port = 2181): { host: string; port: number } => ({ host, port })
  const [first, second, other] = [at('zk', 1), at('ZK', 2), at('fd00::1')]
  const servers = [first, other, second]
  it.each([
    ['by host, in the order of the servers', first, 'http://zk:8080'],
    ['whatever the case', second, 'https://zk:8081'],
    ['IPv6', other, 'http://[fd00::1]:8080'],
    ['none', at('zk9'), undefined],
  ])('%s', (_, server, url) => {
    const urls = ['http://zk:8080', 'http://[fd00::1]:8080', 'https://zk:8081']
    expect(adminServerOf(server, servers, urls)).toBe(url)
  })
})
