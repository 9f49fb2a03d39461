/** The overview's line about the ongoing incident. */
import { expect, it } from 'vitest'
import { incidentLine } from '../../../../src/outputs/web/pages/overview/verdict.ts'
import { played } from '../../../../testbed/scenes/page-scenes.ts'
import type { ClusterScene } from '../../../../testbed/scenes/cluster-scene.ts'

function lineAfter(play: (cluster: ClusterScene) => unknown): string {
  const deps = played(play, { brokers: 3 })
  const [incident = expect.unreachable(), ...others] = deps.incidents()
  expect(others).toEqual([])
  return incidentLine(incident, deps.now(), { root: './', hasRunbook: true }).toString().replaceAll(/<.*?>/g, '')
}

it.each<readonly [string, (cluster: ClusterScene) => ClusterScene]>([
  ['another broker', (cluster) => cluster.kill(2).run(120).kill(3)],
  ['the same broker', (cluster) => cluster.kill(2).run(60).start(2).run(40).kill(2)],
])('dates the failure of %s that continues an incident', (_, play) => {
  expect(lineAfter((cluster) => play(cluster).run(20))).toMatch(/^Incident since .*, latest failure (18|20) s ago$/)
})

it('has only the start if the brokers failed together', () => {
  expect(lineAfter((cluster) => cluster.kill(2, 3).run(60))).not.toContain('latest')
})
