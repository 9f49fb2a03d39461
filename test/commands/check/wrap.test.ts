import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { splitCommands, wrapCommand, wrapText } from '../../../src/commands/check/wrap.ts'

const output = (script: string): string => execFileSync('sh', ['-c', script], { encoding: 'utf8' })

it.each([
  `printf '<%s>' --file 'the user'\\''s  plan.json' --name "a b" c\\ d`,
  `for topic in a 'b c'; do printf '<%s>' --entity-name "$topic"; done`,
  `[ "$(echo 'it is complete' | grep -c "is complete")" -eq $((2 - 1)) ] && echo "(all done)" # a comment`,
])('a wrapped command does the same at every width: %s', (command) => {
  for (const width of [1, 25, 50]) {
    const lines = wrapCommand(command, width, '  ')
    expect(lines.length).toBeGreaterThan(1)
    expect(output(lines.join('\n'))).toBe(output(command))
  }
})

it('indents the later lines of a sentence, and splits no word', () => {
  expect(wrapText('If so, set min.insync.replicas now.', 14, '- ')).toEqual([
    '- If so, set',
    '  min.insync.replicas',
    '  now.',
  ])
})

it('takes commands out of their sentences', () => {
  expect(splitCommands('Run `kafka-topics.sh --topic a.b`. Then: `kafka-topics.sh --list`')).toEqual([
    { text: 'Run' },
    { command: 'kafka-topics.sh --topic a.b' },
    { text: 'Then:' },
    { command: 'kafka-topics.sh --list' },
  ])
})
