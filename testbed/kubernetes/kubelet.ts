/** Stands in for the kubelets of all nodes, for the cluster's DNS and for a provisioner of volumes. */
import type { Socket } from 'node:dgram'
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import { join } from 'node:path'
import type { Api } from './api.ts'
import { startNameServer } from './dns.ts'
import { GATEWAY } from './network.ts'
import type { Claim, Pod, Service } from './objects.ts'
import { PodWorker, type Image } from './pod-worker.ts'

export const KUBELET_PORT = 10_250

export class Kubelet {
  /** The runnable images, by name without a tag. A pod with any other image stays Pending. */
  readonly images = new Map<string, Image>()
  readonly #api: Api
  readonly #logs: string
  readonly #pods: ReadonlyMap<string, Pod>
  readonly #workers = new Map<string, PodWorker>()
  readonly #nameServer: Socket
  readonly #logServer: Server

  constructor(api: Api, directory: string) {
    this.#api = api
    this.#logs = join(directory, 'logs')
    mkdirSync(this.#logs)
    this.#pods = api.watch<Pod>('/api/v1/pods', (pod, isDeleted) => this.#sync(pod, isDeleted))
    this.#nameServer = startNameServer(this.#pods, api.watch<Service>('/api/v1/services'))
    const [cert, key] = ['tls.crt', 'tls.key'].map((name) => readFileSync(join(directory, name)))
    this.#logServer = createServer({ cert, key }, (request, response) => this.#serveLog(request, response))
    this.#logServer.listen(KUBELET_PORT, GATEWAY)
    api.watch<Claim>('/api/v1/persistentvolumeclaims', (claim, isDeleted) => {
      if (!isDeleted) this.#provision(claim).catch(console.error)
    })
  }

  pods(namespace: string): readonly Pod[] {
    return [...this.#pods.values()]
      .filter(({ metadata }) => metadata.namespace === namespace)
      .sort((a, b) => a.metadata.name.localeCompare(b.metadata.name))
  }

  /** Signals the pod's process. If that exits, it is restarted. */
  signal(pod: Pod, signal: NodeJS.Signals): void {
    this.#workers.get(pod.metadata.uid)?.process?.signal(signal)
  }

  /**
   * Kills the pod's process and reports it as OOMKilled, as the container runtime would. There are no real cgroups
   * here.
   */
  killForMemory(pod: Pod): void {
    const worker = this.#workers.get(pod.metadata.uid)
    if (worker !== undefined) worker.exitReason = 'OOMKilled'
    this.signal(pod, 'SIGKILL')
  }

  /** Adds to the container's standard output. */
  print(pod: Pod, text: string): void {
    this.#workers.get(pod.metadata.uid)?.output?.write(text)
  }

  pidOf(pod: Pod): number | undefined {
    return this.#workers.get(pod.metadata.uid)?.process?.pid
  }

  /** The output of all pods of this name, and lines that begin with `kubelet:`. */
  logOf(pod: Pod): string {
    const path = this.#logPath(pod)
    return existsSync(path) ? readFileSync(path, 'utf8') : ''
  }

  async stop(): Promise<void> {
    this.#api.close()
    this.#nameServer.close()
    this.#logServer.close().closeAllConnections()
    await Promise.all([...this.#workers.values()].map((worker) => worker.abandon()))
  }

  /** Serves a container's log. Only a pod's first container runs, so only that one has a log. */
  #serveLog({ url = '' }: IncomingMessage, response: ServerResponse): void {
    const { pathname, searchParams } = new URL(url, 'https://kubelet')
    const [namespace = '', name, container] = pathname.split('/').slice(2)
    const pod = this.pods(namespace).find(
      ({ metadata, spec }) => metadata.name === name && spec.containers[0].name === container,
    )
    const worker = pod && this.#workers.get(pod.metadata.uid)
    const output = searchParams.get('previous') === 'true' ? worker?.previousOutput : worker?.output
    if (output === undefined) response.writeHead(400).end('the container has not started')
    else output.serve(searchParams, response)
  }

  #sync(pod: Pod, isDeleted: boolean): void {
    if (pod.spec.nodeName === undefined) return
    const { uid, deletionGracePeriodSeconds } = pod.metadata
    const image = this.images.get(pod.spec.containers[0].image.replace(/:[^/]*$/, ''))
    const worker = this.#workers.get(uid) ?? new PodWorker(this.#api, pod, image, this.#logPath(pod))
    this.#workers.set(uid, worker)
    if (isDeleted) void worker.abandon().then(() => this.#workers.delete(uid))
    else if (deletionGracePeriodSeconds !== undefined) worker.terminate(deletionGracePeriodSeconds)
  }

  #logPath({ metadata }: Pod): string {
    return join(this.#logs, `${metadata.namespace}_${metadata.name}.log`)
  }

  /**
   * Creates a PersistentVolume for the claim, only so that the scheduler can place the pod: volumes.ts keeps the files.
   * Repeating this is a harmless conflict.
   */
  async #provision({ metadata: { name, namespace, uid }, spec }: Claim): Promise<void> {
    await this.#api.send('POST', '/api/v1/persistentvolumes', {
      metadata: { name: uid },
      spec: {
        accessModes: spec.accessModes,
        storageClassName: spec.storageClassName,
        capacity: spec.resources.requests,
        claimRef: { name, namespace, uid },
        hostPath: { path: `/claims/${uid}` },
      },
    })
  }
}
