import { describe, expect, it } from 'vitest'
import { SharedTurns } from '../../../src/answers/may-stop/shared-turns.ts'
import { turnSection } from '../../../src/outputs/state-file/turns-section.ts'
import { LeaseWorld, type Replica } from '../../support/leases.ts'
import { killed, Restarts, stopped } from '../../support/restarts.ts'

async function pair(...second: Parameters<LeaseWorld['start']>) {
  const world = new LeaseWorld()
  const [a, b] = [await world.start(), await world.start(...second)]
  await world.show({})
  return { world, a, b }
}

/** The first replica has granted a turn for broker 1, and both know it. */
async function inTurn(...second: Parameters<LeaseWorld['start']>) {
  const scene = await pair(...second)
  expect(await scene.a.take('broker=1', 'alice')).toBe('yes')
  await scene.world.show({})
  return scene
}

const ask = ({ requests }: Replica, query: string) => requests.mayStop(new URLSearchParams(query))?.answer
const catchingUp = { outOfSync: [1] }

describe('granting', () => {
  it('gives one yes to callers at two replicas, and names the holder to the other', async () => {
    const { a, b } = await pair()
    const [first, second] = await Promise.all([a.requests.take('broker=1', 'alice'), b.requests.take('broker=2')])
    expect([first?.answer, second?.answer]).toEqual(['yes', 'no'])
    expect(second?.text).toContain('alice')
  })

  it('grants a single turn if both replicas get the same request', async () => {
    const { world, a, b } = await pair()
    expect(await Promise.all([a.take('broker=1'), b.take('broker=1')])).toEqual(['yes', 'yes'])
    await world.show({})
    expect([a.cluster.phases, b.cluster.phases]).toEqual([['running'], ['running']])
  })

  it('does not grant a turn on facts that are older than the end of a turn at the other replica', async () => {
    const { world, a, b } = await pair()
    await a.take('broker=1')
    world.look = stopped
    await a.release('broker=1')
    expect(await b.take('broker=2')).toBe('no')
  })

  it('releases and forces from the other replica, and logs it at both', async () => {
    const { world, a, b } = await inTurn()
    expect([await b.take('broker=2&force=true'), await b.release('broker=1')]).toEqual(['yes', 'released'])
    await world.show({})
    expect(a.cluster.state.turns).toMatchObject([{ isForced: true, servers: [{ id: '2' }] }])
    expect(a.log.slice(1)).toEqual(['turn released', 'turn forced'])
  })

  it('keeps the rest of a partly released turn', async () => {
    const { world, a, b } = await pair()
    await a.take('broker=1&broker=2&force=true')
    await b.release('broker=1')
    await world.show({})
    expect(a.cluster.state.turns.map(({ stop }) => [...stop.brokers])).toEqual([[2]])
  })

  it("ends an eviction's turn only if no other replica has renewed it", async () => {
    const { a, b } = await pair()
    const evict = ({ requests }: Replica, review: string) =>
      requests.takeTurn(new URLSearchParams('broker=1'), {
        name: 'drain',
        signal: new AbortController().signal,
        eviction: { namespace: 'kafka', pod: 'kafka-0', uid: 'u', review },
      })
    await evict(a, 'first')
    await evict(b, 'second')
    await a.requests.endEviction('first', 'test')
    expect(await a.take('broker=2')).toBe('no')
    await a.requests.endEviction('second', 'test')
    expect(await b.take('broker=2')).toBe('yes')
  })

  it('does not grant two turns under two names of one cluster', async () => {
    const [east, west] = [new LeaseWorld(), new LeaseWorld()]
    const [first, second] = [{ fleet: new SharedTurns() }, { fleet: new SharedTurns() }]
    const [a, b] = await Promise.all([east.start(first), west.start(second), east.start(second), west.start(first)])
    await Promise.all([east.show({}), west.show({})])
    expect([await a.take('broker=1'), await b.take('broker=2')]).toEqual(['yes', 'no'])
    await west.show({})
    expect(b.cluster.phases).toEqual([])
  })

  it.each([-3_600_000, 3_600_000])('expires a turn on time at a replica whose clock is off by %d ms', async (ms) => {
    const { world, b } = await inTurn({ cluster: new Restarts().setClock(ms) })
    world.pass(297_000)
    expect(b.cluster.tick().phases).toEqual(['running'])
    world.pass(3_000)
    expect(b.cluster.tick().phases).toEqual([])
  })
})

