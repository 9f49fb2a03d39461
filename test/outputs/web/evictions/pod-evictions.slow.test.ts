/** The webhook, may-stop and the plan together, for a cluster whose pods are watched. */
import { readFileSync } from 'node:fs'
import request from 'supertest'
import { describe, expect, it } from 'vitest'
import { restartPlanOf } from '../../../../src/answers/may-stop/answers.ts'
import { ClusterPods } from '../../../../src/answers/may-stop/cluster-pods.ts'
import { hostsOfPod, runsServer } from '../../../../src/answers/may-stop/server-names.ts'
import type { EvictionDeps } from '../../../../src/outputs/web/evictions/contract.ts'
import { evictionWebhook } from '../../../../src/outputs/web/evictions/evictions.ts'
import { topology } from '../../../../testbed/scenes/facts.ts'
import { FakePods, pod } from '../../../support/pods.ts'
import { Restarts } from '../../../support/restarts.ts'
import { outcome } from '../../../../testbed/scenes/stops.ts'
import { depsWith } from '../../../../testbed/scenes/web-deps.ts'

const recorded = JSON.parse(readFileSync('test/fixtures/kubernetes/eviction.json', 'utf8')) as { request: object }

interface Reviewed {
  readonly response?: { allowed: boolean; warnings?: string[]; status?: { message: string } }
}

function scene(cluster = new Restarts().poll().poll(), changes: Partial<EvictionDeps> = {}) {
  const reader = new FakePods([pod('kafka1'), pod('kafka2'), pod('kafka3'), pod('web', { workload: 'deployment' })])
  const clock = () => cluster.now
  const requests = cluster.requests({ refresh: (at) => pods.refresh(at) })
  const pods: ClusterPods = new ClusterPods(cluster.store, reader, clock, requests.endEviction)
  const app = evictionWebhook({
    ...depsWith(),
    ...requests,
    runsServer: (name) => runsServer(cluster.state, name),
    hostsOfPod: (name, namespace) => hostsOfPod(cluster.state, name, namespace),
    pods: () => pods,
    podReader: reader,
    clock,
    ...changes,
  })
  let reviews = 0
  /** Returns `allowed` with the warnings, the refusal's message, or the HTTP error. */
  async function evict(name: string, path = '/api/v1/evictions'): Promise<string> {
    const review = { ...recorded, request: { ...recorded.request, name, uid: String(++reviews) } }
    const sent = await request(app).post(path).send(review)
    const { allowed = false, warnings = [], status } = (sent.body as Reviewed).response ?? {}
    return allowed ? ['allowed', ...warnings].join(' ') : (status?.message ?? String(sent.status))
  }
  async function pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      cluster.poll(999)
      await pods.tick()
    }
  }
  return { cluster, reader, evict, pass }
}

const terminating = pod('kafka2', { isTerminating: true })

describe('a terminating pod', () => {
  it('counts as down for the webhook, may-stop and the plan, and is no fault', async () => {
    const { cluster, reader, evict, pass } = scene()
    reader.table.set(terminating)
    await pass(1)
    expect(await evict('kafka1')).toContain('pod kafka/kafka2 is terminating')
    expect(outcome(cluster, 'broker=3')).toBe('no terminating')
    expect(restartPlanOf(cluster.state).rounds?.[0]).toEqual([2])
    expect(cluster.state.conditions.filter(({ holds }) => holds === true)).toEqual([])
  })

  it('is logged as the reason of a refusal, once for all retries', async () => {
    const logged: object[] = []
    const { reader, evict } = scene(undefined, { logger: { info: (fields) => void logged.push(fields) } })
    reader.table.set(terminating)
    await evict('kafka1')
    const detail = await evict('kafka1')
    expect(logged).toEqual([{ pod: 'kafka/kafka1', detail }])
  })

  it('is found even if the watch lags', async () => {
    const { reader, evict } = scene()
    reader.missed = [terminating]
    expect(await evict('kafka1')).toContain('is terminating')
  })

  it('still blocks other stops for some seconds after a forced deletion', async () => {
    const { cluster, reader, pass } = scene()
    reader.table.set(pod('kafka2', { uid: 'new' }))
    await pass(14)
    expect(outcome(cluster, 'broker=1')).toBe('no terminating')
    await pass(2)
    expect(outcome(cluster, 'broker=1')).toBe('yes')
  })
})

