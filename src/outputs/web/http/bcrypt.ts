/**
 * Compares passwords on a worker thread. A bcrypt comparison takes 0.1 s or more, and would delay the liveness probes
 * on the main thread.
 */
import { Worker } from 'node:worker_threads'

export interface Comparer {
  /** Whether the password matches the hash. Rejects if the worker thread exits. */
  compare(password: string, hash: string): Promise<boolean>
  close(): Promise<void>
}

/** The worker starts with the first comparison, runs comparisons in order, and does not keep the process alive. */
export function startComparer(): Comparer {
  let worker: Worker | undefined
  const waiting: { readonly resolve: (matches: boolean) => void; readonly reject: (error: Error) => void }[] = []

  function start(): Worker {
    const started = new Worker(new URL('./bcrypt-thread.js', import.meta.url))
    started.unref()
    started.on('message', (matches: boolean) => waiting.shift()?.resolve(matches))
    const fail = (error: Error) => {
      if (worker === started) worker = undefined
      for (const { reject } of waiting.splice(0)) reject(error)
    }
    started.on('error', fail)
    started.on('exit', () => fail(new Error('the bcrypt worker thread exited')))
    return started
  }

  return {
    compare(password: string, hash: string): Promise<boolean> {
      worker ??= start()
      worker.postMessage({ password, hash })
      return new Promise((resolve, reject) => waiting.push({ resolve, reject }))
    },
    async close(): Promise<void> {
      await worker?.terminate()
    },
  }
}
