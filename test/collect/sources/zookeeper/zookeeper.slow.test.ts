import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { addressText } from '../../../../src/model/helpers/address.ts'
import { emptyView } from '../../../../src/model/view.ts'
import { parseMembership } from '../../../../src/collect/zookeeper/membership.ts'
import { waitUntil } from '../../../../testbed/helpers/wait.ts'
import { longTimeoutMs, timed } from '../../../support/connections.ts'
import { znodes } from '../../../../testbed/scenes/coordinators.ts'
import { startServer, healthyResponses, WatchedEnsemble } from '../../../support/ensembles.ts'
import * as fake from '../../../support/fake-zookeeper.ts'
import { FullBacklog } from '../../../support/full-backlog.ts'
import { failToConnect } from '../../../support/local-limit.ts'
import { useSteppedClock } from '../../../support/stepped-clock.ts'
import { seen } from '../../../support/views.ts'

useSteppedClock()

describe('a poll', () => {
  it('reports everything that a server returns', async () => {
    const server = await startServer(healthyResponses('leader'))
    const ensemble = await WatchedEnsemble.of([server]).observed()
    const name = addressText(server.address)
    expect(ensemble?.servers.get(name)).toEqual({
      state: 'leader',
      failure: undefined,
      version: '3.8.4-x, built on',
      id: 4,
      zxid: 0x1_0000_0009n,
      syncedFollowers: 2,
      peerState: undefined,
      metrics: new Map(Object.entries({ avg_latency: 1.5, synced_followers: 2, num_alive_connections: 7 })),
      omitted: 0,
      ruok: true,
    })
    expect(ensemble?.memberships.get(name)).toEqual({
      members: [{ id: 4, role: 'participant', host: 'a', client: { host: 'a', port: 2181 } }],
      version: 0x1fn,
    })
  })

  it('leaves a server unknown while the exporter has no descriptor for a connection', async () => {
    const server = await startServer(healthyResponses('leader'))
    const [watched, name] = [WatchedEnsemble.of([server]), addressText(server.address)]
    await watched.observed()
    const lift = failToConnect()
    expect(await watched.observed()).toBeUndefined()
    lift()
    expect((await watched.observed())?.servers.get(name)?.state).toBe('leader')
  })

  it('sends all words once, then one word per poll, and reads the membership again after five minutes', async () => {
    const server = await startServer(healthyResponses('follower'))
    const watched = WatchedEnsemble.of([server])
    await watched.observed()
    expect([...server.requests].sort()).toEqual(['conf', 'mntr', 'ruok', 'srvr'])
    server.requests.length = 0
    for (let poll = 0; poll < 6; poll++) await watched.observed()
    expect(server.requests).toEqual(['mntr', 'mntr', 'srvr', 'mntr', 'mntr', 'srvr'])
    watched.now = 300_000
    server.requests.length = 0
    await watched.observed()
    expect([...server.requests].sort()).toEqual(['conf', 'mntr', 'ruok'])
    expect(watched.counters.apis.filter((api) => api === 'mntr').length).toBe(6)
  })

  it('keeps the values that only the other word reports', async () => {
    const server = await startServer(healthyResponses('leader'))
    const watched = WatchedEnsemble.of([server])
    for (let poll = 0; poll < 5; poll++) {
      const { zxid, syncedFollowers, metrics: numbers } = (await watched.polled(server)) ?? {}
      expect([zxid, syncedFollowers, numbers?.get('avg_latency')]).toEqual([0x1_0000_0009n, 2, 1.5])
    }
  })

  it('detects a new state with either word, and then reads everything again', async () => {
    const server = await startServer(healthyResponses('follower'))
    const watched = WatchedEnsemble.of([server])
    for (const state of ['leader', 'observer', 'read-only', 'standalone', 'follower']) {
      watched.now += 10_000
      server.behaviours = healthyResponses(state)
      server.requests.length = 0
      const reported = await watched.polled(server)
      expect(reported?.state).toBe(state.replace('-', '_'))
      expect([...server.requests].sort()).toEqual(['conf', 'mntr', 'ruok', 'srvr'])
      expect(reported?.syncedFollowers).toBe(state === 'leader' ? 2 : undefined)
    }
  })

  it('sends both words once after a change, so that a lost follower is not counted', async () => {
    const [server, other] = [
      await startServer(healthyResponses('leader')),
      await startServer(healthyResponses('follower')),
    ]
    const watched = WatchedEnsemble.of([server, other])
    await watched.observed()
    other.behaviours = { every: fake.notServing }
    await watched.observed()
    const mntr = 'zk_version\t3.8.4-x\nzk_server_state\tleader\nzk_synced_followers\t1\n'
    server.behaviours = healthyResponses('leader', { mntr: fake.sends(mntr) })
    server.requests.length = 0
    expect((await watched.polled(server))?.syncedFollowers).toBe(1)
    expect(server.requests).toEqual(['srvr', 'mntr'])
    await watched.observed()
    expect(server.requests.length).toBe(3)
  })

  it('reads the details of a flapping server once in ten seconds per state', async () => {
    const server = await startServer(healthyResponses('follower'))
    const watched = WatchedEnsemble.of([server])
    for (let poll = 0; poll < 8; poll++) {
      server.behaviours = healthyResponses(poll % 2 === 0 ? 'follower' : 'leader')
      await watched.observed()
    }
    expect(server.requests.filter((word) => word === 'ruok').length).toBe(2)
    // The postponed read happens later, without another change.
    watched.now = 10_000
    await watched.observed()
    expect(server.requests.filter((word) => word === 'ruok').length).toBe(3)
  })

  it('fails only the server whose request throws, and retries it in the next poll', async () => {
    const [server, other] = [
      await startServer(healthyResponses('leader')),
      await startServer(healthyResponses('follower')),
    ]
    const watched = WatchedEnsemble.of([server, other])
    const sent = watched.counters.sent.bind(watched.counters)
    let isFirst = true
    watched.counters.sent = (api) => {
      sent(api)
      if (!isFirst) return
      isFirst = false
      throw new Error('says the test')
    }
    expect(await watched.polled(server)).toMatchObject({ state: 'unreachable', failure: { reason: 'protocol' } })
    const states = [...((await watched.observed())?.servers.values() ?? [])].map(({ state }) => state)
    expect(states).toEqual(['leader', 'follower'])
  })

  it('lists every configured server, even one with an unknown state', async () => {
    const [server, locked] = [await startServer(healthyResponses('leader')), await startServer({ every: fake.refuses })]
    const found = await WatchedEnsemble.of([server, locked]).observed()
    expect(found?.addresses).toEqual([addressText(server.address), addressText(locked.address)])
    expect([...(found?.servers.keys() ?? [])]).toEqual([addressText(server.address)])
  })

  it('reports not_serving without a quorum, although ruok returns imok', async () => {
    const server = await startServer(healthyResponses('follower'))
    const watched = WatchedEnsemble.of([server])
    await watched.observed()
    server.behaviours = { every: fake.notServing, ruok: fake.sends('imok') }
    expect(await watched.polled(server)).toMatchObject({ state: 'not_serving', id: 4, ruok: true, failure: undefined })
    // The last reported membership is kept.
    expect((await watched.observed())?.memberships.size).toBe(1)
  })

  it('queries all servers in parallel, and one failure does not affect the others', async () => {
    const waiting: (() => void)[] = []
    const answers: fake.Behaviour = (socket, word) => {
      waiting.push(() => healthyResponses('follower')[word]?.(socket, word))
      if (waiting.length >= 2) for (const answer of waiting) answer()
    }
    const [one, two] = [await startServer({ every: answers }), await startServer({ every: answers })]
    const dead = await startServer({})
    await dead.kill()
    const watched = WatchedEnsemble.of([one, two, dead])
    const states = [...((await watched.observed())?.servers.values() ?? [])].map(({ state }) => state)
    expect(states).toEqual(['follower', 'follower', 'unreachable'])
    await dead.listen()
  })
})

