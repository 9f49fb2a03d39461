import { describe, expect, it } from 'vitest'
import { expandArgumentFiles } from '../../../src/config/input/argument-files.ts'
import { startedAs } from '../../../src/model/helpers/program.ts'

type Files = Readonly<Record<string, string>>

function expand(argv: readonly string[], files: Files, name = 'kafka-ha-exporter') {
  const readFile = (path: string) => {
    if (files[path] === undefined) throw Object.assign(new Error('absent'), { code: 'ENOENT' })
    return Buffer.from(files[path])
  }
  return expandArgumentFiles(argv, readFile, startedAs(`/bin/${name}`))
}

describe('@FILE', () => {
  it.each<[why: string, text: string, flags: string[]]>([
    ['skips comments and blank lines', '# a\n\n  \n--tls.enabled\n', ['--tls.enabled']],
    ['keeps spaces and # in a value', '--sasl.password=a #b \r\n', ['--sasl.password=a #b ']],
    [
      'takes a value from the next line',
      '--kafka.server\nb\n--tls.enabled\nfalse',
      ['--kafka.server', 'b', '--tls.enabled', 'false'],
    ],
    ['may name another file', '@inner\n--help', ['--no-tls.enabled', '--help']],
    ['may be empty', '', []],
  ])('%s', (_, text, flags) => {
    expect(expand(['--sasl.enabled', '@f', 'last'], { f: text, inner: '--no-tls.enabled' })).toEqual({
      flags: ['--sasl.enabled', ...flags, 'last'],
    })
  })

  it.each([
    ['kafka-ha-exporter', ['--sasl.password', '@f'], ['--sasl.password', '@f']],
    ['kafka_exporter', ['--sasl.password', '@f'], ['--sasl.password', 'hunter2']],
    ['kafka_exporter', ['--sasl.password=@f'], ['--sasl.password=@f']],
  ])('as a value, for %s %j', (name, argv, flags) => {
    expect(expand(argv, { f: 'hunter2\n' }, name)).toEqual({ flags })
  })

  it.each<[why: string, word: string, text: string, problem: string]>([
    ['no name', '@', '', 'needs the name of a file'],
    ['an absent file', '@/etc/flags', '', 'cannot read "/etc/flags": no such file'],
    ['the rest of a password', '@hunter2', '', 'cannot read the file: no such file'],
    ['a password file', '@f', 'hunter2', 'line 1 of "f": not a known flag'],
    ['a password that looks like a flag', '@f', '#\n--hunter2', 'line 2 of "f": not a known flag'],
    ['a flag and its value with a space', '@f', '--sasl.password hunter2', 'one --FLAG=VALUE on each line'],
    ['a file that names itself', '@f', '@f\n@f', 'more than 16 files'],
    ['a huge file', '@f', '#'.repeat(2 ** 20 + 1), 'larger than 1 MiB'],
    ['a huge line', '@f', `--sasl.password=${'hunter2'.repeat(10_000)}`, 'longer than 64 KiB'],
    ['too many lines', '@f', '--kafka.server=b\n'.repeat(50_000), 'more than 1000 arguments'],
    ['binary data', '@f', '--sasl.password=hunter2\0', 'is not UTF-8 text'],
  ])('refuses %s without quoting it', (_, word, text, problem) => {
    const refusal = expand([word], { f: text })
    expect(refusal).toEqual({ problem: expect.stringContaining(problem) as string })
    expect(JSON.stringify(refusal)).not.toContain('hunter2')
  })
})
