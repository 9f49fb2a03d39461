/** From a Pod object to the status. */
import { expect, it } from 'vitest'
import { homesOf } from '../../../src/collect/pod-logs/owners.ts'
import { detailedPodOf } from '../../../src/collect/pod-logs/pod-details.ts'
import { PodTable } from '../../../src/collect/kubernetes/pod-table.ts'
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import { logEvent, logsOf } from '../../../testbed/scenes/logs.ts'
import { startedAt } from '../../../testbed/scenes/state.ts'
import { onlyAnswering, rf3, running, statusIn } from '../../support/outages.ts'
import { ago, podObject } from './pods.ts'

const host = 'shop/kafka-3'
function statusWith(object: object, newest: readonly LogEvent[] = [], ids = [1, 2]) {
  const pod = { ...(detailedPodOf(object)?.containers[1]?.state ?? expect.fail()), servers: ['3'] }
  const logs = logsOf({ newest, origins: [{ name: host, host, isListed: false, up: true, pod }] })
  const status = statusIn(onlyAnswering(running([rf3(1)]), ids, [rf3(1, ids)]).receives('logs', logs))
  return {
    ...status,
    text: status.nodes.flatMap(({ servers }) => servers).find(({ name }) => name === 'broker 3')?.text,
  }
}
const exited = (reason: string, exitCode: number, seconds = 0, metadata = {}, more = {}) =>
  podObject(
    'kafka-3',
    {
      state: { waiting: { reason: 'CrashLoopBackOff' } },
      lastState: { terminated: { reason, exitCode, finishedAt: ago(seconds), ...more } },
    },
    {},
    metadata,
  )
const withCondition = (type: string, status: string, reason: string, seconds = 30) =>
  podObject(
    'kafka-3',
    {},
    { containerStatuses: [], conditions: [{ type, status, reason, message: 'Why.', lastTransitionTime: ago(0) }] },
    { creationTimestamp: ago(seconds) },
  )

it.each([
  [
    'exited: OOMKilled with a memory limit of 2Gi (pod kafka-3, 4 restarts, CrashLoopBackOff)',
    exited('OOMKilled', 137),
  ],
  ['exited: exit code 137 (', exited('Error', 137)],
  ['exited: StartError: no such file, exit code 128', exited('StartError', 128, 0, {}, { message: 'no such file' })],
  ['cannot start: Unschedulable: Why (pod kafka-3)', withCondition('PodScheduled', 'False', 'Unschedulable')],
  [
    'exited: Evicted: Low on disk',
    podObject(
      'kafka-3',
      { state: { terminated: { exitCode: 143, finishedAt: ago(0) } } },
      { reason: 'Evicted', message: 'Low on disk.' },
    ),
  ],
  [
    "cannot start: ImagePullBackOff: 'x'",
    podObject('kafka-3', { state: { waiting: { reason: 'ImagePullBackOff', message: '`x`' } } }),
  ],
])('shows "%s"', (expected, object) => {
  const { text, advice } = statusWith(object)
  expect(text).toContain(expected)
  expect(advice).toContain('then make sure that Kubernetes starts it.')
  expect(advice.split('`kubectl -n shop describe pod kafka-3`')).toHaveLength(2)
})

it.each([
  ['an old termination', exited('OOMKilled', 137, 60)],
  ['a clean stop', exited('Error', 143)],
  ['a deletion', exited('Error', 137, 0, { deletionTimestamp: ago(0) })],
  ['a drain', withCondition('DisruptionTarget', 'True', 'EvictionByEvictionAPI')],
  ['a node that is cut off', withCondition('DisruptionTarget', 'True', 'DeletionByTaintManager')],
  ['a pod that was just created', withCondition('PodScheduled', 'False', 'Unschedulable', 1)],
])('takes %s for no cause', (_, object) => {
  const status = statusWith(object)
  expect(JSON.stringify(status)).not.toMatch(
    /exited|cannot start|Kubernetes reports(?! for pod kafka-3: CrashLoopBackOff)|OOM/,
  )
  expect(status.advice).toMatch(/^Make sure that Kubernetes starts broker 3\./)
})

