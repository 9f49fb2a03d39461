/** The parts of a report agree with each other, and claim nothing about what was not seen. */
import { expect, it } from 'vitest'
import { IncidentRecorder } from '../../../src/answers/incidents/recorder.ts'
import { sampleOf } from '../../../src/answers/incidents/sample.ts'
import { incidentMarkdown } from '../../../src/outputs/report/markdown.ts'
import { dead, ensemble, follows, leads } from '../../../testbed/scenes/coordinators.ts'
import { WatchedCluster, watchedCluster } from './watched-cluster.ts'

const reportOf = ({ incidents, store }: WatchedCluster): string =>
  incidents.map((incident) => incidentMarkdown(incident, store.now.wall)).join()

it('draws the same periods that it counts, even if their end is backdated', () => {
  const cluster = Object.assign(new WatchedCluster(), { isrDelaySeconds: 7 }).pass(8)
  const [incident] = cluster.stop(2).stop(3).pass(6).start(2, 3).pass(14).incidents
  const drawn = incident?.lanes.find(({ kind }) => kind === 'writes')?.segments ?? []
  expect(drawn.map(({ state }) => state)).toEqual(['ok', 'critical', 'ok'])
  expect(incident?.impactPeriods).toEqual([{ from: drawn[1]?.from, until: drawn[2]?.from }])
})

it('reports an election once, and does not credit the recovery to a broker that returned after it', () => {
  const report = reportOf(watchedCluster().kill(1).kill(2).pass(20).start(1).pass(5).start(2).pass(6))
  expect(report.match(/a leader again/g)).toHaveLength(1)
  expect(report).toContain('The impact ended when broker 1 was running again.')
})

it('gives a server and the impact the same duration across a gap that is counted', () => {
  const report = reportOf(watchedCluster().stop(1).stop(2).pass(10).pause(30).pass(10).start(1, 2).pass(6))
  expect(report).toMatch(/\| writes \|.* \| 54 s \|/)
  expect(report).toMatch(/\| broker 1 \| stopped cleanly \|.* \| 54 s \|/)
})

it('does not count a server as down while nothing was observed', () => {
  const report = reportOf(watchedCluster().stop(1).pass(5).pause(100).kill(2).pass(10).start(1, 2).pass(6))
  expect(report).toMatch(/\| broker 1 \| stopped cleanly \|.* \| 1\d s, plus 101 s not observed \|/)
  expect(report).toContain('are lower bounds')
  expect(report).toContain('Broker 1 was found down (it may have run in the meantime)')
  expect(report).toContain('without observation, broker 2 was found down')
})

it.each([
  ['no group as stalled if the groups were known throughout', [], []],
  ['stalled groups as unknown if they could not be read while their offsets took no writes', undefined, undefined],
])('reports %s', (_, blocked, groups) => {
  const { state } = watchedCluster().kill(3).pass(8).store
  const recorder = new IncidentRecorder()
  for (const each of [[], blocked]) recorder.observe({ ...state, ledger: { ...state.ledger, blocked: each } }, state)
  expect(recorder.incidents().map((incident) => incident.groups)).toEqual([groups])
})

it('counts a quorum as lost while its state is unknown, until it is seen to work again', () => {
  const cluster = watchedCluster()
  cluster.store.receives('zookeeper', ensemble(leads(2), follows(), follows()))
  for (let i = 0; i < 8; i++) cluster.pass(1).store.receives('zookeeper', ensemble(dead(), dead(), dead()))
  const { state } = cluster.store
  const quorums = new Map(
    [...state.judgement.quorums].map(([kind, verdict]) => [kind, { ...verdict, available: undefined }]),
  )
  expect(sampleOf({ ...state, judgement: { ...state.judgement, quorums } }).counts.quorum_lost).toBe(1)
})

it("leaves the canary's topic out of the client impact of a broker failure", () => {
  const cluster = new WatchedCluster()
  cluster.store.store.reconfigure({
    bootstrapServers: ['kafka1:9092'],
    brokerRetentionMs: 3_600_000,
    canaryTopic: 'orders',
  })
  cluster.pass(8).kill(2).pass(20).start(2).isStalled = true
  expect(cluster.pass(10).store.state.ledger.unwritable.open.has('orders')).toBe(true)
  expect([cluster.secondsOf('orders'), cluster.incidents[0]?.impactMs]).toEqual([0, 18_000])
})

it.each([
  ['timeout', 1],
  ['refused', 0],
] as const)('after a broker fails with %s, warns %i times that clients can wait longer', (reason, warnings) => {
  const report = reportOf(watchedCluster().kill(1, reason).pass(20))
  expect(report.match(/request\.timeout\.ms/g) ?? []).toHaveLength(warnings)
})
