/** Nodes and two namespaces that belong to one test. Many worlds run side by side on one control plane. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Finished } from '../helpers/run.ts'
import { waitUntil } from '../helpers/wait.ts'
import type { ContainerOutput } from './container-output.ts'
import { exporterImage } from './exporter-image.ts'
import { KUBELET_PORT } from './kubelet.ts'
import { addLocalAddress, GATEWAY } from './network.ts'
import { isReady, podPath, type Deployment, type Fields, type Pod } from './objects.ts'
import type { Plane } from './plane.ts'
import type { PodProcess } from './pod-worker.ts'
import { helmPath, toolPath, type HelmVersion } from './tools.ts'

const DEADLINE_MS = 180_000
const THIS_CHECKOUT = fileURLToPath(new URL('../..', import.meta.url))

export interface ServerPod {
  readonly name: string
  readonly ordinal: number
  /** The address to listen on. Each pod has a new one. */
  readonly ip: string
  readonly host: string
  readonly output: ContainerOutput
}

export interface Servers {
  /** The name of the StatefulSet, and the value of its pods' label `app`. */
  readonly name: string
  readonly replicas: number
  /** Replaces fields of the pods' spec. By default the pods prefer different nodes. */
  readonly podSpec?: Fields | undefined
  readonly start: (pod: ServerPod) => PodProcess | Promise<PodProcess>
}

export interface InstallOptions {
  readonly release?: string
  readonly helm?: HelmVersion
  /** A built checkout, whose chart and dist/ are used. */
  readonly checkout?: string
  /** The directory of another chart than the checkout's. */
  readonly chart?: string
  readonly flags?: readonly string[]
  /** Whether to wait for the rollout. Default: true. */
  readonly wait?: boolean
}

export interface EvictionReply {
  /** 201 if the pod was evicted. */
  readonly code: number
  readonly message: string
  readonly warnings: readonly string[]
}

export class World {
  readonly plane: Plane
  /** The servers' namespace. */
  readonly namespace: string
  readonly exporterNamespace: string
  readonly nodes: readonly string[]

  private constructor(plane: Plane, name: string, nodes: number) {
    this.plane = plane
    this.namespace = name
    this.exporterNamespace = `${name}-monitoring`
    this.nodes = Array.from({ length: nodes }, (_, index) => `${name}-node-${index}`)
  }

  static async create(plane: Plane, name: string, { nodes = 4 } = {}): Promise<World> {
    const world = new World(plane, name, nodes)
    for (const node of world.nodes) {
      await plane.api.create('/api/v1/nodes', {
        metadata: { name: node, labels: { world: name, 'kubernetes.io/hostname': node, 'kubernetes.io/os': 'linux' } },
        status: {
          addresses: [{ type: 'InternalIP', address: GATEWAY }],
          daemonEndpoints: { kubeletEndpoint: { Port: KUBELET_PORT } },
          capacity: { cpu: '16', memory: '64Gi', pods: '110' },
          conditions: [{ type: 'Ready', status: 'True' }],
        },
      })
    }
    const annotations = { 'scheduler.alpha.kubernetes.io/node-selector': `world=${name}` }
    for (const namespace of [world.namespace, world.exporterNamespace])
      await plane.api.create('/api/v1/namespaces', { metadata: { name: namespace, annotations } })
    return world
  }

  /** The pods of the servers' namespace. */
  pods(): readonly Pod[] {
    return this.plane.kubelet.pods(this.namespace)
  }

  /** The exporters' pods, including those that are pending or terminating. */
  exporters(): readonly Pod[] {
    return this.plane.kubelet.pods(this.exporterNamespace)
  }

  nodeOf(pod: string): string {
    const node = [...this.pods(), ...this.exporters()].find(({ metadata }) => metadata.name === pod)?.spec.nodeName
    if (node === undefined) throw new Error(`${pod} is on no node`)
    return node
  }

