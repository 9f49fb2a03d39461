/** What the scenarios share: a control plane for each file, a world for each test, and the steps of an administrator. */
import { once } from 'node:events'
import type { AddressInfo, Server } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, type TestContext } from 'vitest'
import type { TurnStatus } from '../../../../src/answers/status/turns.ts'
import { fetchText } from '../../../../testbed/exporter/fetch-text.ts'
import type { AuditedRequest } from '../../../../testbed/kubernetes/audit.ts'
import { FakeKafka, type FakeKafkaOptions } from '../../../../testbed/kubernetes/fake-kafka.ts'
import { GATEWAY } from '../../../../testbed/kubernetes/network.ts'
import { isReady, type Fields, type KubeObject, type Pod } from '../../../../testbed/kubernetes/objects.ts'
import { Plane } from '../../../../testbed/kubernetes/plane.ts'
import { World } from '../../../../testbed/kubernetes/world.ts'
import type { Finished } from '../../../../testbed/helpers/run.ts'
import { waitUntil } from '../../../../testbed/helpers/wait.ts'

export const EVICTED = 201
export const REFUSED = 429
/** Only ends a hang. It is half of the five minutes after which a forgotten turn would expire by itself. */
export const DEADLINE_MS = 150_000
/** For a phase of a fake broker that must outlast the test. */
export const FOREVER_MS = 3_600_000
export const scenarioOptions = { timeout: 1_200_000 }

/** Starts a control plane for the file. Returns the function with which a test creates its world. */
export function useWorlds(): (context: TestContext, name: string, nodes?: number) => Promise<World> {
  let plane: Plane | undefined
  beforeAll(async () => void (plane = await Plane.start()))
  afterAll(() => plane?.stop())
  return async ({ task, onTestFinished }, name, nodes = 4) => {
    if (plane === undefined) throw new Error('the control plane has not started')
    const world = await World.create(plane, name.toLowerCase(), { nodes })
    onTestFinished(async () => {
      if (task.result?.state === 'fail') process.stderr.write(`${task.name}\n${storyOf(world)}\n`)
      await world.remove()
    })
    return world
  }
}

function storyOf(world: World): string {
  const lineOf = ({ completedAt, name, code, message, hasFailedOpen }: AuditedRequest): string =>
    `  ${new Date(completedAt).toISOString()} evict ${name}: ${code} ${hasFailedOpen ? '(failed open) ' : ''}${message}`
  return evictionsIn(world).slice(-15).map(lineOf).join('\n')
}

/** All attempts in the servers' namespace, as the API server recorded them. */
export function evictionsIn({ plane, namespace }: World): readonly AuditedRequest[] {
  return plane.audit
    .requests()
    .filter((request) => request.resource === 'pods/eviction' && request.namespace === namespace)
}

export interface Values extends Fields {
  readonly config?: Fields
  readonly evictions?: Fields
}

/** Installs the chart with the values that docs/topics/kubernetes.md recommends, and these changes. */
export function protect(world: World, kafka: Pick<FakeKafka, 'bootstrap'>, values: Values = {}): Promise<string> {
  return world.install({
    replicas: 2,
    ...values,
    config: { kafka: { server: kafka.bootstrap }, ...values.config },
    evictions: { enabled: true, namespaces: [world.namespace], failurePolicy: 'Fail', ...values.evictions },
  })
}

export async function protectedKafka(world: World, values?: Values, options?: FakeKafkaOptions): Promise<FakeKafka> {
  const kafka = await FakeKafka.start(world, options)
  await protect(world, kafka, values)
  return kafka
}

export function at<T>(items: readonly T[], index: number): T {
  const item = items[index]
  if (item === undefined) throw new Error(`no item ${index} among ${items.length}`)
  return item
}

export function podOf(world: World, name: string): Pod {
  return at(
    world.pods().filter(({ metadata }) => metadata.name === name),
    0,
  )
}

/** The pods that are created during `work` can go only to these nodes. */
export async function onNodes<T>(world: World, indexes: readonly number[], work: () => Promise<T>): Promise<T> {
  const others = world.nodes.filter((_, index) => !indexes.includes(index))
  for (const node of others) await world.cordon(node)
  const result = await work()
  for (const node of others) await world.uncordon(node)
  return result
}

export async function addBudget(world: World, maxUnavailable: number): Promise<void> {
  const path = `/apis/policy/v1/namespaces/${world.namespace}/poddisruptionbudgets`
  const spec = { maxUnavailable, selector: { matchLabels: { app: 'kafka' } } }
  await world.plane.api.create(path, { metadata: { name: 'kafka' }, spec })
  const read = () => world.plane.api.get<{ status: { expectedPods: number } }>(`${path}/kafka`)
  await until('the budget has counted its pods', async () => (await read()).status.expectedPods > 0)
}

export function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  deadlineMs = DEADLINE_MS,
): Promise<void> {
  return waitUntil(what, condition, deadlineMs, 500)
}

/** One run of `kubectl drain`, which must succeed. Returns its warnings and the refusals that it retried. */
export async function drain(world: World, node: string): Promise<string> {
  const { code, stderr } = await world.drain(node)
  expect(code, stderr.slice(-1_000)).toBe(0)
  return stderr
}

