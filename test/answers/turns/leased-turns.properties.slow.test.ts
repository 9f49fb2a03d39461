/**
 * Two replicas, three callers who each want to restart a broker, and a random order of everything: requests and responses
 * on their way, polls, watch events, failures of the API server, and replicas that are replaced.
 */
import { setImmediate as settled } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { LeaseWorld, type Replica } from '../../support/leases.ts'
import { Prng } from '../../../testbed/helpers/prng.ts'
import { runs } from '../../support/property-runs.ts'

/** The stages of a restart. With a min ISR of 2, at most one of the three brokers may be in any of these stages. */
type Stage = 'allowed' | 'down' | 'catching_up'

/** Returns the number of granted turns. */
async function play(seed: number): Promise<number> {
  const random = new Prng(seed)
  const world = new LeaseWorld()
  await Promise.all([world.start(), world.start()])
  await world.show({})
  const travelling: (() => void)[] = []
  world.travel = () => new Promise((arrive) => travelling.push(arrive))
  const stages = new Map<number, Stage>()
  /** The brokers whose caller waits for an answer. */
  const waiting = new Set<number>()
  let grants = 0

  async function call(id: number, request: () => Promise<string | undefined>): Promise<void> {
    waiting.add(id)
    const answer = await request()
    waiting.delete(id)
    if (answer !== 'yes') return
    stages.set(id, 'allowed')
    grants++
  }

  function advance(id: number, replica: Replica): void {
    const stage = stages.get(id)
    if (stage === undefined) {
      if (!waiting.has(id)) void call(id, () => replica.take(`broker=${id}`, `caller ${id}`))
    } else if (stage === 'allowed') {
      stages.set(id, 'down')
      world.look = { silent: { [id]: 'refused' }, unlisted: [id] }
      // The replica that may get the release has seen the stop. The other replica may not have seen it.
      replica.poll()
      if (random.chance(0.5)) void call(id, () => replica.release(`broker=${id}`))
    } else if (stage === 'down') {
      stages.set(id, 'catching_up')
      world.look = { outOfSync: [id] }
    } else {
      // A turn for a broker that was seen down ends when the broker returns. So a restart must take longer than a read
      // that several requests share.
      world.pass(600)
      stages.delete(id)
      world.look = {}
    }
  }

  for (let step = 0; step < 300; step++) {
    const [replica] = random.shuffled(world.replicas)
    if (replica === undefined) throw new Error('no replica')
    const roll = random.below(100)
    if (roll < 66) travelling.splice(random.below(travelling.length), 1)[0]?.()
    else if (roll < 80) advance(1 + random.below(3), replica)
    else if (roll < 86) replica.poll()
    else if (roll < 92) replica.notify()
    else if (roll < 96) world.pass(random.below(400))
    else if (roll < 99) replica.fault = (['unreachable', 'lost-response'] as const)[random.below(8)]
    else {
      replica.fault = 'unreachable'
      world.replicas = world.replicas.filter((other) => other !== replica)
      void world.start()
    }
    await settled()
    expect(stages.size, `seed ${seed}, step ${step}`).toBeLessThanOrEqual(1)
  }

  world.travel = () => Promise.resolve()
  for (const replica of world.replicas) replica.fault = undefined
  for (const arrive of travelling) arrive()
  await settled()
  await world.show({})
  const { writes } = world
  await world.show({})
  const [first, second] = world.replicas.map(({ cluster }) => cluster.state.turns.map(({ grant }) => grant))
  expect([first, world.writes], `seed ${seed} comes to rest`).toEqual([second, writes])
  return grants
}

it('never allows two stops at once, and the replicas come to agree', async () => {
  const { seed, numRuns } = runs(20)
  let grants = 0
  for (let run = 0; run < numRuns; run++) grants += await play(seed * 100_000 + run)
  expect(grants).toBeGreaterThan(numRuns)
})