describe('a whitelist', () => {
  const onlySrvr = healthyResponses('follower', { mntr: fake.refuses, conf: fake.refuses, ruok: fake.refuses })

  it('with only srvr yields the state and the metrics of srvr', async () => {
    const server = await startServer(onlySrvr)
    const watched = WatchedEnsemble.of([server])
    const reported = await watched.polled(server)
    expect(reported).toMatchObject({ state: 'follower', zxid: 0x1_0000_0009n, ruok: undefined, id: undefined })
    expect([...(reported?.metrics ?? [])]).toEqual([['num_alive_connections', 7]])
  })

  it('is remembered for five minutes, or until the server was down', async () => {
    const server = await startServer(onlySrvr)
    const watched = WatchedEnsemble.of([server])
    await watched.observed()
    server.requests.length = 0
    for (let poll = 0; poll < 4; poll++) await watched.observed()
    expect(server.requests).toEqual(['srvr', 'srvr', 'srvr', 'srvr'])
    watched.now = 300_000
    server.requests.length = 0
    await watched.observed()
    expect([...server.requests].sort()).toEqual(['conf', 'mntr', 'ruok', 'srvr'])
    await server.kill()
    expect(await watched.polled(server)).toMatchObject({ state: 'unreachable' })
    await server.listen()
    watched.now += 10_000
    server.behaviours = healthyResponses('follower')
    expect(await watched.polled(server)).toMatchObject({ state: 'follower', ruok: true })
  })

  it('that is empty makes the state unknown rather than down', async () => {
    const [server, other] = [await startServer({ every: fake.refuses }), await startServer(healthyResponses('leader'))]
    const watched = WatchedEnsemble.of([server, other])
    const found = await watched.observed()
    expect([...(found?.servers.keys() ?? [])]).toEqual([addressText(other.address)])
    expect([...(found?.whyUnknown ?? [])]).toMatchObject([[addressText(server.address), { reason: 'auth' }]])
    expect(watched.counters.failures).toEqual([[addressText(server.address), 'auth']])
  })

  it('that is empty on every server fails the poll, and the rejection is counted', async () => {
    const server = await startServer({ every: fake.refuses })
    const watched = WatchedEnsemble.of([server])
    expect(await watched.observed()).toBeUndefined()
    expect(watched.counters.failures).toEqual([[addressText(server.address), 'auth']])
  })
})