  hostOf(servers: string, ordinal: number): string {
    return `${servers}-${ordinal}.${servers}-headless.${this.namespace}.svc`
  }

  /** Creates a StatefulSet and its headless Service, and waits until all pods are ready. */
  async startServers({ name, replicas, podSpec, start }: Servers): Promise<void> {
    const { api, kubelet } = this.plane
    const [image, serviceName, labels] = [`${this.namespace}/${name}`, `${name}-headless`, { app: name }]
    kubelet.images.set(image, {
      connect: addLocalAddress,
      start: async ({ metadata }, ip, _log, output) => {
        const ordinal = Number(metadata.name.slice(name.length + 1))
        return await start({ name: metadata.name, ordinal, ip, output, host: this.hostOf(name, ordinal) })
      },
    })
    await api.create(`/api/v1/namespaces/${this.namespace}/services`, {
      metadata: { name: serviceName },
      spec: { clusterIP: 'None', publishNotReadyAddresses: true, selector: labels },
    })
    const selector = { matchLabels: labels }
    const apart = { weight: 100, podAffinityTerm: { topologyKey: 'kubernetes.io/hostname', labelSelector: selector } }
    const affinity = { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [apart] } }
    const template = {
      metadata: { labels },
      spec: { containers: [{ name, image }], affinity, terminationGracePeriodSeconds: 120, ...podSpec },
    }
    await api.create(`/apis/apps/v1/namespaces/${this.namespace}/statefulsets`, {
      metadata: { name },
      spec: { replicas, serviceName, podManagementPolicy: 'Parallel', selector, template },
    })
    const ready = () => this.pods().filter((pod) => pod.metadata.labels?.['app'] === name && isReady(pod))
    await waitUntil(`the pods of ${image}`, () => ready().length === replicas, DEADLINE_MS)
  }

  /** Installs or upgrades the chart. Returns Helm's output, and rejects if Helm fails. */
  async install(values: object, options: InstallOptions = {}): Promise<string> {
    const { release = 'exporter', helm = 4, checkout = THIS_CHECKOUT, flags = [], wait = true } = options
    const { api, kubelet, directory } = this.plane
    const image = `exporter-${createHash('sha256').update(checkout).digest('hex').slice(0, 8)}`
    if (!kubelet.images.has(image)) kubelet.images.set(image, exporterImage(api, checkout, directory))
    const { chart = join(checkout, 'deploy/helm/kafka-ha-exporter') } = options
    const args = [
      'upgrade',
      '--install',
      release,
      chart,
      `--namespace=${this.exporterNamespace}`,
      '--values=-',
      ...flags,
    ]
    const input = JSON.stringify({ ...values, image: { ...(values as { image?: object }).image, repository: image } })
    const output = outputOf(await this.plane.runClient(helmPath(helm), args, DEADLINE_MS, input))
    if (wait) await this.waitForExporters()
    return output
  }

  /** The header with which a client outside the exporters' pods may make changes. */
  async authorization(release = 'exporter'): Promise<{ readonly Authorization: string }> {
    const path = `/api/v1/namespaces/${this.exporterNamespace}/secrets/${release}-kafka-ha-exporter-token`
    const { data } = await this.plane.api.get<{ data: { token: string } }>(path)
    return { Authorization: `Bearer ${Buffer.from(data.token, 'base64').toString()}` }
  }

  async deployments(): Promise<readonly Deployment[]> {
    const path = `/apis/apps/v1/namespaces/${this.exporterNamespace}/deployments`
    return (await this.plane.api.get<{ items: readonly Deployment[] }>(path)).items
  }

  /** Waits until every rollout is complete, all pods are ready, and kube-proxy has had time to route to them. */
  async waitForExporters(deadlineMs = DEADLINE_MS): Promise<void> {
    let readyChecks = 0
    const check = async (): Promise<boolean> => {
      const late = this.exporters().find((pod) => !isReady(pod))
      readyChecks = late === undefined && (await this.deployments()).every(isRolledOut) ? readyChecks + 1 : 0
      if (late !== undefined)
        throw new Error(
          `${late.metadata.name} is ${late.status.phase}\n${this.plane.kubelet.logOf(late).slice(-2_000)}`,
        )
      // Require several checks in a row, because kube-proxy updates its rules at most once a second.
      return readyChecks > 3
    }
    await waitUntil(`the exporters of ${this.namespace}`, check, deadlineMs, 500)
  }

  /** Runs kubectl in the servers' namespace, unless the arguments name another. */
  kubectl(...args: string[]): Promise<Finished> {
    return this.plane.runClient(toolPath('kubectl'), [`--namespace=${this.namespace}`, ...args], DEADLINE_MS)
  }

  helm(version: HelmVersion, ...args: string[]): Promise<Finished> {
    return this.plane.runClient(helmPath(version), [`--namespace=${this.exporterNamespace}`, ...args], DEADLINE_MS)
  }

  /** Applies the objects. One that names no namespace goes into the servers' namespace. */
  async apply(...objects: (Fields & { readonly metadata: Fields })[]): Promise<void> {
    const items = objects.map((object) => ({ ...object, metadata: { namespace: this.namespace, ...object.metadata } }))
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
    outputOf(
      await this.plane.runClient(
        toolPath('kubectl'),
        ['apply', '--validate=false', '--filename=-'],
        DEADLINE_MS,
        input,
      ),
    )
  }

  drain(
    node: string,
    options: { readonly timeoutMs?: number; readonly flags?: readonly string[] } = {},
  ): Promise<Finished> {
    const { timeoutMs = DEADLINE_MS, flags = [] } = options
    const args = ['drain', node, '--ignore-daemonsets', '--delete-emptydir-data', `--timeout=${timeoutMs}ms`, ...flags]
    return this.plane.runClient(toolPath('kubectl'), args, timeoutMs + 30_000)
  }

  async cordon(node: string): Promise<void> {
    await this.plane.api.patch(`/api/v1/nodes/${node}`, { spec: { unschedulable: true } })
  }

  async uncordon(node: string): Promise<void> {
    await this.plane.api.patch(`/api/v1/nodes/${node}`, { spec: { unschedulable: false } })
  }

  /** Makes one attempt to evict a pod, without the retries of a drain. */
  async evict(name: string, { namespace = this.namespace, isDryRun = false } = {}): Promise<EvictionReply> {
    const path = `${podPath({ namespace, name })}/eviction${isDryRun ? '?dryRun=All' : ''}`
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } }
    const { code, body, warnings } = await this.plane.api.send('POST', path, eviction)
    return { code, warnings, message: (JSON.parse(body) as { message?: string }).message ?? '' }
  }

  /** Resolves when the pod is terminating. */
  deletePod(name: string, namespace = this.namespace): Promise<void> {
    return this.plane.api.delete(podPath({ namespace, name }))
  }

  /** Ends the world's processes. The namespaces stay, because deleting one costs hundreds of requests. */
  async remove(): Promise<void> {
    const { api } = this.plane
    await api.delete(`/api/v1/nodes?labelSelector=world%3D${this.namespace}`)
    for (const namespace of [this.exporterNamespace, this.namespace]) {
      for (const kind of ['deployments', 'replicasets', 'statefulsets'])
        await api.delete(`/apis/apps/v1/namespaces/${namespace}/${kind}`)
      await api.delete(`/api/v1/namespaces/${namespace}/pods?gracePeriodSeconds=0`)
    }
  }
}

function isRolledOut({ metadata, spec, status }: Deployment): boolean {
  const counts = [status.replicas, status.updatedReplicas, status.readyReplicas]
  return status.observedGeneration === metadata.generation && counts.every((count = 0) => count === spec.replicas)
}

function outputOf({ code, stdout, stderr }: Finished): string {
  if (code !== 0) throw new Error(`exit code ${code}: ${stderr.trim()}`)
  return stdout
}
