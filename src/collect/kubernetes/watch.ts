/**
 * Follows a collection of Kubernetes objects: lists it in pages, watches it, and lists it again after a failure.
 * After 429 Too Many Requests it waits and continues where it was, because a list would add to the server's load.
 */
import * as z from 'zod'
import { pause } from '../net/deadline.ts'
import { apiFailure, retryAfter, type ApiFailure, type ApiResult, type KubernetesClient } from './client.ts'

/** The callbacks must not throw. */
export interface Watcher<Item> {
  /** Reduces an object to what is kept of it. Undefined skips the object. */
  select(object: unknown): Item | undefined
  /** The whole collection. It replaces all that was reported before, and means that an earlier failure is over. */
  onList(items: readonly Item[]): void
  onEvent(item: Item, isDeleted: boolean): void
  /** Called when the list or the watch fails. Changes are missed until the next `onList` or `onResumed`. */
  onFailure(failure: ApiFailure): void
  /** Called when the watch continues after a failure. The changes that were missed follow as events. */
  onResumed?(): void
}

type Query = Readonly<Record<string, string>>

const pageSize = 100
const maxPages = 2_000
/**
 * The most objects in a collection. The limit also applies if the collection grows by watch events, or if the server
 * ignores the page size.
 */
const maxItems = pageSize * maxPages
const pageTimeoutMs = 10_000
/**
 * The API server ends each watch after this time. Without events, that regular end is the only evidence that the
 * connection is still alive.
 */
const watchSeconds = 30
const watchTimeoutMs = (watchSeconds + 5) * 1_000
const minPauseMs = 500
const maxPauseMs = 4_000
/**
 * The longest back-off after a missing permission or an oversized list. It is longer, because these rarely change, and
 * each attempt puts load on the API server.
 */
const maxLastingPauseMs = 30_000

const pageSchema = z.object({
  metadata: z.object({ resourceVersion: z.string(), continue: z.string().optional() }),
  items: z.array(z.unknown()).nullable(),
})
const eventSchema = z.object({ type: z.string(), object: z.unknown() })
const versioned = z.object({ metadata: z.object({ resourceVersion: z.string() }) })
const errorSchema = z.object({
  code: z.number(),
  message: z.string(),
  details: z.object({ retryAfterSeconds: z.number().optional() }).optional(),
})
const tooLong = apiFailure('the list is too long')

/** Resolves when `signal` is aborted. */
export async function watch<Item>(
  client: KubernetesClient,
  path: string,
  query: Query,
  watcher: Watcher<Item>,
  signal: AbortSignal,
): Promise<void> {
  const urlOf = (more: Query): string => `${path}?${new URLSearchParams({ ...query, ...more }).toString()}`
  let failures = 0
  let size = 0

  async function backOff(failure: ApiFailure): Promise<void> {
    watcher.onFailure(failure)
    const isLasting = failure.status === 403 || failure.isTooLarge === true || failure === tooLong
    const ownMs = Math.min(minPauseMs * 2 ** failures++, isLasting ? maxLastingPauseMs : maxPauseMs)
    await pause(Math.max(ownMs, failure.retryAfterMs ?? 0) * (1 + Math.random() / 4), signal)
  }

  /** Returns the version of the list. */
  async function list(): Promise<ApiResult<string>> {
    const items: Item[] = []
    let next = ''
    let limit = pageSize
    for (let pages = 0; pages < maxPages; pages++) {
      const url = urlOf({ limit: String(limit), ...(next !== '' && { continue: next }) })
      const response = await client.request('GET', url, { timeoutMs: pageTimeoutMs, signal })
      if (!response.ok) {
        if (response.status === 429) await backOff(response)
        else if (response.isTooLarge === true && limit > 1) limit = Math.ceil(limit / 5)
        else return response
        continue
      }
      const page = pageSchema.safeParse(response.value).data
      if (page === undefined) return apiFailure('the response is not a list')
      if (items.length + (page.items?.length ?? 0) > maxItems) return tooLong
      for (const object of page.items ?? []) {
        const item = watcher.select(object)
        if (item !== undefined) items.push(item)
      }
      next = page.metadata.continue ?? ''
      if (next !== '') continue
      size = items.length
      watcher.onList(items)
      return { ok: true, value: page.metadata.resourceVersion }
    }
    return tooLong
  }

  async function follow(listVersion: string): Promise<ApiFailure> {
    let resourceVersion = listVersion
    const onItem = (line: unknown): ApiFailure | undefined => {
      const { type, object } = eventSchema.safeParse(line).data ?? {}
      const version = versioned.safeParse(object).data?.metadata.resourceVersion
      if (type === 'ERROR' || version === undefined) {
        const error = errorSchema.safeParse(object).data
        const failure = apiFailure(error?.message ?? 'the response is not a watch event', error?.code)
        return { ...failure, retryAfterMs: retryAfter(error?.details?.retryAfterSeconds) }
      }
      size += Number(type === 'ADDED') - Number(type === 'DELETED')
      if (size > maxItems) return tooLong
      resourceVersion = version
      const item = type === 'BOOKMARK' ? undefined : watcher.select(object)
      if (item !== undefined) watcher.onEvent(item, type === 'DELETED')
      return undefined
    }
    let isInterrupted = false
    const onAccepted = (): void => {
      if (isInterrupted) watcher.onResumed?.()
    }
    for (;;) {
      const earliestNext = pause(minPauseMs, signal)
      const timeoutSeconds = String(watchSeconds)
      const url = urlOf({ watch: 'true', allowWatchBookmarks: 'true', resourceVersion, timeoutSeconds })
      const result = await client.stream(url, { timeoutMs: watchTimeoutMs, signal, onAccepted }, onItem)
      isInterrupted = !result.ok
      if (result.ok) failures = 0
      else if (result.status === 429) await backOff(result)
      else return result
      await earliestNext
    }
  }

  for (;;) {
    const listed = await list()
    const failure = listed.ok ? await follow(listed.value) : listed
    if (signal.aborted) return
    // After a first 410 Gone, list again without reporting a failure. It is routine: the API server no longer has the
    // changes since our resource version.
    if (failure.status === 410 && failures === 0) failures++
    else await backOff(failure)
  }
}