describe('a server whose response cannot be parsed', () => {
  it.each<[string, fake.Behaviour]>([
    ['a web server', fake.sends('HTTP/1.1 400 Bad Request\r\n\r\n')],
    ['garbage', fake.sends('\0\xff\t\n'.repeat(1_000))],
    ['an oversized response', fake.sends('z'.repeat(2 << 20))],
  ])('%s: unreachable, protocol', async (_, behaviour) => {
    const server = await startServer({ every: behaviour })
    const watched = WatchedEnsemble.of([server])
    expect(await watched.polled(server)).toMatchObject({ state: 'unreachable', failure: { reason: 'protocol' } })
    expect(watched.counters.failures).toEqual([[addressText(server.address), 'protocol']])
  })

  it('is queried with srvr if its mntr response is too long', async () => {
    const server = await startServer(healthyResponses('leader', { mntr: fake.sends('z'.repeat(2 << 20)) }))
    const watched = WatchedEnsemble.of([server])
    await watched.observed()
    expect(await watched.polled(server)).toMatchObject({ state: 'leader', syncedFollowers: undefined })
    expect(server.requests.filter((word) => word === 'mntr').length).toBe(1)
  })
})

describe('an unresponsive server', () => {
  /** Starts two servers that respond to one poll. After that the first server stops responding. */
  async function silentServer(behaviour: fake.Behaviour = fake.silence) {
    const [server, other] = [
      await startServer(healthyResponses('leader')),
      await startServer(healthyResponses('follower')),
    ]
    const watched = WatchedEnsemble.of([server, other])
    await watched.observed()
    server.behaviours = { every: behaviour }
    server.requests.length = 0
    watched.timeouts.pollMs = 300
    return { server, other, watched }
  }

  it.each([
    ['nothing at all', fake.silence],
    ['a byte now and then', fake.trickles],
  ])('sending %s triggers another poll after one miss, and is hung after two', async (_, behaviour) => {
    const { server, watched } = await silentServer(behaviour)
    const first = await timed(watched.polled(server))
    expect(first.result?.state).toBe('leader')
    // A timer may fire a few milliseconds early compared with the measuring clock.
    expect(first.ms).toBeGreaterThanOrEqual(290)
    expect(watched.alerts).toBe(1)
    expect(await watched.polled(server)).toMatchObject({ state: 'hung', id: 4, failure: { reason: 'hung' } })
    expect(server.requests.length).toBe(1)
  })

  it('that accepted a request but accepts no new connection is unreachable, not hung', async () => {
    const backlog = new FullBacklog()
    onTestFinished(() => backlog.end())
    await backlog.start()
    const server = await startServer(healthyResponses('leader'))
    const watched = WatchedEnsemble.at(server.address, backlog.address)
    watched.timeouts.pollMs = 300
    watched.timeouts.hungMs = 1_200
    const polled = async () => (await watched.observed())?.servers.get(addressText(backlog.address))
    const first = polled()
    await waitUntil('the request is in flight', () => watched.counters.apis.includes('mntr'), longTimeoutMs, 2)
    await backlog.fill()
    await first
    // A busy machine may need another poll to find the backlog full.
    await waitUntil('it is unreachable', async () => (await polled())?.state === 'unreachable', longTimeoutMs, 2)
    expect(await polled()).toMatchObject({ state: 'unreachable', failure: { reason: 'timeout' } })
    // The state also stays the same when the pending request times out.
    await waitUntil('the pending request has timed out', () => watched.counters.failures.length > 1, longTimeoutMs, 2)
    expect(await polled()).toMatchObject({ state: 'unreachable', failure: { reason: 'timeout' } })
  })

  it('keeps its one pending request, and does not delay the other servers', async () => {
    const { server, other, watched } = await silentServer()
    for (let poll = 0; poll < 2; poll++) await watched.observed()
    watched.timeouts.pollMs = longTimeoutMs
    const held = other.requests.length
    const { ms } = await timed(watched.observed())
    expect(ms).toBeLessThan(longTimeoutMs / 2)
    // The other server gets both words, because the first server's state has just changed.
    expect([server.requests.length, other.requests.length]).toEqual([1, held + 2])
  })

  it('recovers with a response, however late, which triggers an immediate poll', async () => {
    const held: (() => void)[] = []
    const { server, watched } = await silentServer((socket, word) => {
      held.push(() => healthyResponses('leader')[word]?.(socket, word))
    })
    for (let poll = 0; poll < 2; poll++) await watched.observed()
    expect((await watched.polled(server))?.state).toBe('hung')
    const triggers = watched.alerts
    server.behaviours = healthyResponses('leader')
    for (const answer of held) answer()
    await watched.triggered(triggers + 1)
    watched.timeouts.pollMs = longTimeoutMs
    expect((await watched.polled(server))?.state).toBe('leader')
  })

  it('becomes unreachable when it is killed while hung', async () => {
    const { server, watched } = await silentServer()
    for (let poll = 0; poll < 2; poll++) await watched.observed()
    const triggers = watched.alerts
    await server.kill()
    await watched.triggered(triggers + 1)
    watched.timeouts.pollMs = longTimeoutMs
    expect(await watched.polled(server)).toMatchObject({ state: 'unreachable', failure: { reason: 'refused' } })
    await server.listen()
  })
})

