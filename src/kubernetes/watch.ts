/**
 * Follows a collection of Kubernetes objects: lists it in pages, watches it, and lists it again after any failure.
 */
import * as z from 'zod'
import { deadline } from '../net/deadline.ts'
import { apiFailure, type ApiFailure, type ApiResult, type KubernetesClient } from './client.ts'

/** The callbacks must not throw. */
export interface Watcher<Item> {
  /** Reduces an object to what is kept of it. Undefined skips the object. */
  select(object: unknown): Item | undefined
  /** The whole collection. It replaces all that was reported before, and ends a failure. */
  onList(items: readonly Item[]): void
  onEvent(item: Item, isDeleted: boolean): void
  /** Changes are missed from now until the next `onList`. */
  onFailure(failure: ApiFailure): void
}

type Query = Readonly<Record<string, string>>

const pageSize = 100
const maxPages = 2_000
const pageTimeoutMs = 10_000
/** The API server ends each watch after this time. That is the only sign that a silent connection is still alive. */
const watchSeconds = 30
const watchTimeoutMs = (watchSeconds + 5) * 1_000
const minPauseMs = 500
const maxPauseMs = 4_000
/** Rights are rarely added later, and each refusal is a line in the audit log. */
const maxForbiddenPauseMs = 30_000

const pageSchema = z.object({
  metadata: z.object({ resourceVersion: z.string(), continue: z.string().optional() }),
  items: z.array(z.unknown()).nullable(),
})
const eventSchema = z.object({ type: z.string(), object: z.unknown() })
const versioned = z.object({ metadata: z.object({ resourceVersion: z.string() }) })
const errorSchema = z.object({ code: z.number(), message: z.string() })

/** Resolves when `signal` is aborted. */
export async function watch<Item>(
  client: KubernetesClient,
  path: string,
  query: Query,
  watcher: Watcher<Item>,
  signal: AbortSignal,
): Promise<void> {
  const urlOf = (more: Query): string => `${path}?${new URLSearchParams({ ...query, ...more }).toString()}`
  const pause = (ms: number) => deadline(new Promise<never>(() => undefined), ms, signal)
  let failures = 0

  /** Returns the version of the list. */
  async function list(): Promise<ApiResult<string>> {
    const items: Item[] = []
    let next = ''
    for (let pages = 0; pages < maxPages; pages++) {
      const url = urlOf({ limit: String(pageSize), ...(next !== '' && { continue: next }) })
      const response = await client.request('GET', url, { timeoutMs: pageTimeoutMs, signal })
      if (!response.ok) return response
      const page = pageSchema.safeParse(response.value).data
      if (page === undefined) return apiFailure('the response is not a list')
      items.push(...(page.items ?? []).map((object) => watcher.select(object)).filter((item) => item !== undefined))
      next = page.metadata.continue ?? ''
      if (next !== '') continue
      watcher.onList(items)
      return { ok: true, value: page.metadata.resourceVersion }
    }
    return apiFailure('the list is too long')
  }

  async function follow(listVersion: string): Promise<ApiFailure> {
    let resourceVersion = listVersion
    const onItem = (line: unknown): ApiFailure | undefined => {
      const { type, object } = eventSchema.safeParse(line).data ?? {}
      const version = versioned.safeParse(object).data?.metadata.resourceVersion
      if (type === 'ERROR' || version === undefined) {
        const error = errorSchema.safeParse(object).data
        return apiFailure(error?.message ?? 'the response is not a watch event', error?.code)
      }
      resourceVersion = version
      const item = type === 'BOOKMARK' ? undefined : watcher.select(object)
      if (item !== undefined) watcher.onEvent(item, type === 'DELETED')
      return undefined
    }
    for (;;) {
      const earliestNext = pause(minPauseMs)
      const timeoutSeconds = String(watchSeconds)
      const url = urlOf({ watch: 'true', allowWatchBookmarks: 'true', resourceVersion, timeoutSeconds })
      const result = await client.stream(url, { timeoutMs: watchTimeoutMs, signal }, onItem)
      if (!result.ok) return result
      failures = 0
      await earliestNext
    }
  }

  for (;;) {
    const listed = await list()
    const failure = listed.ok ? await follow(listed.value) : listed
    if (signal.aborted) return
    failures++
    // 410 Gone is routine: the API server no longer has the changes since our version.
    if (failure.status === 410 && failures === 1) continue
    watcher.onFailure(failure)
    const longestMs = failure.status === 403 ? maxForbiddenPauseMs : maxPauseMs
    await pause(Math.min(minPauseMs * 2 ** (failures - 1), longestMs) * (1 + Math.random() / 4))
  }
}
