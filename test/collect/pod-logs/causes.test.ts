/** Tests the path from a Pod object to the status. */
import { expect, it } from 'vitest'
import { ContainerLog } from '../../../src/collect/pod-logs/container-log.ts'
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
])('does not report %s as an exit cause', (_, object) => {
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

it("does not report an earlier container's failed start as the exit cause", () => {
  const text = 'Exiting Kafka due to fatal exception'
  const failed = [logEvent('kafka_fatal', { class: 'fatal', at: startedAt.wall - 5_000, host, text })]
  const textIf = (started: number) => statusWith(exited('Error', 1, 0, {}, { startedAt: ago(started) }), failed).text
  expect(textIf(9)).toContain(`cannot start: ${text}`)
  expect(textIf(2)).toContain('exited: exit code 1')
})

function logOf(...instances: readonly (readonly [secondsAgo: number, output: string])[]): ContainerLog {
  const log = new ContainerLog({ namespace: 'shop', name: 'kafka-3', container: 'kafka', program: 'kafka' })
  for (const [seconds, output] of instances) {
    log.restart()
    log.lines.take(`${output.replace(/^/gm, `${ago(seconds)} `)}\n`)
  }
  log.flush()
  return log
}
const inMain = 'Exception in thread "main" '
const frame = '\n\tat kafka.tools.StorageTool$.main(StorageTool.scala:46)'
const wrongSetting = (name: string) =>
  `${inMain}org.apache.kafka.common.config.ConfigException: Invalid value seven for configuration ${name}: Not a number${frame}`

it.each([
  [/log\.retention\.hours/, wrongSetting('log.retention.hours')],
  [/log\.retention\.hours/, `Formatting ${wrongSetting('log.retention.hours')}`.replace(/\s+/g, ' ')],
  [/cluster.id/, `${inMain}java.lang.RuntimeException: Invalid cluster.id in: /data/meta.properties${frame}`],
  [/disk full/, `${inMain}java.io.IOException: No space left on device${frame}`],
  [
    /in use|taken/,
    `${inMain}java.lang.reflect.InvocationTargetException${frame}\nCaused by: java.net.BindException: Address already in use`,
  ],
  [/-Xmx1GB/, 'Invalid maximum heap size: -Xmx1GB\nError: Could not create the Java Virtual Machine.'],
  [/agent\.jar/, 'Error opening zip file or JAR manifest missing : /opt/agent.jar'],
])('shows each start that fails before the server logs: %s', (cause, output) => {
  const { newest } = logOf([3, output], [0, output]).takeUpdate(undefined)
  expect(newest).toHaveLength(2)
  const status = statusWith(
    exited('Error', 1, 0, {}, { startedAt: ago(1) }),
    newest.map((each) => ({ ...each, host })),
  )
  expect(status.text).toMatch(/^cannot start: /)
  expect(status.text).toMatch(cause)
  expect(JSON.stringify(status)).not.toContain('StorageTool')
})

it.each([1, 600])('hides a secret of %i words that the storage tool rejects', (words) => {
  const secret = 'seven'.repeat(words)
  const cause = `Caused by: java.lang.NumberFormatException: For input string: "${secret}"`
  const log = logOf([0, `${wrongSetting('ssl.key.password').replace('seven', secret)}\n${cause}`])
  const exception = log.exceptionBefore({ cause: 'container_exit', at: startedAt.wall, detail: '' })
  expect(exception).toContain('Invalid value')
  expect(JSON.stringify([exception, log.takeUpdate(undefined).newest])).not.toContain('seven')
})

it.each([
  ['just before the exit', 21, exited('Error', 1, 20), true],
  ['long before it', 40, exited('Error', 1, 20), false],
  ['before a kill', 21, exited('Error', 137, 20), false],
  ['of an earlier container', 25, exited('Error', 1, 20, {}, { startedAt: ago(22) }), false],
  ['of a later container', 18, exited('Error', 1, 20), false],
])('quotes an unknown exception only if it may explain the exit: %s', (_, seconds, object, isQuoted) => {
  const output = `a.OldException: old\na.AgentException: no agent${frame}\nCaused by: a.KeyError: no licence`
  const exit = detailedPodOf(object)?.containers[1]?.state.termination ?? expect.fail()
  const quote = logOf([seconds, output], [0, 'Starting']).exceptionBefore(exit)
  expect(quote).toEqual(isQuoted ? expect.stringMatching(/^(?!.*old).*no agent.*no licence/) : undefined)
})

const ended = (exitCode: number) => ({ terminated: { exitCode, finishedAt: ago(1) } })
it.each([
  ['has just failed again', ended(1), undefined, 'exit code 1'],
  ['backs off', { waiting: { reason: 'CrashLoopBackOff' } }, undefined, 'exit code 1'],
  ['runs again', { running: {} }, undefined, 'exit code 1'],
  ['has lost its image', { waiting: { reason: 'ErrImagePull' } }, undefined, 'ErrImagePull'],
  ['has succeeded', ended(0), undefined, undefined],
  ['runs as a native sidecar', { running: {} }, 'Always', undefined],
])('follows a failed init container that %s', (_, state, restartPolicy, expected) => {
  const initContainerStatuses = [{ name: 'init', restartCount: 3, state, lastState: ended(1) }]
  const pod = detailedPodOf({
    ...podObject('kafka-3', { state: { waiting: { reason: 'PodInitializing' } } }, { initContainerStatuses }),
    spec: { containers: [{ name: 'kafka' }], initContainers: [{ name: 'init', restartPolicy }] },
  })
  expect(pod?.containers.map((each) => each.state.obstacle?.detail)).toEqual([
    expected && `init container init: ${expected}`,
  ])
})

it('shows the back-off of a container that keeps exiting cleanly', () => {
  const { text, advice } = statusWith(exited('Completed', 0))
  expect(text).toContain('pod kafka-3, 4 restarts, CrashLoopBackOff')
  expect(advice).toContain('Kubernetes reports for pod kafka-3: CrashLoopBackOff.')
})

it("ignores the pod's state if its broker responds", () => {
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
