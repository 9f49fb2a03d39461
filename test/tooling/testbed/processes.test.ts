import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { clearLeftovers } from '../../../testbed/servers/ledger.ts'
import { identify, isStillRunning } from '../../../testbed/helpers/process-identity.ts'

let root: string

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'processes-test-'))
})

afterEach(() => rmSync(root, { recursive: true }))

describe('leftovers', () => {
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
