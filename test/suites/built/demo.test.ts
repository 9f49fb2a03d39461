/** The demo on a machine without Java. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { run } from '../../../testbed/helpers/run.ts'

const MAIN = join(import.meta.dirname, '../../../testbed/demo/main.ts')
const WITHOUT_JAVA = ['JAVA_HOME=/no/java', 'KAFKA_HA_ALERT_WEBHOOK=']

const demo = (...flags: string[]) =>
  run('env', [...WITHOUT_JAVA, process.execPath, '--import', 'tsx', MAIN, ...flags], { deadlineMs: 110_000 })

it('uses the fake Kafka, says so, and offers only its faults', async () => {
  const { code, stdout } = await demo('--script', 'help')
  expect(stdout).toMatch(/uses a fake Kafka.*install Java.*OK: Serving\..*pause kafka3/s)
  expect(stdout).not.toContain('misadvertise')
  expect(code).toBe(0)
})

it('does not use the fake if a flag asks for real Kafka', async () => {
  const { code, stderr } = await demo('--kraft')
  expect(stderr).toContain('install Java')
  expect(code).toBe(1)
})
