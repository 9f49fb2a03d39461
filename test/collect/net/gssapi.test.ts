import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { authenticate, kerberosAuthenticator } from '../../../src/collect/net/gssapi.ts'

/**
 * These tests use fake `kinit` and `kvno` scripts, which print the messages of MIT Kerberos 1.20 and record their
 * arguments. test/suites/integration/kerberos.test.ts uses the real programs and a real KDC.
 */
const environment = { ...process.env }
let directory = ''
let now = 0
let seen = 0
let exitListeners: readonly ((code: number) => void)[] = []
let runningPrograms = 0

function countProgram(message: unknown): void {
  runningPrograms++
  ;(message as { process: NodeJS.EventEmitter }).process.once('close', () => runningPrograms--)
}

beforeEach(() => {
  subscribe('child_process', countProgram)
  exitListeners = process.listeners('exit')
  directory = mkdtempSync(join(tmpdir(), 'gssapi-'))
  writeFileSync(join(directory, 'calls'), '')
  seen = 0
  for (const program of ['kinit', 'kvno']) {
    const path = join(directory, program)
    // The ticket cache is the second argument.
    writeFileSync(
      path,
      `#!/bin/sh\necho ${program} "$@" >> "${directory}/calls"\n. "${directory}/${program}.says"\n: > "$2"\n`,
    )
    chmodSync(path, 0o755)
    setError(program, '')
  }
  process.env['PATH'] = `${directory}${delimiter}${environment['PATH'] ?? ''}`
  now = performance.now()
  vi.spyOn(performance, 'now').mockImplementation(() => now)
})
afterEach(async () => {
  // A renewal continues in the background. It would find the next test's programs on PATH and write into their
  // directory.
  await eventually(() => expect(runningPrograms).toBe(0))
  unsubscribe('child_process', countProgram)
  vi.restoreAllMocks()
  for (const remove of process.listeners('exit').filter((listener) => !exitListeners.includes(listener))) {
    process.off('exit', remove)
    remove(0)
  }
  for (const name of ['PATH', 'KRB5_CONFIG', 'KRB5CCNAME', 'KRB5_CLIENT_KTNAME']) {
    if (environment[name] === undefined) Reflect.deleteProperty(process.env, name)
    else process.env[name] = environment[name]
  }
  rmSync(directory, { recursive: true })
})

function setError(program: string, text: string): void {
  writeFileSync(join(directory, `${program}.says`), text === '' ? ':' : `echo "${program}: ${text}" >&2; exit 1`)
}

/** Returns the program invocations since the previous call, without the cache paths. */
function calls(): readonly string[] {
  // The file is not truncated, because a program may have opened it without having written yet.
  const lines = readFileSync(join(directory, 'calls'), 'utf8').split('\n').slice(seen, -1)
  seen += lines.length
  return lines.map((line) => line.replace(/ -c \S+/, ''))
}

const user = { principal: 'me@R', password: undefined, keytab: '/k', service: 'kafka', configPath: '' }
/** Stands in for the native package's `step`, which turns a ticket into a token. */
const step = vi.fn(() => Promise.resolve('token'))
const load = () => Promise.resolve({ GSS_MECH_OID_KRB5: 9, initializeClient: () => Promise.resolve({ step }) } as never)
const after = (minutes: number): void => void (now += minutes * 60_000)
/** The timeout is long because a busy machine starts child processes late. */
const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 60_000 })
const errorOf = (authenticator: Promise<unknown>): Promise<string> =>
  authenticator.then(
    () => 'nothing',
    (error: unknown) => (error as Error).message,
  )

