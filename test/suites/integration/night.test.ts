/** Two short random nights with fixed seeds: the built exporter against a real producer and consumer group. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { evidenceDirectory } from '../../../testbed/helpers/evidence.ts'
import { drawNight } from '../../../testbed/nights/oracle/draw.ts'
import type { Statement } from '../../../testbed/judges/finding.ts'
import { judgeNight } from '../../../testbed/nights/oracle/judges/judge.ts'
import type { Move, NightPlan } from '../../../testbed/nights/oracle/plan.ts'
import { playOracleNight } from '../../../testbed/nights/oracle/play.ts'
import { reportNight } from '../../../testbed/nights/oracle/report.ts'
import { prepare } from '../../../testbed/nights/oracle/site.ts'

/** `minStops` and `statements` guard against a vacuous pass: an exporter that refuses every stop violates nothing. */
async function expectToPass(plan: NightPlan, minStops: number, statements: Statement[]): Promise<void> {
  const directory = evidenceDirectory('night')
  const build = join(import.meta.dirname, '../../..')
  const record = await playOracleNight(plan, { build, directory, prepared: await prepare(plan.setup) })
  const judgement = judgeNight(record)
  const report = [...reportNight(record, judgement), `The record and the logs are in ${directory}.`].join('\n')

  expect(judgement.result, report).toBe('passed')
  expect(judgement.allowed, report).toBeGreaterThanOrEqual(minStops)
  const held = judgement.findings.filter(({ outcome }) => outcome === 'held').map(({ statement }) => statement)
  expect(held, report).toEqual(expect.arrayContaining(statements))
  if (process.env['KEEP_TESTBED'] !== '1') rmSync(directory, { recursive: true })
}

// The sessions are longer than in other nights, so that a slow machine loses none.
test('no statement of the exporter is violated in a random night', { timeout: 1_200_000 }, async () => {
  const plan = drawNight(14, { kafka: '3.9.1', sessionMs: 6_000, episodes: 3 })
  await expectToPass(plan, 3, [
    'yes',
    'agreement',
    'next steps',
    'incident',
    'unwritable time',
    'first cause',
    'worst moment',
    'impact sum',
    'link',
  ])
})

test('no statement is violated while a cluster starts, grows, shrinks and fails', { timeout: 1_200_000 }, async () => {
  const plan = drawNight(22, { operates: true, kafka: '4.4.0', sessionMs: 9_000 })
  // These waits are too short for a false warning to fire. The simulator's stories check for false warnings, with the
  // default waits.
  const shorten = (move: Move): Move => (move.do === 'wait' ? { ...move, ms: 3_000 } : move)
  const episodes = plan.episodes
    .filter(({ name }) => ['first start', 'growing', 'shrinking', 'mistake'].includes(name))
    .map(({ name, moves }) => ({ name, moves: moves.map(shorten) }))
  await expectToPass({ ...plan, episodes }, 1, ['yes', 'alert is true', 'canary topic', 'leftover', 'first cause'])
})
