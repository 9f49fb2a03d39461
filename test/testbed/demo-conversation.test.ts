import { PassThrough } from 'node:stream'
import { afterEach, expect, it, vi } from 'vitest'
import { openConversation } from '../../testbed/demo/conversation.ts'
import type { Session } from '../../testbed/demo/session.ts'
import { rolesOf } from '../../testbed/units.ts'

afterEach(() => void vi.useRealTimers())

/** The kinds of the commands that run for this input, which is not a terminal. */
async function commandsFor(input: PassThrough, failure?: Error): Promise<readonly string[]> {
  const kinds: string[] = []
  const conversation = openConversation({ input, output: new PassThrough() }, ({ kind }) => {
    kinds.push(kind)
    return failure ? Promise.reject(failure) : Promise.resolve(true)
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

it('an unattended tour that fails fails the demo', async () => {
  await expect(commandsFor(new PassThrough().end(), new Error('no recovery'))).rejects.toThrow('no recovery')
})
