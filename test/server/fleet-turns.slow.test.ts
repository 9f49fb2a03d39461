/** Turns of one Kafka cluster that a fleet watches under several names, against fake brokers. */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import type { FleetCluster } from '../../src/outputs/web/fleet-contract.ts'
import { fleetJudges } from '../../src/outputs/web/evictions/pod-judges.ts'
import { fakeKafka, runningApp, temporaryDirectory } from './reload/running-app.ts'
import { useFastClock } from '../support/stepped-clock.ts'

useFastClock(10)

const [a, b, c] = ['/clusters/a', '/clusters/b', '/clusters/c']
const entry = (servers: readonly string[]) => ({ kafka: { server: servers } })
const route = (base: string, query: string): string => `${base}/api/v1/may-stop?accept=unproven-quorum&${query}`

describe('one cluster under two names', () => {
  async function twice() {
    const [{ servers }, other] = [await fakeKafka(1), await fakeKafka(2)]
    const clusters = { a: entry(servers.slice(0, 1)), b: entry(servers.slice(1)), c: entry(other.servers) }
    const exporter = await runningApp({ clusters })
    await Promise.all([a, b, c].map((base) => exporter.untilYes(base)))
    return exporter
  }

  it('gives one of two concurrent requests a turn, warns once, and leaves other clusters alone', async () => {
    const exporter = await twice()
    const answers = await Promise.all([exporter.mayStop(a, 1, 'POST'), exporter.mayStop(b, 3, 'POST')])
    expect(answers.map(({ answer }) => answer).sort()).toEqual(['no', 'yes'])
    expect(answers.find(({ answer }) => answer === 'no')).toMatchObject({
      text: expect.stringMatching(/in the cluster [ab], which has the same cluster ID/) as string,
      canWait: true,
    })
    expect((await exporter.mayStop(c, 2, 'POST')).answer).toBe('yes')
    expect(exporter.logged('another cluster has the same cluster ID: their turns block each other')).toHaveLength(1)
  })

  it('refuses until the turn is released, unless the caller forces it', async () => {
    const exporter = await twice()
    await exporter.mayStop(a, 1, 'POST')
    expect((await exporter.mayStop(b, 3)).answer).toBe('no')
    expect(await exporter.json(route(b, 'broker=3&force'))).toMatchObject({ answer: 'yes', isForced: true })
    await exporter.mayStop(a, 1, 'DELETE')
    expect((await exporter.mayStop(b, 3, 'POST')).answer).toBe('yes')
  })

  it('exports that other brokers may not stop while the turn is held', async () => {
    const exporter = await twice()
    const allowed = async (base: string) =>
      [...(await exporter.metrics(base)).matchAll(/^kafka_ha_broker_stop_allowed\{.* (\d)$/gm)].map(
        ([, value]) => value,
      )
    await expect.poll(() => allowed(b)).toEqual(['1', '1', '1'])
    await exporter.mayStop(a, 1, 'POST')
    expect(await allowed(b)).toEqual(['1', '0', '0'])
    await exporter.mayStop(a, 1, 'DELETE')
    await expect.poll(() => allowed(b)).toEqual(['1', '1', '1'])
  })

  it('allows one eviction, which takes a turn under both names, and refuses the next', async () => {
    const exporter = await twice()
    // All fake brokers have one host, so the pod's name stands for the broker's ID.
    const clusters = ['a', 'b'].map((name) => {
      const ask = (query: URLSearchParams) => route(`/clusters/${name}`, `broker=${query.get('host')}`)
      return {
        name,
        runsServer: () => true,
        hostsOfPod: (pod: string) => [pod],
        pods: () => undefined,
        mayStop: () => undefined,
        takeTurn: (query: URLSearchParams) => exporter.json(ask(query), 'POST'),
      } as unknown as FleetCluster
    })
    const judgeOf = fleetJudges(() => clusters)
    const evict = async (pod: string) => {
      const judge = judgeOf({ name: pod, namespace: 'kafka', pod: undefined, isShared: false })
      const caller = { name: 'drain', signal: new AbortController().signal }
      return typeof judge === 'string' ? judge : (await judge.takeTurn(new URLSearchParams(), caller))?.answer
    }
    expect([await evict('1'), await evict('3')]).toEqual(['yes', 'no'])
  })
})

describe('a turn of a renamed cluster', () => {
  async function renamed(turn: string, copiesState = false) {
    const [{ servers }, directory] = [await fakeKafka(), temporaryDirectory()]
    const exporter = await runningApp({ state: { directory }, clusters: { a: entry(servers) } })
    await exporter.untilYes(a)
    expect(await exporter.json(route(a, `broker=1&turn=${turn}`), 'POST')).toMatchObject({ answer: 'yes' })
    if (copiesState) copyFileSync(join(directory, 'a.json'), join(directory, 'b.json'))
    await exporter.reload({ state: { directory }, clusters: { b: entry(servers) } })
    await exporter.untilYes(b)
    return exporter
  }

  it('blocks under the new name until it expires', async () => {
    const exporter = await renamed('30s')
    expect(await exporter.mayStop(b, 3, 'POST')).toMatchObject({
      answer: 'no',
      text: expect.stringMatching(/for broker 1 .* in the removed or renamed cluster a,/) as string,
    })
    await vi.advanceTimersByTimeAsync(30_000)
    await expect.poll(() => exporter.mayStop(b, 3)).toMatchObject({ answer: 'yes' })
  })

  it('can be released under the new name', async () => {
    const exporter = await renamed('1h')
    expect(await exporter.mayStop(b, 1, 'DELETE')).toMatchObject({ answer: 'released' })
    expect((await exporter.mayStop(b, 3, 'POST')).answer).toBe('yes')
  })

  it('counts once if the state file has restored it', async () => {
    const exporter = await renamed('1h', true)
    expect((await exporter.mayStop(b, 3)).answer).toBe('no')
    expect(await exporter.mayStop(b, 1, 'DELETE')).toMatchObject({ released: [{ kind: 'broker', id: '1' }] })
  })
})
