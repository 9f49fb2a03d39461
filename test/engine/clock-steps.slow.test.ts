import { describe, expect, it } from 'vitest'
import { countingSuspension } from '../../src/model/time/instant.ts'
import { watchedCluster, type WatchedCluster } from '../answers/incidents/watched-cluster.ts'
import { withoutDiskDeadlines } from '../support/slow-disk.ts'

withoutDiskDeadlines()

const hour = 3_600_000
const day = 24 * hour

function durationsOf({ incidents, store: { state } }: WatchedCluster) {
  const now = state.at.wall
  return {
    incidents: incidents.map(({ from, until = now, topics, gaps, worst, isLowerBound }) => {
      const impacts = topics.map((topic) => ({ ...topic, from: (topic.from ?? from) - from }))
      return { ms: until - from, impacts, gaps: gaps.length, worst: worst?.text, isLowerBound }
    }),
    failovers: state.failovers.records.map(({ from, until = now, cost }) => ({ ms: until - from, cost })),
    tallies: state.failovers.tallies,
    counters: state.ledger.partitionSeconds,
    periods: state.downtime.open.map(({ from }) => now - from),
    partitions: state.judgement.health?.unwritableSince.map((since) => now - since),
  }
}

describe('a system clock that is set during an outage', () => {
  const outage = (byMs: number) => {
    const cluster = watchedCluster().kill(1).kill(2).pass(10)
    cluster.store.setClock(byMs)
    return [durationsOf(cluster.pass(14)), durationsOf(cluster.start(1, 2).pass(10))]
  }

  it.each([3_000, hour, -hour, 40 * day])('changes no duration: %i ms', (byMs) => {
    expect(outage(byMs)).toEqual(outage(0))
  })
})

describe('a system clock that is wrong at boot, and is corrected', () => {
  const outage = async (byMs: number) => {
    const cluster = watchedCluster().kill(1).pass(25)
    await cluster.restartExporter(() => cluster.pause(20).store.setClock(byMs))
    cluster.pass(5).store.setClock(-byMs)
    const { incidents, log, store } = cluster.pass(5).start(1).pass(10)
    const periods = [...incidents, ...store.state.failovers.records].map(({ from, until }) => [from, until])
    return [periods, cluster.secondsOf('orders'), log.recorder.recordedSince]
  }

  it.each([40, -400])('does not change the times of the open incident: %i days', async (days) => {
    expect(await outage(days * day)).toEqual(await outage(0))
  })
})

it('keeps the incidents, with their dates, over a jump of 40 days and several restarts', async () => {
  const cluster = watchedCluster().kill(1).pass(20).start(1).pass(130)
  const { finished } = cluster.log.recorder
  cluster.store.setClock(40 * day)
  for (let i = 0; i < 3; i++) await cluster.pass(2).restartExporter(() => undefined)
  expect(finished).toHaveLength(1)
  expect(cluster.pass(2).log.recorder.finished).toMatchObject(finished.map(({ id, from }) => ({ id, from })))
})

it.each([
  ['a suspended machine as time that has passed', hour, hour],
  ['a clock that was set as no time', 0, 0],
  ['a jump as no time if the uptime is hidden', Number.NaN, 0],
])('counts %s', (_, uptimeAfterMs, passedMs) => {
  let [wall, uptimeMs] = [0, 0]
  const clock = countingSuspension(
    () => ({ mono: 0, wall }),
    () => uptimeMs,
  )
  wall = hour
  uptimeMs = uptimeAfterMs
  expect([clock().mono, clock().mono]).toEqual([passedMs, passedMs])
})
