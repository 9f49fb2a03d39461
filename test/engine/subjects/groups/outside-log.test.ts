import { expect, it } from 'vitest'
import { commandsFor } from '../../../../src/wording/group-diagnosis.ts'
import { wordingOf } from '../../../../src/answers/status/groups.ts'
import { Story } from './story.ts'

const overtaken = (): Story => new Story().run(60).stop().run(300).set({ start: 10_200 }, 1).run(30)

it.each([
  ['a commit is before the log start', overtaken, true, ['orders:1']],
  ['that has lasted for days', () => overtaken().run(2 * 86_400, 86_400), true, ['orders:1']],
  ['the group has moved on', () => overtaken().resume().run(30), false, []],
  [
    'a commit is beyond the log end',
    () => new Story().run(60).stop().set({ end: 50 }, 0).runQuietly(30),
    false,
    ['orders:0'],
  ],
])('the reset to the log start if %s', (_, play, isBeforeStart, partitions) => {
  const { verdict = expect.fail(), state } = play()
  const { text, advice } = wordingOf(verdict)
  expect(text.includes('before the log start in partition 1.')).toBe(isBeforeStart)
  expect(advice.includes('until you reset that offset')).toBe(isBeforeStart)
  const commands = commandsFor(verdict.diagnosis, verdict, state)
  expect(commands.map(({ command }) => /--topic=(\S+) --to-earliest --dry-run$/.exec(command)?.[1])).toEqual(partitions)
})
