/** The short consumer trial: the built exporter against real Java, librdkafka and Kafka Streams clients. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { SHORT_CASES } from '../../../testbed/consumers/cases/index.ts'
import { judgeCase } from '../../../testbed/consumers/judge.ts'
import { playTrial } from '../../../testbed/consumers/play.ts'
import type { TrialRecord } from '../../../testbed/consumers/record.ts'
import { explainCase } from '../../../testbed/consumers/report.ts'
import { evidenceDirectory } from '../../../testbed/helpers/evidence.ts'

const directory = evidenceDirectory('consumers')
let record: TrialRecord

beforeAll(async () => {
  record = await playTrial({
    cases: SHORT_CASES,
    isShort: true,
    build: join(import.meta.dirname, '../../..'),
    directory,
  })
  writeFileSync(join(directory, 'record.json'), JSON.stringify(record))
  const isRight = SHORT_CASES.every((played) => judgeCase(played, record).findings.length === 0)
  if (isRight && process.env['KEEP_TESTBED'] !== '1') rmSync(directory, { recursive: true })
}, 1_800_000)

test.each(SHORT_CASES)('$group: $truth', (played) => {
  expect(
    judgeCase(played, record).findings,
    [`evidence: ${directory}`, ...explainCase(played, record)].join('\n'),
  ).toEqual([])
})
