import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { clearLeftovers } from '../../../testbed/servers/ledger.ts'
import { identify, isStillRunning } from '../../../testbed/helpers/process-identity.ts'
import { run } from '../../../testbed/helpers/run.ts'
import { PermanentFailure, waitUntil, withDeadline } from '../../../testbed/helpers/wait.ts'

let root: string

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'processes-test-'))
})

afterEach(() => rmSync(root, { recursive: true }))

describe('run', () => {
  test('returns the exit code and both streams', async () => {
    const script = 'process.stdout.write("a"); process.stderr.write("b"); process.exitCode = 3'
    expect(await run(process.execPath, ['-e', script], { deadlineMs: 10_000 })).toEqual({
      code: 3,
      stdout: 'a',
      stderr: 'b',
    })
  })

  test('kills a program at the deadline, and names it in the error', async () => {
    await expect(run(process.execPath, ['-e', 'setInterval(() => 0, 1000)'], { deadlineMs: 50 })).rejects.toThrow(
      /setInterval.*not done after 0\.05 s/,
    )
  })

  test('rejects for a program that is not there', async () => {
    await expect(run(join(root, 'nothing'), [], { deadlineMs: 1_000 })).rejects.toThrow('ENOENT')
  })
})

describe('waitUntil', () => {
  test('retries after false and after an error', async () => {
    const answers = [() => false, () => Promise.reject(new Error('refused')), () => true]
    await expect(waitUntil('x', () => answers.shift()?.() ?? false, 5_000, 1)).resolves.toBeUndefined()
  })

  test('names what was waited for and the last error', async () => {
    await expect(waitUntil('zk1 to serve', () => Promise.reject(new Error('refused')), 10, 1)).rejects.toThrow(
      'zk1 to serve: not within 0.01 s: refused',
    )
  })

  test('stops immediately on a permanent failure', async () => {
    const question = (): never => {
      throw new PermanentFailure('ended')
    }
    await expect(waitUntil('x', question, 60_000)).rejects.toThrow('ended')
  })
})

test('withDeadline', async () => {
  await expect(withDeadline('x', Promise.resolve(1), 1_000)).resolves.toBe(1)
  await expect(withDeadline('x', new Promise(() => undefined), 10)).rejects.toThrow('x: not done after 0.01 s')
})

describe.skipIf(!existsSync('/proc/self/stat'))('leftovers', () => {
  const DEAD = { pid: 999_999_999, startTime: '1' }

  function leftover(owner: unknown, processes: unknown[]): string {
    const directory = join(root, `kafka-ha-testbed-1-${Math.random()}`)
    mkdirSync(directory)
    writeFileSync(join(directory, 'owner.json'), JSON.stringify(owner))
    writeFileSync(
      join(directory, 'processes.jsonl'),
      processes.map((identity) => `${JSON.stringify(identity)}\n`).join(''),
    )
    return directory
  }

  test('the processes and the directory of a dead owner are removed', () => {
    const child = spawn('sleep', ['60'], { stdio: 'ignore' })
    const identity = identify(child.pid ?? 0)
    const directory = leftover(DEAD, [identity])
    expect(clearLeftovers(root)).toEqual([directory])
    expect(isStillRunning(identity)).toBe(false)
    expect(existsSync(directory)).toBe(false)
  })

  test('a pid that was reused by another process is left alone', () => {
    const { pid } = process
    leftover(DEAD, [{ pid, startTime: '1' }])
    expect(clearLeftovers(root)).toHaveLength(1)
    expect(isStillRunning(identify(pid))).toBe(true)
  })

  test('a partial last line is ignored', () => {
    const directory = leftover(DEAD, [])
    writeFileSync(join(directory, 'processes.jsonl'), '{"pid":99')
    expect(clearLeftovers(root)).toEqual([directory])
  })

  test('a directory with a running owner, or without an owner, is kept', () => {
    const owned = leftover(identify(process.pid), [])
    const kept = leftover(DEAD, [])
    rmSync(join(kept, 'owner.json'))
    expect(clearLeftovers(root)).toEqual([])
    expect([existsSync(owned), existsSync(kept)]).toEqual([true, true])
    expect(readFileSync(join(owned, 'owner.json'), 'utf8')).toContain(`${process.pid}`)
  })
})