describe('the idle connection', () => {
  it('reveals immediately that a server died', async () => {
    const server = await startServer(healthyResponses('follower'))
    const watched = WatchedEnsemble.of([server])
    await watched.observed()
    await waitUntil('the connection is open', () => server.open.size === 1, longTimeoutMs, 2)
    await server.kill()
    await watched.triggered(1)
    expect(await watched.polled(server)).toMatchObject({ state: 'unreachable', failure: { reason: 'refused' } })
    await server.listen()
  })

  it('is reopened when the server closes it, but only once if that keeps happening', async () => {
    const server = await startServer(healthyResponses('follower'))
    const watched = WatchedEnsemble.of([server])
    await watched.observed()
    await waitUntil('the connection is open', () => server.open.size === 1, longTimeoutMs, 2)
    const accepted = server.accepted
    server.closeConnections()
    await waitUntil(
      'the second connection is open',
      () => server.accepted === accepted + 1 && server.open.size === 1,
      longTimeoutMs,
      2,
    )
    server.closeConnections()
    await watched.observed()
    expect(watched.alerts).toBe(0)
  })

  it('triggers a poll but never alert pace when it is closed, even if the trigger is deferred', async () => {
    const servers = [await startServer(healthyResponses('leader')), await startServer(healthyResponses('follower'))]
    const watched = WatchedEnsemble.of(servers)
    await watched.observed()
    await waitUntil('both connections are open', () => servers.every(({ open }) => open.size === 1), longTimeoutMs, 2)
    // Make both connections look old enough not to count as closed right after connecting.
    const real = performance.now.bind(performance)
    const spy = vi.spyOn(performance, 'now').mockImplementation(() => real() + 2_000)
    onTestFinished(() => {
      spy.mockRestore()
    })
    for (const server of servers) server.closeConnections()
    await waitUntil('two polls', () => watched.triggers + watched.alerts >= 2, longTimeoutMs, 2)
    expect([watched.triggers, watched.alerts]).toEqual([2, 0])
  })

  it('is closed when the source closes', async () => {
    const server = await startServer(healthyResponses('follower'))
    const watched = WatchedEnsemble.of([server])
    await watched.observed()
    await waitUntil('the connection is open', () => server.open.size === 1, longTimeoutMs, 2)
    watched.source.close()
    await waitUntil('it is closed', () => server.open.size === 0, longTimeoutMs, 2)
  })
})

