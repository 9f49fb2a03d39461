import { expect, it } from 'vitest'
import type { Session } from '../../../testbed/demo/session.ts'
import { tour } from '../../../testbed/demo/tour.ts'

interface Scene {
  /** This act fails the first time. */
  readonly failing?: string
  readonly down?: readonly string[]
  readonly applicationsFailure?: string
}

/** A demo that reacts at once. The user has a topic whose only replica is on broker 1, and a group that is critical. */
function demo({ failing, down = [], applicationsFailure }: Scene = {}) {
  const broken = new Set(down)
  const acts: string[] = []
  const act = (verb: string, target: string): void => {
    const text = `${verb} ${target}`
    const fails = text === failing && !acts.includes(text)
    acts.push(text)
    if (verb === 'kill' || verb === 'break') broken.add(target)
    if (fails) throw new Error(`${text} failed`)
    if (verb === 'start' || verb === 'repair') broken.delete(target)
  }
  const ids = [1, 2, 3]
  const isUp = (id: number): boolean => !broken.has(`kafka${id}`)
  const session = {
    cluster: {
      brokers: ids.map((id) => ({ id })),
      isRunning: (unit: string) => !broken.has(unit),
      act: (verb: string, unit: string) => Promise.resolve().then(() => act(verb, unit)),
    },
    applications: { act, failure: () => applicationsFailure },
    exporter: { url: 'http://127.0.0.1/metrics', text: () => Promise.resolve('cannot start') },
    watch: {
      level: 'critical',
      get sample() {
        return new Map<string, number>([
          ...ids.map((id) => [`kafka_ha_broker_up{broker="${id}"}`, Number(isUp(id))] as const),
          ['kafka_brokers', ids.filter(isUp).length],
          ['kafka_ha_unavailable_partitions', Number(!isUp(1))],
          ['kafka_ha_under_replicated_partitions', Number(!ids.every(isUp))],
          ['kafka_ha_unreachable_leader_partitions', 0],
        ])
      },
      get groups() {
        const isOverLimit = broken.has('checkout')
        return new Map([['checkout', { diagnosis: isOverLimit ? 'stuck' : 'keeping_up', isOverLimit }]])
      },
      settle: () => Promise.resolve(),
      restartClock: () => undefined,
    },
    say: () => undefined,
    signal: new AbortController().signal,
  }
  const failStart = () => Promise.resolve().then(() => act('misconfigure', 'kafka1'))
  return { run: () => tour(session as unknown as Session, failStart), acts, broken }
}

const outage = ['kill kafka1', 'misconfigure kafka1', 'kill kafka2', 'start kafka2', 'start kafka1']

it("does not wait for the user's own topics and groups", async () => {
  const { run, acts } = demo()
  await run()
  expect(acts).toEqual([...outage, 'repair checkout', 'break checkout', 'repair checkout'])
})

it.each([...outage, 'break checkout'])('leaves nothing broken if it fails at %s', async (failing) => {
  const { run, broken } = demo({ failing })
  await expect(run()).rejects.toThrow(`${failing} failed`)
  expect([...broken]).toEqual([])
})

it.each(['kafka3', 'node2'])('does not begin while %s is down', async (unit) => {
  const { run, acts } = demo({ down: [unit] })
  await expect(run()).rejects.toThrow('all servers first')
  expect(acts).toEqual([])
})

it('shows only the outage if the applications are not running', async () => {
  const { run, acts } = demo({ applicationsFailure: 'no compiler' })
  await run()
  expect(acts).toEqual(outage)
})
