/** The testbed's clean-up where /proc cannot be read, as on macOS. Needs `ps`. */
import { spawn } from 'node:child_process'
import { expect, it, onTestFinished } from 'vitest'
import { isAlive } from '../../../testbed/helpers/process-identity.ts'
import { runOrThrow } from '../../../testbed/helpers/run.ts'

const IDENTITY = new URL('../../../testbed/helpers/process-identity.ts', import.meta.url).href

/** Runs the code in a new process, and returns its output. The code has a running `server`'s pid. */
async function withoutProc(code: string): Promise<{ readonly output: string; readonly isServerAlive: boolean }> {
  const server = spawn('sleep', ['600'], { stdio: 'ignore' })
  onTestFinished(() => void server.kill())
  const program = `
    import fs from 'node:fs'
    import { syncBuiltinESMExports } from 'node:module'
    const { readFileSync } = fs
    fs.readFileSync = (path, ...rest) => readFileSync(String(path).startsWith('/proc/') ? '/no/proc' : path, ...rest)
    syncBuiltinESMExports()
    const { hasExited, identify, killNow, parentOf } = await import(${JSON.stringify(IDENTITY)})
    const server = ${server.pid}
    ${code}`
  const output = await runOrThrow(process.execPath, ['--input-type=module', '-e', program], 60_000)
  return { output: output.trim(), isServerAlive: isAlive(server.pid ?? 0) }
}

const print = (value: string): string => `process.stdout.write(String(${value}))`

it.each([
  ['kills its server', `const it = identify(server); killNow([it]); ${print('hasExited(it)')}`, 'true', false],
  [
    'spares a process that has reused the pid',
    `const it = { pid: server, startTime: 'Thu Jan 1 00:00:00 1970' }; killNow([it]); ${print('hasExited(it)')}`,
    'true',
    true,
  ],
  [
    'neither kills a process nor takes it for exited if ps fails',
    `const it = identify(server); process.env.PATH = '/no/ps'; killNow([it]); ${print('hasExited(it)')}`,
    'false',
    true,
  ],
  ['finds the parent', print('parentOf(server) === process.ppid'), 'true', true],
])('without /proc, the testbed %s', async (_, code, output, isServerAlive) => {
  expect(await withoutProc(code)).toEqual({ output, isServerAlive })
})