describe('the turn of an eviction', () => {
  it('is not taken for a pod that is missing, terminating or unrelated', async () => {
    const { cluster, reader, evict } = scene()
    reader.table.delete('kafka1')
    reader.table.set(terminating)
    for (const name of ['kafka1', 'kafka2', 'web']) expect(await evict(name)).toBe('allowed')
    expect(cluster.state.turns).toEqual([])
  })

  it.each<[why: string, change: (reader: FakePods) => unknown, heldSeconds: number]>([
    ['the pod stays', () => undefined, 12],
    ['the restart was not observed', ({ table }) => table.set(pod('kafka2', { uid: 'new' })), 15],
  ])('ends if %s', async (_, change, heldSeconds) => {
    const { cluster, reader, evict, pass } = scene()
    await evict('kafka2')
    change(reader)
    await pass(heldSeconds)
    expect(cluster.state.turns).toHaveLength(1)
    await pass(1)
    expect(cluster.state.turns).toEqual([])
  })

  it.each<[why: string, change: Partial<FakePods>]>([
    ['the pod terminates', { missed: [terminating] }],
    ['the API server does not respond', { responds: false }],
  ])('stays while %s', async (_, change) => {
    const { cluster, reader, evict, pass } = scene()
    await evict('kafka2')
    Object.assign(reader, change)
    await pass(40)
    expect(cluster.state.turns).toHaveLength(1)
  })

  it.each([
    { isReady: false, period: 5, within: 25 },
    { isReady: true, period: 5, within: 50 },
    { isReady: true, period: 20, within: 120 },
  ])('reaches the only pod that a budget lets go, although it asks last: %j', async ({ isReady, period, within }) => {
    const { reader, evict, pass } = scene()
    reader.table.set(pod('kafka3', { isReady }))
    let seconds = 0
    for (; seconds <= within; seconds += 5) {
      await evict('kafka1')
      await evict('kafka2')
      if (seconds % period === 0 && (await evict('kafka3')) === 'allowed') break
      await pass(5)
    }
    expect(seconds).toBeLessThanOrEqual(within)
  })

  it('is granted again after the pod has had to give it up', async () => {
    const { evict, pass } = scene()
    await evict('kafka1')
    await pass(14)
    expect(await evict('kafka1')).toContain('PodDisruptionBudget')
    await pass(6)
    expect(await evict('kafka1')).toBe('allowed')
  })
})

describe('missing knowledge', () => {
  it('allows no stop while the pods cannot be read, but allows the eviction of application pods', async () => {
    const { cluster, reader, evict, pass } = scene()
    Object.assign(reader, { state: 'failing', responds: false })
    await pass(1)
    expect(outcome(cluster, 'broker=1')).toBe('unknown unknown')
    expect(await evict('kafka1')).toMatch(/^Not known/)
    expect(await evict('web')).toBe('allowed')
  })

  it('without the permission to read pods, identifies a pod by its name and keeps the turn', async () => {
    const { cluster, reader, evict, pass } = scene()
    Object.assign(reader, { state: 'denied', responds: false })
    expect(await evict('kafka1')).toBe('allowed')
    await pass(15)
    expect(outcome(cluster, 'broker=2')).toBe('no turn')
  })

  it('refuses a working stateful pod before Kafka is found, and leaves the others to the failurePolicy', async () => {
    const { evict } = scene(new Restarts())
    expect(await evict('kafka1')).toMatch(/^Not known/)
    expect(await evict('web')).toBe('503')
  })

  it.each([
    ['lets a pod go that may hold only a stopped broker', [[1, 2, 3]], /^allowed/],
    ['keeps a pod that may hold the only copy', [[1, 2, 3], [3]], /^Not known/],
  ])('%s', async (_, replicas, expected) => {
    const look = { silent: { 3: 'refused' as const }, unlisted: [3], replicas }
    const { evict } = scene(new Restarts().poll(500, look).poll(500, look))
    expect(await evict('kafka3', '/api/v1/shared-evictions')).toMatch(expected)
  })

  it('ignores the failure of a namespace that has none of the servers', async () => {
    const { reader, evict } = scene()
    reader.access = (namespace) => (namespace === 'kafka' ? 'watching' : 'failing')
    expect(await evict('kafka1')).toBe('allowed')
  })

  it('refuses what may be a new broker after it has lost contact with Kafka', async () => {
    const { cluster, reader, evict } = scene()
    reader.table.set(pod('kafka4'))
    cluster.tick(600_000)
    expect(await evict('kafka4', '/api/v1/shared-evictions')).toMatch(/^Not known/)
    expect(await evict('web', '/api/v1/shared-evictions')).toBe('allowed')
  })

  it.each([
    ['a.headless.kafka.svc', 'shop', /^allowed/],
    ['a.headless.kafka.svc', 'a', /^Not known/],
    ['10.0.0.7', 'shop', /^Not known/],
  ])('with a broker at %s, judges the unread pod %s by its name', async (host, name, expected) => {
    const metadata = topology({ brokers: [{ id: 1, host, port: 9092 }], topics: {} })
    const { reader, evict } = scene(new Restarts().receives('topology', metadata))
    Object.assign(reader, { state: 'failing', responds: false })
    expect(await evict(name)).toMatch(expected)
    expect(await evict(name, '/api/v1/shared-evictions')).toMatch(/^Not known/)
  })

  it('grants a turn through a shared webhook only if it has a Lease', async () => {
    const path = '/api/v1/shared-evictions/moving'
    expect(await scene().evict('kafka1', path)).toContain('cannot use its Lease')
    expect(await scene(undefined, { sharesTurns: () => true }).evict('kafka1', path)).toBe('allowed')
  })

  it("refuses before the API server's timeout, and cancels its request for a turn", async () => {
    let signal: AbortSignal | undefined
    const { evict } = scene(undefined, { takeTurn: (_, caller) => new Promise(() => (signal = caller.signal)) })
    expect(await evict('kafka1', '/api/v1/evictions?timeout=2ms')).toContain('in time')
    expect(signal?.aborted).toBe(true)
  })

  it('needs no fresh facts to refuse during another turn', async () => {
    const { evict } = scene(new Restarts().poll().turn([2]), { takeTurn: () => Promise.resolve(undefined) })
    expect(await evict('kafka1')).toContain('is held for broker 2')
  })

  it('refuses after an internal error', async () => {
    const { evict } = scene(undefined, { takeTurn: () => Promise.reject(new Error('a defect')) })
    expect(await evict('kafka1')).toMatch(/^Not known/)
  })
})
