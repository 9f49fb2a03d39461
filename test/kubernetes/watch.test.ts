import { expect, it, onTestFinished, vi } from 'vitest'
import { apiFailure, type ApiResult, type KubernetesClient } from '../../src/kubernetes/client.ts'
import { watch } from '../../src/kubernetes/watch.ts'

const object = (name: string, resourceVersion = '1') => ({ metadata: { name, resourceVersion } })
const page = (names: readonly string[], next = ''): ApiResult<unknown> => ({
  ok: true,
  value: { metadata: { resourceVersion: '5', continue: next }, items: names.map((name) => object(name)) },
})

/** Plays a minute. The last page repeats, and a watch beyond `streams` stays open. Returns all that happened. */
async function play(pages: ApiResult<unknown>[], streams: (readonly unknown[])[]): Promise<readonly string[]> {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const seen: string[] = []
  const parameter = (path: string, name: string): string => new URLSearchParams(path.split('?')[1]).get(name) ?? '-'
  const client: KubernetesClient = {
    namespace: 'kafka',
    now: Date.now,
    request(_, path) {
      seen.push(`page ${parameter(path, 'continue')}`)
      return Promise.resolve((pages.length > 1 ? pages.shift() : pages[0]) ?? page([]))
    },
    stream(path, _, onItem) {
      seen.push(`watch ${parameter(path, 'resourceVersion')}`)
      const events = streams.shift()
      if (events === undefined) return new Promise(() => undefined)
      return Promise.resolve(events.map(onItem).at(-1) ?? { ok: true, value: undefined })
    },
  }
  const watcher: Parameters<typeof watch<string>>[3] = {
    select: (raw) => (raw as ReturnType<typeof object>).metadata.name,
    onList: (names) => seen.push(`list ${names.join()}`),
    onEvent: (name, isDeleted) => seen.push(`${isDeleted ? 'deleted' : 'changed'} ${name}`),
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

it('slows down without the rights', async () => {
  const seen = await play([apiFailure('forbidden', 403)], [])
  expect(seen.filter((step) => step === 'forbidden')).toHaveLength(7)
})
