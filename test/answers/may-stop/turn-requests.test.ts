import { describe, expect, it } from 'vitest'
import { pageText, type Entry } from '../../../src/answers/journal/kinds.ts'
import { turnEntries } from '../../../src/answers/journal/turns.ts'
import { maintenanceFamily } from '../../../src/outputs/metrics/maintenance.ts'
import { turnsOf } from '../../../src/answers/status/turns.ts'
import { killed, running, stopped, type Restarts } from '../../support/restarts.ts'

const query = (text: string): URLSearchParams => new URLSearchParams(text)
const caller = { name: 'oncall@laptop' }

function logged(cluster: Restarts) {
  const entries: Entry[] = []
  cluster.store.subscribe((after, before) => entries.push(...turnEntries(before, after)))
  return { entries, requests: cluster.requests({ record: (more) => entries.push(...more) }) }
}

describe('taking a turn', () => {
  it('gives one yes to callers that wait for the same re-read', async () => {
    const { take } = running().requests()
    const answers = await Promise.all([take('broker=1', 'a'), take('broker=2', 'b'), take('broker=3', 'c')])
    expect(answers.map((answer) => answer?.answer)).toEqual(['yes', 'no', 'no'])
  })

  it('names the other holder of the same server, and that one restart ends both turns', async () => {
    const { take } = running().requests()
    await take('broker=2&reason=disk', 'alice')
    expect((await take('broker=2', 'alice'))?.text).not.toContain('Another turn')
    const second = await take('broker=2', 'bob')
    expect(second?.answer).toBe('yes')
    expect(second?.text).toMatch(
      /^Yes\..* Another turn covers the same server: broker 2 by alice \(disk\) until \S+\. The next restart ends both turns, so ask again/,
    )
  })

  it('names holder and reason in a refusal while a broker is down in its turn', async () => {
    const cluster = running()
    const requests = cluster.requests()
    await requests.take('broker=1&reason=disk', 'alice')
    cluster.poll(500, stopped).poll(500, stopped)
    expect(requests.mayStop(query('broker=2'))?.text).toContain(
      'Broker 1 does not answer. Stopped in a turn: broker 1 by alice (disk) until ',
    )
  })

  it('lists what can be accepted after a wrong value', () => {
    const answer = running().requests().mayStop(query('broker=2&accept=foo'))
    expect(answer?.text).toContain('foo cannot be accepted. These can: single-replica, strict-min-isr, ')
  })

  it('judges the refreshed facts', async () => {
    const cluster = running()
    const { take } = cluster.requests({ refresh: () => Promise.resolve(cluster.poll(1, { outOfSync: [2] })) })
    expect([(await take('broker=1'))?.answer, cluster.state.turns]).toEqual(['no', []])
  })

  it('takes no turn for a caller that disconnected during the refresh', async () => {
    const [cluster, connection] = [running(), new AbortController()]
    const refresh = (): Promise<void> => {
      connection.abort()
      return Promise.resolve()
    }
    const requests = cluster.requests({ refresh })
    const answer = await requests.takeTurn(query('broker=1'), { ...caller, signal: connection.signal })
    expect([answer?.answer, cluster.state.turns]).toEqual(['unknown', []])
  })

  it("splits the caller's deadline between the refresh and the state file", async () => {
    const cluster = running()
    const deadlines: (number | undefined)[] = []
    const requests = cluster.requests({
      refresh: (_, ms) => Promise.resolve(deadlines.push(ms) && cluster.poll(1)),
      save: (ms) => Promise.resolve(void deadlines.push(ms)),
    })
    await requests.takeTurn(query('broker=1'), { ...caller, signal: new AbortController().signal, withinMs: 4_000 })
    expect(deadlines).toEqual([3_500, 500])
  })

  it('does no I/O for a GET, nor for a wrong query', async () => {
    const fails = (): Promise<void> => Promise.reject(new Error('I/O'))
    const cluster = running()
    const requests = cluster.requests({ refresh: fails, save: fails })
    expect(requests.mayStop(query('broker=1'))?.answer).toBe('yes')
    for (const wrong of ['', 'reason=x', 'broker=1&turn=soon', 'broker=1&turn=8d']) {
      expect([requests.mayStop(query(wrong)), await requests.take(wrong)], wrong).toEqual([undefined, undefined])
    }
    expect(cluster.state.turns).toEqual([])
  })

  it('renews the turn of a caller that asks twice, and never shortens it', async () => {
    const cluster = running()
    const { take } = cluster.requests()
    const first = await take('broker=1&turn=1h&reason=disk')
    expect(await take('broker=1')).toMatchObject({ answer: 'yes', isRenewed: true, turnUntil: first?.turnUntil })
    expect(cluster.state.turns).toMatchObject([{ reason: 'disk' }])
  })

  it('prolongs the maintenance of a broker that needs longer', () => {
    const cluster = running().turn([1]).poll(500, stopped).poll(200_000, stopped).turn([1], { holder: 'another' })
    expect(cluster.poll(200_000, stopped).maintenance).toEqual([1])
  })

  it('shortens and sanitizes the holder and the reason', async () => {
    const cluster = running()
    await cluster.requests().take(`broker=1&holder=${'h'.repeat(5_000)}&reason=a%0Ab%1B[2J`)
    expect(cluster.state.turns).toMatchObject([{ holder: `${'h'.repeat(200)}...`, reason: 'a b\ufffd[2J' }])
  })

  it('with force, answers yes and logs the cost as a warning', async () => {
    const cluster = running()
    const { requests, entries } = logged(cluster)
    expect(await requests.take('broker=1&broker=2&force=true')).toMatchObject({ answer: 'yes', isForced: true })
    expect(entries).toMatchObject([{ level: 'warn', message: 'turn forced', fields: { holder: 'ops@admin-1' } }])
    expect(entries[0]?.fields['cost']).toContain('orders-0')
    expect(cluster.poll(500, stopped).maintenance).toEqual([])
  })
})