describe('Kerberos authentication', () => {
  it('requests one ticket-granting ticket, and one service ticket for each broker', async () => {
    const authenticator = kerberosAuthenticator(user, load)
    await Promise.all([authenticator('a'), authenticator('a'), authenticator('b')])
    await authenticator('a')
    expect([...calls()].sort()).toEqual(['kinit -k -t /k me@R', 'kvno -S kafka -- a', 'kvno -S kafka -- b'])
  })

  it('renews all tickets long before they expire, and uses the old tickets meanwhile', async () => {
    const authenticator = kerberosAuthenticator(user, load)
    await authenticator('a')
    calls()
    after(16)
    await authenticator('a')
    const made: string[] = []
    await eventually(() => {
      made.push(...calls())
      expect(made).toEqual(['kinit -k -t /k me@R', 'kvno -S kafka -- a'])
    })
  })

  it.each(['kinit', 'kvno'])('keeps using the old tickets if the KDC is unreachable for %s', async (program) => {
    const authenticator = kerberosAuthenticator(user, load)
    await authenticator('a')
    setError(program, "Cannot contact any KDC for realm 'R' while getting initial credentials")
    for (let i = 0; i < 5; i++) {
      after(16)
      await authenticator('a')
    }
    expect(await errorOf(authenticator('b'))).toContain("Cannot contact any KDC for realm 'R': check that the KDC")
  })

  it('retries a rejected password after 15 minutes, and an unreachable KDC after seconds', async () => {
    const authenticator = kerberosAuthenticator({ ...user, password: { reveal: () => 'secret' } }, load)
    let tries = 0
    const triedAfter = async (minutes: number, times: number): Promise<void> => {
      after(minutes)
      await errorOf(authenticator('a'))
      await eventually(() => expect((tries += calls().filter((call) => call === 'kinit me@R').length)).toBe(times))
      // Until the renewal has finished, authentication fails with the previous error.
      await eventually(async () => expect(await errorOf(authenticator('a'))).toContain(last))
    }
    let last = 'Password incorrect: correct the password'
    setError('kinit', 'Password incorrect while getting initial credentials')
    await triedAfter(0, 1)
    for (const minutes of [5, 5, 4]) await triedAfter(minutes, 1)
    setError('kinit', 'Cannot contact any KDC')
    last = 'Cannot contact any KDC: check that the KDC'
    await triedAfter(2, 2)
    await triedAfter(0.2, 3)
  })

  it('retries quickly after an error that cannot lock the account', async () => {
    const authenticator = kerberosAuthenticator(user, load)
    setError('kinit', "Key table file '/k' not found while getting initial credentials")
    expect(await errorOf(authenticator('a'))).toContain('not found')
    setError('kinit', '')
    after(0.2)
    await eventually(async () => expect(await errorOf(authenticator('a'))).toBe('nothing'))
  })

  it('reports a failed renewal once, while authentication still works', async () => {
    const notRenewed = vi.fn()
    const authenticator = kerberosAuthenticator(user, load, notRenewed)
    await authenticator('a')
    setError('kinit', 'Cannot contact any KDC')
    for (let i = 0; i < 3; i++) {
      after(16)
      await authenticator('a')
      await errorOf(authenticator('b'))
    }
    expect(notRenewed.mock.calls).toEqual([[expect.stringContaining('check that the KDC')]])
  })

  it('points to the clock if a ticket is not yet valid', async () => {
    step.mockRejectedValueOnce(new Error('Ticket not yet valid'))
    expect(await errorOf(kerberosAuthenticator(user, load)('a'))).toBe(
      "Ticket not yet valid: correct this host's clock",
    )
  })

  it('gets new tickets when the old ones have expired', async () => {
    const authenticator = kerberosAuthenticator(user, load)
    await authenticator('a')
    calls()
    step.mockRejectedValueOnce(new Error('Ticket expired'))
    expect(await errorOf(authenticator('a'))).toBe('Ticket expired')
    after(0.2)
    await authenticator('a')
    await eventually(() => expect(calls()).toContain('kinit -k -t /k me@R'))
  })

  it.each([
    [
      'kinit',
      "Client 'me@R' not found in Kerberos database while getting initial credentials",
      'correct --sasl.username',
    ],
    ['kinit', 'Keytab contains no suitable keys for me@R while getting initial credentials', 'klist -k'],
    ['kinit', "Key table file '/k' not found while getting initial credentials", '--sasl.keytab-path'],
    ['kinit', 'Permission denied while getting initial credentials', '--sasl.keytab-path'],
    ['kinit', 'Clock skew too great while getting initial credentials', "correct this host's clock"],
    ['kinit', 'Password has expired while getting initial credentials', 'give the user a new password'],
    ['kinit', "Client's credentials have been revoked while getting initial credentials", 'have the account unlocked'],
    [
      'kvno',
      'Server kafka/a@R not found in Kerberos database while getting credentials for kafka/a@R',
      '--sasl.service-name',
    ],
  ])('%s: %s', async (program, text, remedy) => {
    setError(program, text)
    const reason = await errorOf(kerberosAuthenticator(user, load)('a'))
    expect(reason).toContain(`${text.replace(' while getting initial credentials', '')}: `)
    expect(reason).toContain(remedy)
  })

  it('fails if the server sends an empty challenge', async () => {
    const opening = await kerberosAuthenticator(user, load)('a')
    await expect(authenticate(opening, () => Promise.resolve(Buffer.from([255, 255, 255, 255])))).rejects.toThrow(
      'does not accept Kerberos authentication',
    )
  })

  it('names the missing package', async () => {
    const missing = kerberosAuthenticator(user, () => Promise.reject(new Error("Cannot find package 'kerberos'")))
    expect(await errorOf(missing('a'))).toContain('install the npm package kerberos')
    process.env['PATH'] = '/nowhere'
    expect(await errorOf(kerberosAuthenticator(user, load)('a'))).toContain('install krb5-user (Debian)')
  })
})