it('prefers the log to an exit code, and OOMKilled to the log', () => {
  const fatal = [logEvent('kafka_fatal', { class: 'fatal', at: startedAt.wall, host, text: 'It broke' })]
  expect(statusWith(exited('Error', 1), fatal).text).toContain('exited: It broke')
  expect(statusWith(exited('OOMKilled', 137), fatal).text).toContain('exited: OOMKilled')
})

it("takes an earlier container's failed start for no cause", () => {
  const text = 'Exiting Kafka due to fatal exception'
  const failed = [logEvent('kafka_fatal', { class: 'fatal', at: startedAt.wall - 5_000, host, text })]
  const textIf = (started: number) => statusWith(exited('Error', 1, 0, {}, { startedAt: ago(started) }), failed).text
  expect(textIf(9)).toContain(`cannot start: ${text}`)
  expect(textIf(2)).toContain('exited: exit code 1')
})

it('shows the back-off of a container that keeps exiting cleanly', () => {
  const { text, advice } = statusWith(exited('Completed', 0))
  expect(text).toContain('pod kafka-3, 4 restarts, CrashLoopBackOff')
  expect(advice).toContain('Kubernetes reports for pod kafka-3: CrashLoopBackOff.')
})

it('lets no pod decide on a broker that responds', () => {
  expect(statusWith(exited('OOMKilled', 137), [], [1, 2, 3])).toMatchObject({ level: 'ok', text: 'answers' })
})

it.each([
  ['names', ['kafka-0.brokers.shop.svc', 'kafka-1.brokers', '10.0.0.2'], ['kafka-0', 'kafka-1', 'kafka-2']],
  ['other clusters', ['kafka-0.example.com', 'kafka-1.brokers.other.svc'], [undefined, undefined]],
  ['ordinals', ['kafka-0', undefined, 'kafka-2'], ['kafka-0', 'kafka-1', 'kafka-2']],
  ['one ordinal', ['kafka-0', undefined], ['kafka-0', undefined]],
  ['ordinals that disagree', ['kafka-0', undefined, 'kafka-1'], ['kafka-0', undefined, 'kafka-1']],
])("finds the servers' own containers: %s", (_, hosts, expected) => {
  const pods = [0, 1, 2].flatMap(
    (i) => detailedPodOf(podObject(`kafka-${i}`, {}, { podIPs: [{ ip: `10.0.0.${i}` }] })) ?? [],
  )
  const servers = hosts.map((name, i) => {
    const address = name === undefined ? undefined : { host: name, port: 9092 }
    return { id: String(100 + i), program: 'kafka' as const, address, ownsAddress: name !== undefined }
  })
  const homes = homesOf(servers, new PodTable(pods), new Map())
  expect(servers.map(({ id }) => homes.get(id)?.name)).toEqual(expected)
  expect([...homes.values()].filter(({ container }) => container !== 'kafka')).toEqual([])
})

it('does not move a server to the pod that has got its IP address', () => {
  const withAddress = (object: object) => ({ ...object, status: { podIPs: [{ ip: '10.0.0.1' }] } })
  const stranger = withAddress({ ...podObject('payments'), spec: { containers: [{ name: 'app' }] } })
  const server = { id: '1', program: 'kafka', address: { host: '10.0.0.1', port: 9092 }, ownsAddress: true } as const
  const homesIn = (objects: readonly object[], before = new Map()) =>
    homesOf([server], new PodTable(objects.flatMap((each) => detailedPodOf(each) ?? [])), before)
  const before = new Map(homesIn([withAddress(podObject('kafka-1'))]))
  expect(before.get('1')?.name).toBe('kafka-1')
  expect(homesIn([stranger], before)).toEqual(before)
  expect(homesIn([stranger]).size).toBe(0)
  expect(homesIn([podObject('kafka-1'), withAddress(podObject('kafka-2'))], before)).toEqual(before)
  const elsewhere = new Map([['1', { ...before.get('1'), foundAt: '10.0.0.9' }]])
  expect(homesIn([podObject('kafka-1'), withAddress(podObject('kafka-2'))], elsewhere).get('1')?.name).toBe('kafka-2')
})