describe('one address for several servers', () => {
  /** Starts three servers behind a round-robin service. */
  async function behindService(states = ['leader', 'follower', 'follower']) {
    const members = await Promise.all(states.map((state) => startServer(healthyResponses(state))))
    const lines = members.map(({ address }, i) => `server.${i}=127.0.0.1:${i + 1}:2;${addressText(address)}`)
    let next = 0
    const service = await startServer({
      every: (socket, word) => {
        const { behaviours } = members[next++ % members.length] ?? service
        behaviours[word]?.(socket, word)
      },
    })
    const membership = parseMembership(lines.join('\n'))
    const names = members.map(({ address }) => addressText(address))
    return { members, names, service, view: { ...emptyView, znodes: seen(znodes({ membership })) } }
  }

  it('is replaced by the members that the ensemble lists', async () => {
    const { members, names, service, view } = await behindService()
    const watched = WatchedEnsemble.of([service])
    expect((await watched.observed(view))?.addresses).toEqual(names)
    await members[2]?.kill()
    const ensemble = await watched.observed(view)
    expect(names.map((name) => ensemble?.servers.get(name)?.state)).toEqual(['leader', 'follower', 'unreachable'])
    service.requests.length = 0
    await watched.observed(view)
    expect(service.requests).toEqual([])
  })

  it('is kept while no member responds directly, and no member is reported as down', async () => {
    const { members, names, service, view } = await behindService(['follower', 'follower'])
    service.behaviours = healthyResponses('follower', { conf: fake.refuses })
    await Promise.all(members.map((member) => member.kill()))
    const watched = WatchedEnsemble.of([service])
    const addresses = [addressText(service.address)]
    expect(await watched.observed(view)).toMatchObject({ addresses })
    // A single responding member may be the configured server under another name.
    await members[0]?.listen()
    watched.now += 30_000
    expect((await watched.observed(view))?.addresses).toEqual(addresses)
    await members[1]?.listen()
    expect((await watched.observed(view))?.addresses).toEqual(addresses)
    watched.now += 30_000
    expect((await watched.observed(view))?.addresses).toEqual(names)
  })

  it('is used again while no member responds directly any more', async () => {
    const { members, names, service, view } = await behindService()
    service.behaviours = healthyResponses('leader', { conf: fake.refuses })
    const watched = WatchedEnsemble.of([service])
    expect((await watched.observed(view))?.addresses).toEqual(names)
    await Promise.all(members.map((member) => member.kill()))
    expect((await watched.observed(view))?.addresses).toEqual(names)
    watched.now += 30_000
    const ensemble = await watched.observed(view)
    expect([...(ensemble?.servers ?? [])].map(([name, { state }]) => [name, state])).toEqual([
      [addressText(service.address), 'leader'],
    ])
    await Promise.all(members.map((member) => member.listen()))
    watched.now += 30_000
    expect((await watched.observed(view))?.addresses).toEqual(names)
  })

  it('does not switch to alert pace because members on trial are unresponsive', async () => {
    const { members, service, view } = await behindService()
    service.behaviours = healthyResponses('leader', { conf: fake.refuses })
    for (const member of members) member.behaviours = { every: fake.silence }
    const watched = WatchedEnsemble.of([service])
    await watched.observed()
    watched.timeouts.pollMs = 300
    await watched.observed(view)
    expect(members.map(({ requests: asked }) => asked.length > 0)).toEqual([true, true, true])
    expect(watched.alerts).toBe(0)
  })

  it('has no state if the members are unknown', async () => {
    const { service } = await behindService()
    const watched = WatchedEnsemble.of([service])
    const name = addressText(service.address)
    const seenStates: unknown[] = []
    for (let poll = 0; poll < 40; poll++) {
      const ensemble = await watched.observed()
      if (poll >= 20)
        seenStates.push([ensemble?.loadBalancedAddress, ensemble?.servers.size, ensemble?.whyUnknown?.has(name)])
    }
    expect(new Set(seenStates.map(String))).toEqual(new Set([String([name, 0, true])]))
    // With no server serving, the address has one state again, but only after a delay, because one server may just be
    // isolated.
    service.behaviours = { every: fake.notServing }
    expect((await watched.observed())?.loadBalancedAddress).toBe(name)
    watched.now += 15_000
    expect((await watched.observed())?.servers.get(name)?.state).toBe('not_serving')
  })

  it('is not assumed for a server that leads, follows and leads again in ever newer epochs', async () => {
    const server = await startServer(healthyResponses('leader'))
    const watched = WatchedEnsemble.of([server])
    for (let epoch = 1; epoch < 10; epoch++) {
      const state = epoch % 2 === 0 ? 'follower' : 'leader'
      server.behaviours = healthyResponses(state, {
        srvr: fake.sends(`Zookeeper version: 3.8.4\nZxid: 0x${epoch}00000009\nMode: ${state}\n`),
      })
      expect((await watched.polled(server))?.state).toBe(state)
    }
  })
})
