/** The life of one pod with one container: start, restarts, status and graceful termination. */
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Api } from './api.ts'
import { GATEWAY, type PodNetwork } from './network.ts'
import { isTerminating, podPath, type Pod } from './objects.ts'

export interface PodProcess {
  readonly pid?: number | undefined
  readonly exited: Promise<unknown>
  /** Is asked five times a second. */
  isReady(): boolean | Promise<boolean>
  signal(signal: NodeJS.Signals): void
  preStop?(): Promise<unknown>
}

export interface Image {
  connect(): Promise<PodNetwork>
  start(pod: Pod, ip: string, log: string): Promise<PodProcess>
}

const READINESS_EVERY_MS = 200
/** Like a kubelet, but the delay does not grow beyond the second restart's. */
const BACK_OFF_MS = 10_000

/** Resolves after the time, or as soon as the signal aborts. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return sleep(ms, undefined, { signal }).catch(() => undefined)
}

export class PodWorker {
  process: PodProcess | undefined
  readonly #api: Api
  readonly #pod: Pod
  readonly #log: string
  readonly #ending = new AbortController()
  readonly #ended = once(this.#ending.signal, 'abort')
  readonly #done: Promise<void>
  #isAbandoned = false
  #graceMs = 0
  #restarts = 0
  #ip: string | undefined
  #startedAt: Date | undefined
  /** Writes are sent in order, and a paused API server does not hold up the container. */
  #writes = Promise.resolve()

  constructor(api: Api, pod: Pod, image: Image | undefined, log: string) {
    this.#api = api
    this.#pod = pod
    this.#log = log
    this.#done = this.#live(image).catch((error: unknown) => console.error(`kubelet: ${pod.metadata.name}:`, error))
  }

  terminate(graceSeconds: number): void {
    this.#graceMs = graceSeconds * 1_000
    this.#ending.abort()
  }

  /** Kills the process of a pod that the API server no longer has. */
  abandon(): Promise<void> {
    this.#isAbandoned = true
    this.terminate(0)
    this.process?.signal('SIGKILL')
    return this.#done
  }

  async #live(image: Image | undefined): Promise<void> {
    if (image === undefined || isTerminating(this.#pod)) await this.#ended
    else await this.#keepRunning(image)
    this.#write('DELETE', '', { gracePeriodSeconds: 0, preconditions: { uid: this.#pod.metadata.uid } })
  }

  async #keepRunning(image: Image): Promise<void> {
    const { signal } = this.#ending
    const network = await image.connect()
    this.#ip = network.ip
    while (!signal.aborted) {
      try {
        await this.#supervise(await image.start(this.#pod, network.ip, this.#log))
        await pause(this.#restarts++ === 0 ? 1_000 : BACK_OFF_MS, signal)
      } catch (error) {
        this.#note(`cannot start: ${String(error)}`)
        await pause(1_000, signal)
      }
    }
    await network.remove()
  }

  async #supervise(running: PodProcess): Promise<void> {
    this.process = running
    this.#startedAt = new Date()
    this.#note(`started at ${this.#ip ?? ''} on ${this.#pod.spec.nodeName ?? ''}`)
    const exit = new AbortController()
    void this.#followReadiness(running, exit.signal)
    void this.#ended.then(() => this.#stopGracefully(running, exit.signal))
    const code = await running.exited
    exit.abort()
    this.process = undefined
    this.#note(`exited with ${String(code)}`)
    this.#report(false, code === 0 ? 0 : 1)
  }

  async #followReadiness(running: PodProcess, exit: AbortSignal): Promise<void> {
    let wasReady = false
    this.#report(false)
    while (!exit.aborted) {
      const isReady = await Promise.resolve(running.isReady()).catch(() => false)
      if (isReady !== wasReady && this.process === running) {
        this.#note(isReady ? 'ready' : 'not ready')
        this.#report(isReady)
      }
      wasReady = isReady
      await pause(READINESS_EVERY_MS, exit)
    }
  }

  async #stopGracefully(running: PodProcess, exit: AbortSignal): Promise<void> {
    if (exit.aborted) return
    this.#note('terminating')
    const grace = pause(this.#graceMs, exit)
    await Promise.race([running.preStop?.(), grace])
    if (this.process === running) running.signal('SIGTERM')
    await grace
    if (this.process === running) running.signal('SIGKILL')
  }

  #report(ready: boolean, exitCode?: number): void {
    const [{ name, image }] = this.#pod.spec.containers
    const [now, startedAt, started] = [new Date(), this.#startedAt, exitCode === undefined]
    const state = started ? { running: { startedAt } } : { terminated: { exitCode, startedAt, finishedAt: now } }
    const finalPhase = exitCode === 0 ? 'Succeeded' : 'Failed'
    const status = {
      phase: started || !this.#ending.signal.aborted ? 'Running' : finalPhase,
      hostIP: GATEWAY,
      podIP: this.#ip,
      podIPs: [{ ip: this.#ip }],
      conditions: ['ContainersReady', 'Ready'].map((type) => ({
        type,
        status: ready ? 'True' : 'False',
        lastTransitionTime: now,
      })),
      containerStatuses: [{ name, image, ready, started, restartCount: this.#restarts, state }],
    }
    // With the UID, the patch cannot reach a StatefulSet's next pod of this name.
    this.#write('PATCH', '/status', { metadata: { uid: this.#pod.metadata.uid }, status })
  }

  #write(method: string, subresource: string, body: object): void {
    const path = podPath(this.#pod.metadata) + subresource
    this.#writes = this.#writes.then(async () => {
      while (!this.#isAbandoned) {
        const reply = await this.#api.send(method, path, body).catch(() => undefined)
        if (reply !== undefined && reply.code < 300) return
        if (reply !== undefined) this.#note(`${method} ${path}: ${reply.body.trim()}`)
        await sleep(1_000)
      }
    })
  }

  #note(text: string): void {
    if (!this.#isAbandoned) appendFileSync(this.#log, `kubelet: ${new Date().toISOString()} ${text}\n`)
  }
}