/** kubectl gives up if a call reaches a dead replica. Only that error is a reason to run it again. */
export async function drainPastDeadReplica(world: World, node: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const { code, stderr } = await world.drain(node)
    if (code === 0) return
    expect(stderr).toContain('failed calling webhook')
    expect(stderr).not.toContain('global timeout')
    expect(attempt).toBeLessThan(10)
    await sleep(2_000)
  }
}

/** Retries like a drain, but for one pod. */
export function evict(world: World, pod: string, deadlineMs = DEADLINE_MS): Promise<void> {
  const attempt = async (): Promise<boolean> => {
    const { code, message } = await world.evict(pod)
    if (code !== EVICTED) throw new Error(message)
    return true
  }
  return waitUntil(`the eviction of ${pod}`, attempt, deadlineMs, 1_000)
}

/**
 * Asks until five refusals have given the reason, because the Service picks a replica for each call. An exporter that is
 * short of CPU may refuse at its deadline. That is safe, so up to two such refusals are ignored.
 */
export async function expectRefusal(world: World, pod: string, reason: RegExp): Promise<void> {
  let [judged, late] = [0, 0]
  while (judged < 5) {
    const { code, message } = await world.evict(pod)
    expect(code, message).toBe(REFUSED)
    if (!reason.test(message) && message.includes('could not judge this eviction in time') && late++ < 2) continue
    expect(message).toMatch(reason)
    judged++
  }
}

/** The cluster recovers, no turn is left, and no partition was ever under min ISR. */
export async function expectSafeEnd(world: World, kafka: FakeKafka): Promise<void> {
  expect(kafka.unsafeEvictions()).toEqual([])
  await until('the cluster has recovered', () => kafka.isHealthy())
  expect(kafka.lowestIsr).toBeGreaterThanOrEqual(2)
  await untilHeld(world, [])
}

export function urlOf(exporter: Pod, path: string): string {
  if (exporter.status.podIP === undefined) throw new Error(`${exporter.metadata.name} has no address`)
  return `http://${exporter.status.podIP}:10308${path}`
}

export function read(exporter: Pod, path: string): Promise<string> {
  return fetchText(urlOf(exporter, path), false, AbortSignal.timeout(20_000))
}

/** Returns the key `answer` of the response. */
export async function mayStop(
  world: World,
  exporter: Pod,
  method: 'GET' | 'POST' | 'DELETE',
  query: string,
): Promise<string> {
  const response = await fetch(urlOf(exporter, `/api/v1/may-stop?${query}`), {
    method,
    // A GET needs no token, so it also works while the API server, which has the token, is down.
    headers: method === 'GET' ? {} : await world.authorization(),
    signal: AbortSignal.timeout(20_000),
  })
  return ((await response.json()) as { answer: string }).answer
}

export async function turnsAt(exporter: Pod): Promise<readonly TurnStatus[]> {
  const { turns = [] } = JSON.parse(await read(exporter, '/api/v1/status')) as { turns?: readonly TurnStatus[] }
  return turns
}

/** Waits until every ready exporter holds turns for exactly these servers, as in `broker 1`. */
export function untilHeld(world: World, expected: readonly string[], deadlineMs = DEADLINE_MS): Promise<void> {
  const check = async (): Promise<boolean> => {
    const views = await Promise.all(world.exporters().filter(isReady).map(turnsAt))
    for (const turns of views) {
      const servers = turns.filter(({ isHeld }) => isHeld).flatMap((turn) => turn.servers)
      expect(servers.map(({ kind, id }) => `${kind} ${id}`).sort(), turns[0]?.text).toEqual(expected)
    }
    return views.length > 0
  }
  return until('the turns', check, deadlineMs)
}

/** Listens where pods and the API server can connect, until the test ends. Returns `HOST:PORT`. */
export async function listen({ onTestFinished }: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, GATEWAY), 'listening')
  onTestFinished(() => void server.close())
  return `${GATEWAY}:${(server.address() as AddressInfo).port}`
}

export async function outputOf(command: Promise<Finished>): Promise<string> {
  const { code, stdout, stderr } = await command
  expect(code, stderr).toBe(0)
  return stdout
}

export async function list<T = KubeObject>(world: World, group: string, kind: string): Promise<readonly T[]> {
  return (await world.plane.api.get<{ items: T[] }>(`${group}/namespaces/${world.exporterNamespace}/${kind}`)).items
}

/** The Services that the API server calls for a server's eviction. */
export async function judges({ plane, exporterNamespace }: World): Promise<readonly string[]> {
  const { items } = await plane.api.get<{
    items: { webhooks: [{ clientConfig: { service: { name: string; namespace: string } } }] }[]
  }>('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations')
  const services = items.map(({ webhooks }) => webhooks[0].clientConfig.service)
  return services.flatMap(({ name, namespace }) => (namespace === exporterNamespace ? name : [])).sort()
}

/** Evicts one broker, which stays out of sync. No second one may follow. */
export async function expectProtection(world: World, kafka: FakeKafka, name = 'kafka'): Promise<void> {
  kafka.timing = { ...kafka.timing, catchUpMs: FOREVER_MS }
  await evict(world, `${name}-0`)
  await expectRefusal(world, `${name}-1`, /denied the request/)
}
