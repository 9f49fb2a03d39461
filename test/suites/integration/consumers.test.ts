/** The short consumer trial: the built exporter against real Java, librdkafka and Kafka Streams clients. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { SHORT_CASES } from '../../../testbed/consumers/cases/index.ts'
import { judgeCase } from '../../../testbed/consumers/judge.ts'
import { playTrial } from '../../../testbed/consumers/play.ts'
import type { TrialRecord } from '../../../testbed/consumers/record.ts'
import { explainCase } from '../../../testbed/consumers/report.ts'

let record: TrialRecord

beforeAll(async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-ha-consumers-'))
  record = await playTrial({
    cases: SHORT_CASES,
    isShort: true,
    build: join(import.meta.dirname, '../../..'),
    directory,
  })
  if (process.env['KEEP_TESTBED'] !== '1') rmSync(directory, { recursive: true })
}, 900_000)

test.each(SHORT_CASES)('$group: $truth', (played) => {
  expect(judgeCase(played, record).findings, explainCase(played, record).join('\n')).toEqual([])
})
