import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { KafkaTools, onlyIf } from '../../../src/wording/commands.ts'
import { shellLines } from '../../../src/answers/risks/shell-lines.ts'

const tools = new KafkaTools(undefined, ['[::1]:9092'])

it('gives each statement a line, and indents nested blocks', () => {
  expect(shellLines(onlyIf(['a', 'b'], 'for t in x y; do c "$t"; d || break; done'))).toEqual([
    'if a &&',
    '    b; then',
    '  for t in x y; do',
    '    c "$t"',
    '    d || break',
    '  done',
    'else',
    "  echo 'Not safe now: run check again.'",
    '  false',
    'fi',
  ])
})

const fakeTools = `
kafka-configs.sh() { printf '%s\\n' "$7"; }
kafka-topics.sh() { echo 'Elr: '; }
kafka-reassign-partitions.sh() { echo "$4 is complete"; }`
const names = ['a; b', "it's; do x", 'a && b', '; then ', '\\', 'done']
const setAll = tools.setTopicConfig(names, 'a=b')

it.each([
  ['names with separators', setAll, 'a; b\n'],
  ['conditions that hold', onlyIf([tools.isReassigned("it's; a.json", 1), tools.hasNoElr()], setAll), "it's; do x\n"],
  ['a condition that fails', onlyIf([tools.isReassigned('a.json', 2), tools.hasNoElr()], setAll), 'Not safe now'],
  ['the wait for a reassignment', tools.awaitReassignment('a; b.json', 1), 'a; b.json is complete\n0'],
])('the lines can be pasted: %s', (_, command, output) => {
  const run = (script: string): string =>
    execFileSync('bash', { input: `${fakeTools}\n${script}\necho $?`, encoding: 'utf8' })
  const lines = shellLines(command)
  expect(lines.length).toBeGreaterThan(2)
  expect(run(lines.join('\n'))).toBe(run(command))
  expect(run(command)).toContain(output)
})
