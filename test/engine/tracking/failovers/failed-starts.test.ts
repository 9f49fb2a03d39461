/** A broker stops cleanly, and its starts then fail. */
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { failureRunsOf } from '../../../../src/engine/questions/servers/unstable.ts'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { logsOf } from '../../../../testbed/scenes/logs.ts'
import { watchedCluster, type WatchedCluster } from '../../../answers/incidents/watched-cluster.ts'
import { parseText } from '../../../collect/logs/lines.ts'
import { withoutDiskDeadlines } from '../../../support/slow-disk.ts'

withoutDiskDeadlines()

const lostAndFound = 'org.apache.kafka.common.KafkaException: Found directory /data/lost+found'
const nodeExists = 'org.apache.zookeeper.KeeperException$NodeExistsException: KeeperErrorCode = NodeExists'

function logsError(cluster: WatchedCluster, error = lostAndFound, behindMs = 0): WatchedCluster {
  const time = new Date(cluster.store.now.wall - behindMs).toISOString().slice(0, 19).replace('T', ' ')
  const text = `[${time},000] ERROR [KafkaServer id=3] Fatal error during KafkaServer startup. Prepare to shutdown (kafka.server.KafkaServer)
${error}
`
  cluster.store.receives('logs', logsOf({ newest: parseText(text, { file: 'server.log' }).events }))
  return cluster.pass(6)
}

const opensPortBriefly = (cluster: WatchedCluster) => cluster.kill(3, 'hung').pass(3).kill(3).pass(1)
const stopped = () => watchedCluster().stop(3).pass(5)

it.each([
  ['the log', logsError, 'Found directory /data/lost+found'],
  ['the probes', opensPortBriefly, 'it exited during startup'],
  ['both', (cluster: WatchedCluster) => logsError(opensPortBriefly(cluster)), 'Found directory /data/lost+found'],
])('each failed start counts once and is no maintenance, as shown by %s', (_, fail, message) => {
  const cluster = fail(fail(fail(stopped())))
  expect(failureRunsOf(cluster.store.state)).toMatchObject([{ broker: 3, failures: 3 }])
  expect(cluster.incidents).toMatchObject([
    { kind: 'reduced_redundancy', servers: [{ causeText: `stopped cleanly and could not start: ${message}` }] },
  ])
})

it("a failed start has its own entry in the incident, timestamped by the exporter's clock", async () => {
  const cluster = stopped().pass(30)
  const at = cluster.store.now.wall
  await logsError(cluster, lostAndFound, 3_600_000).restartExporter(() => undefined)
  const [incident] = cluster.pass(3).incidents
  expect(incident?.servers[0]?.phases).toContainEqual({
    at,
    text: 'Broker 3 failed to start: Found directory /data/lost+found',
  })
  expect(incident?.summary.cause).toContain('broker 3 stopped cleanly and later could not start')
})

it('the steps advise a repair before the next start', () => {
  expect(nextSteps(logsError(stopped()).store.state)).toMatchObject([
    { action: 'repair', reason: 'start_failed' },
    { action: 'start' },
  ])
})

it('without a logged error, the first step is to check the broker, until a start succeeds', () => {
  const cluster = opensPortBriefly(stopped())
  const actions = () => nextSteps(cluster.store.state).map(({ action }) => action)
  expect(actions()).toEqual(['check_broker', 'start'])
  cluster.start(3).pass(10).stop(3).pass(5)
  expect(actions()).toEqual(['start'])
})

it('a restart of the exporter does not count a failed start again', async () => {
  const cluster = await logsError(stopped()).restartExporter(() => undefined)
  expect(failureRunsOf(cluster.pass(5).store.state)).toMatchObject([{ failures: 1 }])
})

it('NodeExists counts as a failed start only once the old session has ended', () => {
  const cluster = watchedCluster().kill(3).pass(4)
  logsError(logsError(cluster, nodeExists), nodeExists).pass(10)
  expect(failureRunsOf(cluster.store.state)).toMatchObject([{ failures: 1 }])
  expect(JSON.stringify(cluster.incidents)).not.toContain('could not start')
  expect(failureRunsOf(logsError(cluster, nodeExists).store.state)).toMatchObject([{ failures: 2 }])
})

it('another process is suspected only if the old session does not explain NodeExists', () => {
  const cluster = logsError(watchedCluster().kill(3).pass(4), nodeExists).pass(20)
  const actions = () => nextSteps(cluster.store.state).map(({ action }) => action)
  expect(actions()).toEqual(['start'])
  logsError(cluster, nodeExists)
  expect(actions()).toEqual(['check_settings', 'start'])
})

it('a proxy that accepts and then closes connections shows no failed start', () => {
  expect(failureRunsOf(stopped().kill(3, 'hung').pass(3).kill(3, 'closed').pass(1).store.state)).toEqual([])
})

it.each([-3_600_000, 3_600_000])("a log's clock that is %d ms behind changes nothing", (behindMs) => {
  const causeIn = ({ store }: WatchedCluster) => store.state.judgement.exitCauses.get(3)?.cause
  expect(causeIn(logsError(stopped(), lostAndFound, behindMs))).toBe('start_failed')
  expect(causeIn(logsError(watchedCluster(), lostAndFound, behindMs).pass(10).kill(3).pass(3))).toBeUndefined()
})

it.each([0, 900])('reads the exit cause under the key of 1.8.0, %d s after the recovery', async (seconds) => {
  const cluster = logsError(stopped())
    .start(3)
    .pass(3 + seconds)
  await cluster.restartExporter((path) => {
    const saved = readFileSync(path, 'utf8')
    expect(saved).toContain('"reason":"start_failed"')
    writeFileSync(path, saved.replaceAll('"reason":"start_failed"', '"startReason":"start_failed"'))
  })
  expect(cluster.store.state.failovers.records).toMatchObject([{ members: [{ reason: 'start_failed' }] }])
  expect(cluster.pass(1).incidents[0]?.servers[0]?.causeText).toContain('could not start')
})

it('the timeline labels the broker "could not start"', () => {
  const lane = logsError(stopped()).incidents[0]?.lanes.find(({ name }) => name === 'broker 3')
  expect(lane?.segments.at(-1)?.label).toBe('could not start')
})

it.each([
  [10, 'maintenance'],
  [90, 'reduced_redundancy'],
])('a clean stop of %d s without a turn is %s, depending on whether it alerts', (seconds, kind) => {
  expect(stopped().pass(seconds).start(3).pass(120).incidents).toMatchObject([{ kind }])
})
