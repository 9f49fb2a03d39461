import type { Result } from '../../model/helpers/result.ts'

/**
 * Hedged requests: tries the candidates in order, and returns the first success, or undefined if all fail. The next
 * candidate starts as soon as one fails, or after `staggerMs` without a result. Earlier attempts keep running and may
 * still win.
 */
export function firstAnswer<C, T>(
  candidates: readonly C[],
  staggerMs: number,
  attempt: (candidate: C) => Promise<Result<T>>,
  signal?: AbortSignal,
): Promise<{ readonly from: C; readonly answer: T } | undefined> {
  return new Promise((resolve, reject) => {
    let started = 0
    let running = 0
    let timer: NodeJS.Timeout | undefined
    const settle = (finish: () => void): void => {
      started = candidates.length
      clearTimeout(timer)
      finish()
    }
    const startNext = (): void => {
      clearTimeout(timer)
      const candidate = candidates[started]
      if (candidate === undefined) {
        if (running === 0) resolve(undefined)
        return
      }
      started++
      running++
      timer = setTimeout(startNext, staggerMs)
      attempt(candidate).then(
        (result) => {
          running--
          if (result.ok) settle(() => resolve({ from: candidate, answer: result.value }))
          else startNext()
        },
        (error: unknown) => settle(() => reject(error instanceof Error ? error : new Error(String(error)))),
      )
    }
    signal?.addEventListener('abort', () => settle(() => resolve(undefined)), { once: true })
    startNext()
  })
}
