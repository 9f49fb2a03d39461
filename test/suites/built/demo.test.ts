/** The demo on a machine that cannot run real Kafka. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import { run } from '../../../testbed/helpers/run.ts'
import { serve } from '../../support/serve.ts'

const MAIN = join(import.meta.dirname, '../../../testbed/demo/main.ts')
const WITHOUT_JAVA = ['JAVA_HOME=/no/java', 'KAFKA_HOME=', 'KAFKA_HA_ALERT_WEBHOOK=']

const demoWith = (env: readonly string[], ...flags: string[]) =>
  run('env', [...WITHOUT_JAVA, ...env, process.execPath, MAIN, ...flags], { deadlineMs: 110_000 })
const demo = (...flags: string[]) => demoWith([], ...flags)

/** The variables of a machine with Java, an empty cache, and a Maven that cannot download. */
function offline(): string[] {
  const home = mkdtempSync(join(tmpdir(), 'offline-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  mkdirSync(join(home, 'bin'))
  const scripts = { java: `echo 'openjdk version "25.0.3"'`, mvn: 'echo "[ERROR] Connection refused"; exit 1' }
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(home, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  return [`JAVA_HOME=${home}`, `XDG_CACHE_HOME=${home}`, `PATH=${join(home, 'bin')}:${process.env['PATH']}`]
}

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

it('uses the fake Kafka if Maven cannot download, and says why', async () => {
  const { code, stdout } = await demoWith(offline(), '--script', 'quit')
  expect(stdout).toMatch(
    /uses a fake Kafka.*Maven could not download Kafka 3\.9\.1: Connection refused.*OK: Serving\./s,
  )
  expect(code).toBe(0)
})

it('refuses a port that is in use, before it starts a cluster', async () => {
  const { port } = new URL(await serve(() => undefined))
  const result = await demo('--fake', `--port=${port}`)
  expect(result).toMatchObject({ code: 1, stdout: '' })
  expect(result.stderr).toContain(`cannot listen on 127.0.0.1:${port}`)
})

it('does not try to download with --fake, and listens on --port', async () => {
  const [port] = await freePorts(1)
  const { code, stdout, stderr } = await demoWith(offline(), '--fake', `--port=${port}`, '--script', 'quit')
  expect(stdout).toContain(`http://127.0.0.1:${port}/`)
  expect(stdout).toMatch(/uses a fake Kafka.*OK: Serving\./s)
  expect(stdout + stderr).not.toContain('Maven')
  expect(code).toBe(0)
})
