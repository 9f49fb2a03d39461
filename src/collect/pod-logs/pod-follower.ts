/** Follows the log of one server's container across restarts and replaced pods, with one request at a time. */
import { once } from 'node:events'
import { terminationSlackMs, type PodReport } from '../../model/facts/pod-state.ts'
import { apiFailure, type ApiFailure, type KubernetesClient } from '../kubernetes/client.ts'
import { quotable } from '../logs/parse/owned.ts'
import type { OriginSink } from '../logs/remote/origin.ts'
import { pause } from '../net/deadline.ts'
import { ContainerLog } from './container-log.ts'
import type { Home } from './owners.ts'
import type { Container } from './pod-details.ts'

export interface PodSink extends OriginSink {
  gap(): void
}

/**
 * How many lines from the log's end are requested. That is enough for a fatal line and the shutdown that follows it.
 * The limit also keeps the kubelet from scanning a whole file.
 */
const tailLines = '2000'
/** A log stream is reopened after this time, because it can break without any error. */
const streamMs = 120_000
const requestMs = 15_000
const [minRetryMs, maxRetryMs] = [1_000, 30_000]
const updateEveryMs = 200
/**
 * Flood protection. A stream that delivers more than `length` characters within `ms` is closed for `ms`, and then
 * resumes near the log's end. The skipped lines are reported as a problem for `shownMs`.
 */
const flood = { length: 4 * 2 ** 20, ms: 4_000, shownMs: 20_000 }

/**
 * How long a stream stays open after the container's state has changed. The watch can report an exit before the stream
 * has delivered the last lines, and a deleted pod's log cannot be requested again.
 */
const drainMs = 3_000

interface LogFailure extends ApiFailure {
  /** The API server has only passed on the kubelet's error. */
  readonly isOfKubelet?: true
}

export function failureText({ status = 0, detail, isOfKubelet }: LogFailure, needs: string): string {
  if (isOfKubelet) return kubeletText(detail)
  if (status === 403)
    return `the API server refuses the request. Grant ${needs}, as the chart's podLogs.namespaces does`
  return status >= 500 && /\/containerLogs\/|error dialing backend/.test(detail)
    ? `the API server cannot reach the kubelet of the pod's node (${detail})`
    : `a request to the API server failed (${detail})`
}

function kubeletText(error: string): string {
  const lacksInotify = error.includes('fsnotify watcher: too many open files')
  return `the kubelet reports "${error}"${lacksInotify ? ". Check fs.inotify.max_user_instances on the pod's node" : ''}`
}

export class PodFollower {
  readonly #client: KubernetesClient
  readonly #home: Home
  readonly #sink: PodSink
  readonly #log: ContainerLog
  #container: Container | undefined
  /** Aborted when the container starts or exits. */
  #changed = new AbortController()
  readonly #stopped = new AbortController()
  /** True until the log has been read once. */
  #isPast = true
  /**
   * `#finished` is the last container instance that was read up to its exit, or that is too old to be read. `#begun` is
   * the last instance of which anything was read.
   */
  #finished: string | undefined
  #begun: string | undefined
  /** For `#begun`: when a response last reached the end of its log, and when the watch showed that it had exited. */
  #readToEndAt = -Infinity
  #exitSeenAt: number | undefined
  #floodedAt = -Infinity
  #timer: NodeJS.Timeout | undefined
  #hasNewText = false

  constructor(client: KubernetesClient, home: Home, sink: PodSink) {
    this.#client = client
    this.#home = home
    this.#sink = sink
    this.#log = new ContainerLog(home)
  }

  /** Sets the container's current state. Pass undefined while the pod does not exist, or its state is not known. */
  update(container: Container | undefined): void {
    const before = this.#container
    this.#container = container
    this.#noteExit()
    if (container?.instance !== before?.instance || container?.state.isRunning !== before?.state.isRunning)
      this.#changed.abort()
  }

  withException(termination: PodReport): PodReport {
    const error = this.#log.exceptionBefore(termination)
    return error === undefined ? termination : { ...termination, error }
  }

  stop(): void {
    this.#stopped.abort()
    this.#changed.abort()
  }

