/** `node:timers/promises` on the virtual clock. */
import { after } from '../clock.ts'

export function setImmediate(): Promise<void> {
  return new Promise((resolve) => after(0, resolve, true))
}

export function setTimeout<T>(ms: number, value: T, { signal }: { readonly signal?: AbortSignal } = {}): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(new DOMException('The operation was aborted', 'AbortError'))
    if (signal?.aborted === true) abort()
    signal?.addEventListener('abort', abort, { once: true })
    const end = (): void => {
      signal?.removeEventListener('abort', abort)
      resolve(value)
    }
    after(Math.max(1, ms), end, true)
  })
}
