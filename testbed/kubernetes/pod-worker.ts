/** The life of one pod with one container: start, restarts, status and graceful termination. */
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Api } from './api.ts'
import { ContainerOutput } from './container-output.ts'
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
  start(pod: Pod, ip: string, log: string, output: ContainerOutput): Promise<PodProcess>
}

const READINESS_EVERY_MS = 200
/** The delay before each restart of a container except the first. Unlike a kubelet's, it does not grow. */
const BACK_OFF_MS = 10_000

/** Resolves after the time, or as soon as the signal aborts. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return sleep(ms, undefined, { signal }).catch(() => undefined)
}

export class PodWorker {
  process: PodProcess | undefined
  output: ContainerOutput | undefined
  previousOutput: ContainerOutput | undefined
  /** What the container runtime reports for the next exit. */
  exitReason: string | undefined
  #lastState: object = {}
  #readiness = { ready: false, since: new Date() }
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
  /**
   * The queue of writes to the API server. It keeps them in order, without a paused API server holding up the
   * container.
   */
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
        this.previousOutput = this.output
        this.output = new ContainerOutput()
        await this.#supervise(await image.start(this.#pod, network.ip, this.#log, this.output))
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
    this.output?.end()
    const exitCode = typeof code === 'number' ? code : 137
    const reason = this.exitReason ?? (exitCode === 0 ? 'Completed' : 'Error')
    const terminated = {
      exitCode,
      reason,
      startedAt: this.#startedAt,
      finishedAt: new Date(),
      containerID: this.#containerId,
    }
    const finalPhase = exitCode === 0 ? 'Succeeded' : 'Failed'
    const isEnding = this.#ending.signal.aborted
    this.#report(false, { terminated }, isEnding ? finalPhase : 'Running')
    this.#lastState = { terminated }
    this.exitReason = undefined
    if (this.#restarts > 0 && !isEnding) this.#report(false, { waiting: { reason: 'CrashLoopBackOff' } })
  }

  get #containerId(): string {
    return `testbed://${this.#pod.metadata.uid}-${this.#restarts}`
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

  #report(ready: boolean, state: object = { running: { startedAt: this.#startedAt } }, phase = 'Running'): void {
    const [{ name, image }] = this.#pod.spec.containers
    if (ready !== this.#readiness.ready) this.#readiness = { ready, since: new Date() }
    const status = {
      phase,
      hostIP: GATEWAY,
      podIP: this.#ip,
      podIPs: [{ ip: this.#ip }],
      conditions: ['ContainersReady', 'Ready'].map((type) => ({
        type,
        status: ready ? 'True' : 'False',
        lastTransitionTime: this.#readiness.since,
      })),
      containerStatuses: [
        {
          name,
          image,
          ready,
          started: 'running' in state,
          restartCount: this.#restarts,
          state,
          lastState: this.#lastState,
          containerID: this.#containerId,
        },
      ],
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
