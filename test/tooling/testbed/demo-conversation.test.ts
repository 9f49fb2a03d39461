import { PassThrough } from 'node:stream'
import { afterEach, expect, it, vi } from 'vitest'
import { openConversation } from '../../../testbed/demo/conversation.ts'
import type { Session } from '../../../testbed/demo/session.ts'
import { rolesOf } from '../../../testbed/servers/units.ts'

afterEach(() => void vi.useRealTimers())

/** The kinds of the commands that run for this input, which is not a terminal. */
async function commandsFor(input: PassThrough, tour = () => Promise.resolve(true)): Promise<readonly string[]> {
  const kinds: string[] = []
  const conversation = openConversation({ input, output: new PassThrough() }, ({ kind }) => {
    kinds.push(kind)
    return kind === 'tour' ? tour() : Promise.resolve(kind !== 'quit')
  })
  const session = {
    cluster: { roles: rolesOf('zookeeper') },
    watch: { settle: () => Promise.resolve() },
    say: conversation.say,
    signal: new AbortController().signal,
  }
  await conversation.hold(session as unknown as Session).finally(() => conversation.close())
  return kinds
}

it.each([
  ['', ['tour']],
  ['\ny\n', ['tour']],
  ['kill kafka1\nstatus', ['act', 'status']],
])('the piped input %j runs %j', async (text, kinds) => {
  expect(await commandsFor(new PassThrough().end(text))).toEqual(kinds)
})

it('a pipe that stays open and silent gets the tour, and the demo exits', async () => {
  vi.useFakeTimers()
  const kinds = commandsFor(new PassThrough())
  await vi.advanceTimersByTimeAsync(5_000)
  expect(await kinds).toEqual(['tour'])
})

it('quit does not wait for an unattended tour', async () => {
  vi.useFakeTimers()
  const input = new PassThrough()
  const kinds = commandsFor(input, () => new Promise(() => undefined))
  await vi.advanceTimersByTimeAsync(5_000)
  input.write('quit\n')
  expect(await kinds).toEqual(['tour', 'quit'])
})

it('an unattended tour that fails fails the demo', async () => {
  await expect(commandsFor(new PassThrough().end(), () => Promise.reject(new Error('no recovery')))).rejects.toThrow(
    'no recovery',
  )
})
