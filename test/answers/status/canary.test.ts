import { expect, it } from 'vitest'
import type { State } from '../../../src/engine/store.ts'
import { findingsOf } from '../../../src/answers/status/findings.ts'
import { noticesOf } from '../../../src/answers/status/notice-text.ts'
import { CanaryScene, only } from '../../support/canary-scene.ts'

const canaryFindings = (state: State) =>
  noticesOf(state, ['canary_records_lost', 'canary_not_working', 'canary_uncovered'])

function withMissingTopic(brokers: number, creationProblem?: string): CanaryScene {
  const scene = new CanaryScene(brokers)
  scene.partitions = []
  scene.fact = { topicState: 'missing', creationProblem }
  return scene.play(1, () => 'none')
}

function withLoss(): CanaryScene {
  const scene = new CanaryScene().play(1)
  scene.fact = { lostRecords: 3 }
  return scene.play(1)
}

function withSecondPartition(replicas: readonly number[]): CanaryScene {
  const scene = new CanaryScene()
  scene.partitions[1] = { leader: 3, replicas }
  return scene.play(1, only(2, 'none'))
}

const scenes = {
  'missing topic, one broker': () => withMissingTopic(1),
  'missing topic, five brokers': () => withMissingTopic(5),
  'creation refused': () => withMissingTopic(3, 'POLICY_VIOLATION'),
  denied: () => new CanaryScene().play(1, () => ({ error: 'denied' })),
  throttled: () => new CanaryScene().play(1, () => ({ error: 'throttled' })),
  rejected: () => new CanaryScene().play(1, () => ({ error: 'rejected', detail: 'INVALID_RECORD' })),
  'preferred leader does not lead': () => withSecondPartition([2, 3, 1]),
  'broker without a partition': () => withSecondPartition([3, 2, 1]),
  'lost records': withLoss,
}

it('has no finding while the canary works, or while the cluster fails its writes', () => {
  expect(canaryFindings(new CanaryScene().play(5).state)).toEqual([])
  expect(canaryFindings(new CanaryScene().play(5, only(1, 'hangs')).state)).toEqual([])
})

it('has no finding while the exporter is creating the topic, and verifies nothing', () => {
  const scene = withMissingTopic(3)
  scene.fact = { topicState: 'missing', isBeingCreated: true }
  const { state } = scene.play(1, () => 'none')
  expect(canaryFindings(state)).toEqual([])
  expect(state.judgement.canary?.verified).toEqual([])
})

it('words each finding', async () => {
  const lines = Object.entries(scenes).flatMap(([name, scene]) => [
    `# ${name}`,
    ...canaryFindings(scene().state).map(({ severity, text, advice }) => `${severity}: ${text}\n${advice}\n`),
  ])
  await expect(lines.join('\n')).toMatchFileSnapshot('__snapshots__/canary.txt')
})

it.each(Object.entries(scenes))('%s is one finding on the status page, and not critical', (_, scene) => {
  const { state } = scene()
  const findings = canaryFindings(state)
  expect(findings).toHaveLength(1)
  expect(findings[0]?.severity).not.toBe('critical')
  expect(findingsOf(state)).toContainEqual(findings[0])
})

it('a loss is a warning for an hour and a note for a day, even if the fact is stale', () => {
  const { store } = withLoss()
  const severitiesAfter = (minutes: number) => canaryFindings(store.tick(minutes * 60_000).state).map((f) => f.severity)
  expect([severitiesAfter(59), severitiesAfter(2), severitiesAfter(23 * 60)]).toEqual([['warning'], ['note'], []])
})
