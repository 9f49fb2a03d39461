import { expect, it, onTestFinished, vi } from 'vitest'
import {
  apiFailure,
  type ApiFailure,
  type ApiResult,
  type KubernetesClient,
} from '../../../src/collect/kubernetes/client.ts'
import { watch } from '../../../src/collect/kubernetes/watch.ts'

const object = (name: string, resourceVersion = '1') => ({ metadata: { name, resourceVersion } })
const page = (names: readonly string[], next = ''): ApiResult<unknown> => ({
  ok: true,
  value: { metadata: { resourceVersion: '5', continue: next }, items: names.map((name) => object(name)) },
})

/** Plays a minute. The last page repeats, and a watch beyond `streams` stays open. Returns all that happened. */
async function play(pages: ApiResult<unknown>[], streams: (unknown[] | ApiFailure)[]): Promise<readonly string[]> {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const seen: string[] = []
  const parameter = (path: string, name: string): string => new URLSearchParams(path.split('?')[1]).get(name) ?? '-'
  const client: KubernetesClient = {
    text: () => expect.fail(),
    namespace: 'kafka',
    now: Date.now,
    request(_, path) {
      if (parameter(path, 'limit') !== '100') seen.push(`limit ${parameter(path, 'limit')}`)
      seen.push(`page ${parameter(path, 'continue')}`)
      return Promise.resolve((pages.length > 1 ? pages.shift() : pages[0]) ?? page([]))
    },
    stream(path, { onAccepted }, onItem) {
      seen.push(`watch ${parameter(path, 'resourceVersion')}`)
      const events = streams.shift()
      if (events !== undefined && !Array.isArray(events)) return Promise.resolve(events)
      onAccepted?.()
      if (events === undefined) return new Promise(() => undefined)
      return Promise.resolve(events.map(onItem).at(-1) ?? { ok: true, value: undefined })
    },
  }
  const watcher: Parameters<typeof watch<string>>[3] = {
    select: (raw) => (raw as ReturnType<typeof object>).metadata.name,
    onList: (names) => seen.push(`list ${names.join()}`),
    onEvent: (name, isDeleted) => seen.push(`${isDeleted ? 'deleted' : 'changed'} ${name}`),
    onResumed: () => seen.push('resumed'),
    onFailure: ({ detail }) => seen.push(detail),
  }
  void watch(client, '/pods', {}, watcher, new AbortController().signal)
  await vi.advanceTimersByTimeAsync(60_000)
  return seen
}

it('lists in pages, and resumes each watch at the last event or bookmark', async () => {
  const seen = await play(
    [page(['a'], 'more'), page(['b'])],
    [[{ type: 'DELETED', object: object('a', '6') }], [{ type: 'BOOKMARK', object: object('', '9') }]],
  )
  expect(seen).toEqual(['page -', 'page more', 'list a,b', 'watch 5', 'deleted a', 'watch 6', 'watch 9'])
})

it('lists again after 410 Gone, and reports only a repeated one', async () => {
  const gone = [{ type: 'ERROR', object: { code: 410, message: 'too old' } }]
  const round = ['page -', 'list a', 'watch 5']
  expect(await play([page(['a'])], [gone, gone])).toEqual([...round, ...round, 'too old', ...round])
})

it('reports no list of which a page is missing', async () => {
  const seen = await play([page(['a'], 'more'), apiFailure('reset'), page(['b'])], [])
  expect(seen).toEqual(['page -', 'page more', 'reset', 'page -', 'list b', 'watch 5'])
})

it('retries less often if it lacks the permission', async () => {
  const seen = await play([apiFailure('forbidden', 403)], [])
  expect(seen.filter((step) => step === 'forbidden')).toHaveLength(7)
})

/** A 429 response whose wait is so long that only one wait fits into the minute that a test plays. */
const busy = { ...apiFailure('busy', 429), retryAfterMs: 31_000 }

it('resumes a watch after 429, without a new list', async () => {
  const seen = await play([page(['a'])], [[{ type: 'BOOKMARK', object: object('', '9') }], busy])
  expect(seen).toEqual(['page -', 'list a', 'watch 5', 'watch 9', 'busy', 'watch 9', 'resumed'])
})

it('continues a list at the refused page', async () => {
  const seen = await play([page(['a'], 'more'), busy, page(['b'])], [])
  expect(seen).toEqual(['page -', 'page more', 'busy', 'page more', 'list a,b', 'watch 5'])
})

it.each([
  ['429', busy],
  ['503', { ...busy, status: 503 }],
  ['an event', [{ type: 'ERROR', object: { code: 429, message: 'busy', details: { retryAfterSeconds: 31 } } }]],
])('waits for as long as %s asks', async (_, refusal) => {
  const seen = await play([page([])], [refusal, refusal, refusal])
  expect(seen.filter((step) => step.startsWith('watch'))).toHaveLength(2)
})

it('asks for smaller pages if one is too large, and fails only at a single object', async () => {
  const large = { ...apiFailure('large'), isTooLarge: true } as const
  const steps = async (pages: ApiResult<unknown>[]) => (await play(pages, [])).filter((step) => step !== 'page -')
  expect(await steps([large, page(['a'])])).toEqual(['limit 20', 'list a', 'watch 5'])
  expect((await steps([large])).slice(0, 4)).toEqual(['limit 20', 'limit 4', 'limit 1', 'large'])
})

it('bounds the objects that pages and events add', async () => {
  const names = Array<string>(200_000).fill('')
  expect(await play([page(names, 'more'), page(['a'])], [])).toContain('the list is too long')
  expect(await play([page(names)], [[{ type: 'ADDED', object: object('a') }]])).toContain('the list is too long')
})
