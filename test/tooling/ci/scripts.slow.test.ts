/** The shell scripts of .ci/run, in a temporary directory and with scripts in place of Debian's programs. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { beforeEach, describe, expect, it } from 'vitest'

let root: string

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'ci-scripts-'))
  return () => rmSync(root, { recursive: true })
})

function write(path: string, script: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
}

const read = (path: string): string => readFileSync(join(root, path), 'utf8')

function run(script: string, ...args: string[]) {
  const env = { PATH: `${root}/bin:${process.env['PATH']}`, POLICY_RC_D: join(root, 'sbin/policy-rc.d') }
  return spawnSync(resolve(script), args, { cwd: root, env, encoding: 'utf8', timeout: 60_000 })
}

describe.runIf(process.platform === 'linux')('apt-install.sh', () => {
  function install(ending: string): number | null {
    mkdirSync(join(root, 'sbin'), { recursive: true })
    write('bin/apt-get', `[ "$1" = install ] || exit 0; "$POLICY_RC_D"; echo $? >policy.txt; ${ending}`)
    write(
      'bin/dpkg-query',
      'case "$*" in --show*old) printf installed;; --list*) echo "/lib/systemd/system/$2.service";; esac',
    )
    write('bin/systemctl', 'echo "$*" >>systemctl.txt')
    return run('scripts/apt-install.sh', 'old', 'new').status
  }

  const endings = [
    ['succeeds', 'exit 0', 0],
    ['fails', 'exit 100', 100],
    ['is interrupted', 'kill $PPID', 1],
  ] as const

  it.each(endings)('forbids starts, and leaves no policy if apt-get %s', (_, ending, code) => {
    expect(install(ending)).toBe(code)
    expect(read('policy.txt')).toBe('101\n')
    expect(readdirSync(join(root, 'sbin'))).toEqual([])
  })

  it.each(endings)("forbids starts, and restores the machine's policy if apt-get %s", (_, ending, code) => {
    write('sbin/policy-rc.d', 'exit 0')
    expect(install(ending)).toBe(code)
    expect(read('policy.txt')).toBe('101\n')
    expect(readdirSync(join(root, 'sbin'))).toEqual(['policy-rc.d'])
    expect(read('sbin/policy-rc.d')).toBe('#!/bin/sh\nexit 0\n')
  })

  it('restores the policy that a killed run has moved aside', () => {
    write('sbin/policy-rc.d', 'exit 0')
    expect(install('kill -KILL $PPID')).toBe(null)
    expect(install('exit 0')).toBe(0)
    expect(read('sbin/policy-rc.d')).toBe('#!/bin/sh\nexit 0\n')
  })

  it('disables the services of new packages only', () => {
    install('exit 0')
    expect(read('systemctl.txt')).toBe('--quiet disable new.service\n')
  })
})

describe.runIf(process.platform === 'linux')('in-copy.sh', () => {
  it('runs the command in a real path with spaces, passes on its exit code, and removes the copy', () => {
    const copied = ['.ci/run', 'dist/main.js', 'node_modules/.bin/tool', 'node_modules/a/index.js', 'uncommitted.ts']
    for (const path of [...copied, '.git/HEAD', '.ci/results/lock']) write(path, '')
    const { status, stdout } = run('scripts/ci/in-copy.sh', 'sh', '-c', 'pwd -P; find . -type f; exit 7')
    const [directory = '', ...files] = stdout.trimEnd().split('\n')
    expect(directory).toMatch(/\/My Projects \(1\)\/kafka-ha-exporter$/)
    expect(files.sort()).toEqual(copied.map((path) => `./${path}`))
    expect(status).toBe(7)
    expect(existsSync(directory)).toBe(false)
  })
})