  /** Resolves after `stop`. */
  async run(): Promise<void> {
    let retryMs = minRetryMs
    while (!this.#stopped.signal.aborted) {
      const { signal } = (this.#changed = new AbortController())
      const container = this.#container
      if (container?.instance === undefined || container.instance === this.#finished) {
        await once(signal, 'abort')
        continue
      }
      const startedAt = performance.now()
      const failure = await this.#read(container, signal)
      if (signal.aborted || performance.now() - startedAt > maxRetryMs) retryMs = minRetryMs
      if (signal.aborted) continue
      if (failure !== undefined)
        this.#sink.fail(failureText(failure, `get on pods/log in the namespace ${this.#home.namespace}`))
      await pause(this.#floodedAt >= startedAt ? flood.ms : Math.max(retryMs, failure?.retryAfterMs ?? 0), signal)
      retryMs = Math.min(2 * retryMs, maxRetryMs)
    }
  }

  async #read({ instance, previous, state }: Container, signal: AbortSignal): Promise<LogFailure | undefined> {
    const { termination, unreadySince = Infinity, isRunning } = state
    const isOld = this.#isPast && (termination?.at ?? 0) < unreadySince - terminationSlackMs
    if (isOld) this.#finished = previous
    if (previous !== undefined && previous !== this.#finished && instance !== this.#begun) {
      const failure = await this.#request(previous, 'previous', signal)
      // Ignore a 400, which means that the kubelet has removed the previous container.
      if (failure !== undefined && failure.status !== 400) return failure
    }
    if (this.#isPast || !isRunning) {
      const failure = await this.#request(instance, undefined, signal)
      if (failure !== undefined) return failure
      this.#isPast = false
    }
    if (isRunning) return this.#request(instance, 'follow', this.#afterDrain(signal))
    this.#finished = instance
    return undefined
  }

  #afterDrain(changed: AbortSignal): AbortSignal {
    if (changed.aborted) return changed
    const drained = new AbortController()
    changed.addEventListener('abort', () => void pause(drainMs, this.#stopped.signal).then(() => drained.abort()))
    return drained.signal
  }

  #noteExit(): void {
    const current = this.#container
    if (current === undefined || (current.instance === this.#begun && current.state.isRunning)) return
    this.#exitSeenAt ??= performance.now()
  }

  /**
   * Begins to read the log of a new container instance, and reports a gap if the end of the previous instance's log may
   * have been missed. A stream normally ends with its container, shortly before the watch shows the exit. If it ended
   * in any other way, lines may have followed.
   */
  #begin(instance: string | undefined): void {
    const isWhole = this.#readToEndAt >= (this.#exitSeenAt ?? performance.now()) - terminationSlackMs
    if (this.#begun !== undefined && !isWhole && !this.#isPast) this.#sink.gap()
    this.#begun = instance
    this.#readToEndAt = -Infinity
    this.#exitSeenAt = undefined
    this.#noteExit()
    this.#log.restart()
  }

  async #request(
    instance: string | undefined,
    mode: 'previous' | 'follow' | undefined,
    signal: AbortSignal,
  ): Promise<LogFailure | undefined> {
    const { namespace, name, container } = this.#home
    const { lines } = this.#log
    const query = new URLSearchParams({
      container,
      timestamps: 'true',
      tailLines,
      ...lines.begin(),
      ...(mode && { [mode]: 'true' }),
    })
    const response = { isOpen: true, isAccepted: false, isResumed: instance === this.#begun, since: 0, length: 0 }
    const onAccepted = (): void => {
      response.isAccepted = true
      this.#updateSoon()
    }
    const onText = (text: string): boolean => {
      if (!response.isOpen) return false
      const now = performance.now()
      if (now - response.since > flood.ms) [response.since, response.length] = [now, 0]
      if (instance !== this.#begun) this.#begin(instance)
      const hadGap = lines.hasGap
      lines.take(text)
      if (response.isResumed && lines.hasGap && !hadGap) this.#sink.gap()
      this.#hasNewText = true
      this.#updateSoon()
      response.length += text.length
      if (response.length > flood.length) this.#floodedAt = now
      return response.length <= flood.length
    }
    const options = { timeoutMs: mode === 'follow' ? streamMs : requestMs, signal, onAccepted }
    const result = await this.#client.text(
      `/api/v1/namespaces/${namespace}/pods/${name}/log?${query.toString()}`,
      options,
      onText,
    )
    response.isOpen = false
    const wasFollowed = mode === 'follow' && response.isAccepted
    if (instance === this.#begun) {
      if (result.ok && lines.error === undefined && response.length <= flood.length)
        this.#readToEndAt = performance.now()
      else if (wasFollowed) this.#readToEndAt = -Infinity
    }
    const error = mode === 'previous' ? undefined : lines.error
    if (error !== undefined) {
      this.#sendUpdate(true, kubeletText(quotable(error)))
      return { ...apiFailure(quotable(error)), isOfKubelet: true }
    }
    // A stream that broke after it was accepted is not reported as a failure. The next request shows whether the
    // problem persists.
    if (result.ok || wasFollowed) {
      this.#sendUpdate(true)
      return undefined
    }
    this.#cancelUpdate()
    return result
  }

  #updateSoon(): void {
    this.#timer ??= setTimeout(() => this.#sendUpdate(!this.#hasNewText), updateEveryMs).unref()
  }

  #cancelUpdate(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  /**
   * Passes on what has been parsed. The parser is flushed only once the log is idle, because until then a stack trace
   * may follow the last line.
   */
  #sendUpdate(isIdle: boolean, error?: string): void {
    this.#cancelUpdate()
    if (this.#stopped.signal.aborted) return
    if (isIdle) this.#log.flush()
    const isFlooded = performance.now() - this.#floodedAt < flood.shownMs
    const problem = isFlooded ? 'it logs more than 1 MiB a second, so lines are skipped' : error
    this.#sink.take({ ...this.#log.takeUpdate(problem), isPast: this.#isPast })
    this.#hasNewText = false
    if (!isIdle || isFlooded) this.#updateSoon()
  }
}