describe('a restart', () => {
  it('is maintenance at both replicas, takes four writes, and no request afterwards', async () => {
    const { world, a, b } = await inTurn()
    for (const look of [stopped, catchingUp]) {
      await world.show(look)
      expect([a.cluster.maintenance, b.cluster.maintenance]).toEqual([[1], [1]])
    }
    await world.show({})
    const { requests } = world
    world.pass(600_000)
    await world.show({})
    expect([world.writes, world.requests, a.cluster.phases, b.cluster.phases]).toEqual([4, requests, [], []])
  })

  it('stays maintenance at a replica that sees the return later', async () => {
    const { world, a, b } = await inTurn()
    await world.show(stopped)
    await world.show({}, [a])
    expect([a.cluster.phases, b.cluster.maintenance]).toEqual([[], [1]])
  })

  it('ends the turn even at a replica that never saw the stop', async () => {
    const { world, a, b } = await inTurn()
    await world.show(stopped, [a])
    await world.show({}, [a])
    expect(b.cluster.phases).toEqual([])
  })

  it('is followed to its end by a successor without a state file', async () => {
    const { world } = await inTurn()
    await world.show(stopped)
    world.replicas = []
    const successor = await world.start()
    expect(successor.cluster.maintenance).toEqual([1])
    await world.show({})
    expect(await successor.take('broker=2')).toBe('yes')
  })

  it('becomes maintenance at a replica that started before the stop was written', async () => {
    const { world } = await inTurn()
    world.look = stopped
    const late = await world.start()
    await world.show(stopped)
    expect(late.cluster.maintenance).toEqual([1])
  })

  it('is not maintenance after a crash, not even for a replica that starts later', async () => {
    const { world } = await inTurn()
    await world.show(killed)
    world.pass(18_000)
    await world.show(stopped)
    await world.start()
    await world.show(stopped)
    expect(world.replicas.flatMap(({ cluster }) => cluster.maintenance)).toEqual([])
  })

  it('does not let a lagging replica end the next turn of the same broker', async () => {
    const { world, a, b } = await inTurn()
    await world.show(stopped)
    await world.show({}, [a])
    expect(await a.take('broker=1', 'bob')).toBe('yes')
    await world.show({}, [a])
    await world.show({})
    expect([await a.take('broker=2'), await b.take('broker=2')]).toEqual(['no', 'no'])
  })
})

describe('failures', () => {
  it.each(['unreachable', 'denied', 'read-only'] as const)('answers unknown once the Lease is %s', async (fault) => {
    const { world, b } = await pair()
    b.fault = fault
    expect([await b.take('broker=2'), await b.release('broker=2')]).toEqual(['unknown', 'unknown'])
    await world.show({})
    expect([ask(b, 'broker=2'), b.cluster.phases, b.requests.sharesTurns()]).toEqual(['unknown', [], true])
    b.fault = undefined
    await world.show({})
    expect([ask(b, 'broker=2'), b.log.length]).toEqual(['yes', 3])
  })

  it('the answer is unknown if the API server is unreachable from the start', async () => {
    const { b } = await pair({ fault: 'unreachable' })
    expect([ask(b, 'broker=2'), await b.take('broker=2')]).toEqual(['unknown', 'unknown'])
  })

  it.each(['denied', 'read-only'] as const)('grants turns alone if the Lease has always been %s', async (fault) => {
    const { world, a, b } = await pair({ fault })
    expect([await b.take('broker=2'), b.requests.sharesTurns(), b.log.length]).toEqual(['yes', false, 1])
    b.fault = undefined
    await world.show({})
    expect([await a.take('broker=1'), b.requests.sharesTurns()]).toEqual(['no', true])
  })

  it('forces a turn without the API server, and shares it later', async () => {
    const { world, a, b } = await pair()
    b.fault = 'unreachable'
    expect(await b.take('broker=2&force=true')).toBe('yes')
    b.fault = undefined
    await world.show({})
    expect([await a.take('broker=1'), b.cluster.phases]).toEqual(['no', ['running']])
  })

  it("answers by the caller's deadline while an earlier exchange hangs", async () => {
    const { world, a } = await pair()
    world.travel = () => new Promise(() => undefined)
    const results = await Promise.all([a.lease.sync(1), a.lease.sync(1)])
    expect(results).toMatchObject([{ kind: 'unreachable' }, { kind: 'unreachable' }])
  })

  it('renews the turn of a write whose response was lost', async () => {
    const { a, b } = await pair()
    a.fault = 'lost-response'
    expect([await a.take('broker=1'), await b.take('broker=1')]).toEqual(['unknown', 'yes'])
    expect(b.cluster.phases).toEqual(['running'])
  })

  it.each([undefined, '{', '{"turns":[1]}'])('restores the turns of a Lease that now has %s', async (text) => {
    const { world } = await inTurn()
    await world.show(stopped)
    world.stored = { version: text && 'edited', text }
    await world.show(stopped)
    await world.start()
    expect(world.replicas.map(({ cluster }) => [...cluster.phases, ...cluster.maintenance])).toEqual(
      Array(3).fill(['down', 1]),
    )
  })

  it('does not bring a released turn back from the state file', async () => {
    const { world, a, b } = await inTurn()
    const parts = turnSection(a.cluster.store, () => a.cluster.now).write()?.parts ?? {}
    await b.release('broker=1')
    const cluster = new Restarts()
    turnSection(cluster.store, () => cluster.now).read(parts, cluster.now.wall)
    expect(cluster.phases).toEqual(['running'])
    await world.start({ cluster })
    expect(cluster.phases).toEqual([])
  })
})
