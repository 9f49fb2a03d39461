import { expect, it } from 'vitest'
import { failureRunsOf } from '../../../../src/engine/questions/servers/unstable.ts'
import { headlineOf } from '../../../../src/answers/status/findings.ts'
import { toleratedFailures } from '../../../../src/engine/questions/what-if/tolerance.ts'
import { watchedCluster, type WatchedCluster } from '../../../answers/incidents/watched-cluster.ts'
import { outcome } from '../../../../testbed/scenes/stops.ts'
import { withoutDiskDeadlines } from '../../../support/slow-disk.ts'

withoutDiskDeadlines()

const crash = (cluster: WatchedCluster) => cluster.kill(3).pass(10).start(3).pass(25)
const level = ({ store }: WatchedCluster) => headlineOf(store.state).level

it('warns from the third crash until the broker has been stable, also across a restart of the exporter', async () => {
  const cluster = crash(crash(watchedCluster()))
  expect(level(cluster)).toBe('ok')
  await crash(cluster).restartExporter(() => undefined)
  expect(headlineOf(cluster.pass(20).store.state).summary).toContain('Serving, but broker 3 has failed 3 times')
  expect(outcome(cluster.store, 'broker=2')).toBe('unknown open-fault open-fault')
  expect(outcome(cluster.store, 'broker=3')).toBe('yes')
  expect(toleratedFailures(cluster.store.state)).toBeUndefined()
  expect(level(cluster.pass(500))).toBe('warning')
  expect(level(cluster.pass(60))).toBe('ok')
  expect(toleratedFailures(cluster.store.state)).toBeTypeOf('number')
})

it('counts neither clean restarts nor a link that fails only for the exporter', () => {
  const cluster = watchedCluster().restart(3).restart(3).restart(3)
  cluster.hiddenBy = 'refused'
  for (const hidden of [[3], [], [3], [], [3], []]) {
    cluster.hidden = hidden
    cluster.pass(10)
  }
  expect(failureRunsOf(cluster.store.state)).toEqual([])
})