describe('releasing a turn', () => {
  it('lets the next caller go, and can be repeated', async () => {
    const requests = running().turn([1]).requests()
    expect((await requests.take('broker=2'))?.answer).toBe('no')
    expect(await requests.releaseTurn(query('host=kafka1'), caller)).toEqual({
      answer: 'released',
      text: 'Released the turn for broker 1 (ops@admin-1).',
      released: [{ kind: 'broker', id: '1' }],
    })
    expect((await requests.releaseTurn(query('broker=1'), caller))?.answer).toBe('none')
    expect((await requests.take('broker=2'))?.answer).toBe('yes')
  })

  it('keeps the servers that were not named, and the turns of other holders if one is named', async () => {
    const cluster = running().turn([1, 2]).turn([1], { holder: 'another' })
    const answer = await cluster.requests().releaseTurn(query('broker=1&holder=ops@admin-1'), caller)
    expect(answer?.text).toMatchInlineSnapshot(
      `"Released the turn for broker 1 (ops@admin-1). Still held: broker 2 (ops@admin-1)."`,
    )
    expect(cluster.state.turns.map(({ stop }) => [...stop.brokers])).toEqual([[2], [1]])
  })

  it('releases nothing after a typo, and finds a server that has left the cluster', async () => {
    const cluster = running().turn([1]).turn([7])
    const requests = cluster.requests()
    expect((await requests.releaseTurn(query('broker=1&broker=11'), caller))?.answer).toBe('unknown')
    expect(await requests.releaseTurn(query(''), caller)).toBeUndefined()
    expect((await requests.releaseTurn(query('broker=7'), caller))?.answer).toBe('released')
    expect(cluster.state.turns).toHaveLength(1)
  })
})

describe('what is shown of turns', () => {
  it('the log has each step once', async () => {
    const cluster = running()
    const { requests, entries } = logged(cluster)
    await requests.take('broker=1')
    cluster.poll(500, stopped).poll(500, stopped).poll(5_000).poll()
    await requests.take('broker=1')
    cluster.poll(500, killed).poll(20_000, stopped).poll(300_000, stopped).poll().poll()
    cluster.turn([2])
    await requests.releaseTurn(query('broker=2'), caller)
    expect(entries.map(pageText)).toMatchInlineSnapshot(`
      [
        "Turn for broker 1 taken by ops@admin-1",
        "Broker 1 shut down cleanly during its turn (planned maintenance)",
        "Turn for broker 1 completed",
        "Turn for broker 1 taken by ops@admin-1",
        "Broker 1 failed during its turn, or did not start in time (not counted as maintenance)",
        "Turn for broker 1 expired (held by ops@admin-1)",
        "Turn for broker 2 released by oncall@laptop",
      ]
    `)
  })

  it('the status has holder, reason and expiry', async () => {
    const cluster = running()
    await cluster.requests().take('broker=1&reason=kernel+update')
    expect(turnsOf(cluster.poll(500, stopped).state)).toMatchObject([
      {
        servers: [{ kind: 'broker', id: '1', phase: 'down', isInMaintenance: true }],
        text: 'Broker 1 is down for maintenance. Taken by ops@admin-1 (kernel update); expires in 5 min, at 12:05:02 UTC.',
      },
    ])
  })

  it('the metric has each server once, while its turn is held', () => {
    const cluster = running().turn([1]).turn([1], { holder: 'another' })
    expect([...(maintenanceFamily.rows(cluster.state) as Iterable<unknown>)]).toHaveLength(1)
    cluster.poll(500, stopped).poll(5_000)
    expect([...(maintenanceFamily.rows(cluster.state) as Iterable<unknown>)]).toEqual([])
  })
})
