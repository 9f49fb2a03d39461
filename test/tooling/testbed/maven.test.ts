/** The deadlines and messages of a download, with a script in place of Maven. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { isAlive } from '../../../testbed/helpers/process-identity.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { causeIn, runMaven } from '../../../testbed/servers/maven.ts'

const NEVER_MS = 600_000

/** Returns the script's path. */
function installMaven(script: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'maven-'))
  writeFileSync(join(directory, 'mvn'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  vi.stubEnv('PATH', `${directory}${delimiter}${process.env['PATH']}`)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(directory, { recursive: true })
  })
  return join(directory, 'mvn')
}

it.each([
  ['succeeds', 'echo "[ERROR] a mirror failed"', undefined],
  ['fails', 'echo "[INFO] Scanning"; echo "[ERROR] No space left -> [Help 1]"; exit 1', 'No space left'],
  ['does not start', 'echo "JAVA_HOME is not defined correctly" >&2; exit 1', 'JAVA_HOME is not defined correctly'],
  ['fails silently', 'exit 3', 'exit code or signal 3'],
])('reports the cause if Maven %s', async (_, script, cause) => {
  installMaven(script)
  expect(await runMaven([])).toBe(cause)
})

it('stops a silent Maven, and the Java that a wrapper has started', async () => {
  const mvn = installMaven('sleep 600 & echo $! >"$0.tmp"; mv "$0.tmp" "$0.pid"; wait')
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const cause = runMaven([])
  await waitUntil('the pid', () => existsSync(`${mvn}.pid`), 60_000, 10)
  const java = Number(readFileSync(`${mvn}.pid`, 'utf8'))
  vi.advanceTimersByTime(60_000)
  vi.useRealTimers()
  expect(await cause).toBe('no progress for 60 s')
  await expect.poll(() => isAlive(java)).toBe(false)
})

it('stops a download that makes progress at the overall deadline', async () => {
  installMaven('while echo Progress; do sleep 0.05; done')
  expect(await runMaven([], { silenceMs: NEVER_MS, totalMs: 200 })).toBe('not done after 0.2 s')
})

it("keeps only the repository and the network error of Maven's message", () => {
  const output =
    '[\u001b[1;31mERROR\u001b[m] Plugin a:b:1 or one of its dependencies could not be resolved: Could not transfer artifact a:b:pom:1 ' +
    'from/to mirror (http://127.0.0.1:1/): transfer failed for http://127.0.0.1:1/a/b/1/b-1.pom: Connection refused -> \u001b[1m[Help 1]\u001b[m'
  expect(causeIn(output)).toBe('repository mirror (http://127.0.0.1:1/): Connection refused')
})
