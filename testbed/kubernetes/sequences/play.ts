/** Plays one sequence in a world, and judges it. */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { waitUntil } from '../../helpers/wait.ts'
import type { FakeKafka } from '../fake-kafka.ts'
import { wasUnheard } from '../judge.ts'
import { cutFromApiServer } from '../network.ts'
import { isTerminating, type Pod } from '../objects.ts'
import type { World } from '../world.ts'
import type { Act, Sequence } from './draw.ts'

/**
 * These two deadlines are together shorter than a turn, so that a drain that only a turn's expiry would end counts as
 * hung.
 */
const DRAIN_DEADLINE_MS = 150_000
const SETTLE_DEADLINE_MS = 90_000

export const REPLICAS = 2

export interface Site {
  readonly world: World
  readonly kafka: FakeKafka
  readonly failurePolicy: 'Fail' | 'Ignore'
}

export interface Violation {
  /** contributing/drills.md explains the kinds. */
  readonly kind: 'unsafe' | 'unheard' | 'hung' | 'stuck'
  readonly text: string
}

export interface Outcome {
  readonly seed: number
  readonly world: string
  readonly failurePolicy: Site['failurePolicy']
  readonly seconds: number
  /** Requests to evict a broker. `failed`: the API server got no answer from the webhook. */
  readonly evictions: Readonly<Record<'allowed' | 'refused' | 'failed', number>>
  /** How often `kubectl drain` exited with an error, and was run again. */
  readonly reruns: number
  /** The longest time in which the brokers and the name server, which run in this process, could not respond. */
  readonly stalledMs: number
  readonly violations: readonly Violation[]
  /** The allowed evictions for which no replica answered. */
  readonly failedOpen: number
  readonly timeline: readonly string[]
}

/** Waits until all is healthy, and no turn is left. */
export async function settle({ world, kafka }: Site): Promise<void> {
  const end = Date.now() + SETTLE_DEADLINE_MS
  await Promise.all([
    waitUntil('a healthy Kafka', () => kafka.isHealthy(), SETTLE_DEADLINE_MS),
    world.waitForExporters(SETTLE_DEADLINE_MS),
  ])
  for (const [ordinal, { metadata }] of world.pods().entries()) {
    const mayEvict = async (): Promise<boolean> => {
      const { code, message } = await world.evict(metadata.name, { isDryRun: true })
      if (code >= 300) throw new Error(message)
      // Ask every replica too, because one replica's yes, or a webhook that fails open, would hide a replica that is
      // stuck.
      for (const { status } of world.exporters()) {
        const url = `http://${status.podIP ?? ''}:10308/api/v1/may-stop?broker=${ordinal + 1}`
        const response = await fetch(url, { signal: AbortSignal.timeout(10_000) })
        const { text } = (await response.json()) as { text: string }
        if (!response.ok) throw new Error(`${url}: ${text}`)
      }
      return true
    }
    await waitUntil(`a dry run of the eviction of ${metadata.name}`, mayEvict, end - Date.now(), 1_000)
  }
}

export function play(site: Site, sequence: Sequence): Promise<Outcome> {
  return new Player(site).play(sequence)
}

class Player {
  readonly #site: Site
  readonly #startedAt = Date.now()
  readonly #events: (readonly [at: number, text: string])[] = []
  readonly #violations: Violation[] = []
  readonly #running: Promise<unknown>[] = []
  readonly #draining = new Set<string>()
  readonly #stalls = monitorEventLoopDelay({ resolution: 100 })
  #reruns = 0

  constructor(site: Site) {
    this.#site = site
  }

  async play({ seed, timing, steps }: Sequence): Promise<Outcome> {
    this.#site.kafka.timing = timing
    this.#stalls.enable()
    for (const { afterMs, ...act } of steps) {
      await sleep(afterMs)
      this.#note(JSON.stringify(act))
      await this.#begin(act)
    }
    while (this.#running.length > 0) await Promise.all(this.#running.splice(0))
    await this.#site.world.plane.api.delete(budgetsOf(this.#site.world))
    if (this.#violations.length === 0)
      await settle(this.#site).catch((error: unknown) => this.#violations.push({ kind: 'stuck', text: String(error) }))
    this.#stalls.disable()
    return this.#outcome(seed)
  }

  async #begin(act: Act): Promise<unknown> {
    const { world } = this.#site
    const { api, kubelet } = world.plane
    const later = (ms: number, undo: () => unknown) => this.#running.push(sleep(ms).then(undo))
    switch (act.do) {
      case 'drain': {
        const pod = await (act.nodeOf === 'broker' ? this.#broker(act.index) : this.#exporter(act.index))
        return this.#running.push(this.#drain(pod.spec.nodeName ?? ''))
      }
      case 'evict-all':
        return this.#running.push(...world.pods().map(({ metadata }) => world.evict(metadata.name)))
      case 'delete-broker':
        return world.deletePod(`kafka-${act.index}`)
      case 'unready-broker':
        return this.#running.push(this.#drainUnready(await this.#broker(act.index)))
      case 'budget': {
        const spec = { maxUnavailable: act.maxUnavailable, selector: { matchLabels: { app: 'kafka' } } }
        await api.create(budgetsOf(world), { metadata: { name: 'kafka' }, spec })
        return act.forMs === undefined ? undefined : later(act.forMs, () => api.delete(budgetsOf(world)))
      }
      case 'pause-api-server':
        return this.#running.push(world.plane.pauseApiServer(act.forMs))
      case 'kill-exporter':
        kubelet.signal(await this.#exporter(act.index), 'SIGKILL')
        return undefined
      case 'delete-exporter':
        return world.deletePod((await this.#exporter(act.index)).metadata.name, world.exporterNamespace)
      case 'cut-exporter':
        return later(act.forMs, await cutFromApiServer((await this.#exporter(act.index)).status.podIP ?? ''))
      case 'roll-exporters':
        return world.plane.despitePauses(async () => {
          const { code, stderr } = await world.kubectl(
            'rollout',
            'restart',
            'deployment',
            `--namespace=${world.exporterNamespace}`,
          )
          if (code !== 0) throw new Error(stderr)
        })
    }
  }

  /**
   * Drains a node. kubectl retries a refusal, but exits if a webhook cannot be reached. It is then run again, as an
   * operator would.
   */
  async #drain(node: string): Promise<void> {
    if (this.#draining.has(node)) return
    this.#draining.add(node)
    const { world } = this.#site
    const end = Date.now() + DRAIN_DEADLINE_MS
    for (;;) {
      const { code, stderr } = await world.drain(node, { timeoutMs: Math.max(1_000, end - Date.now()) })
      this.#note(`the drain of ${node} exited with ${code}`)
      if (code === 0) break
      if (Date.now() >= end) {
        this.#violations.push({ kind: 'hung', text: `the drain of ${node}: ${stderr.trim().split('\n').at(-1) ?? ''}` })
        break
      }
      this.#reruns++
      await sleep(2_000)
    }
    await world.uncordon(node)
    this.#draining.delete(node)
  }

  /**
   * Makes a broker's pod unready, and drains its node until the pod is gone. Only a replacement cures the pod, so a
   * budget blocks the other brokers until this one is evicted.
   */
  async #drainUnready({ metadata, spec }: Pod): Promise<void> {
    const { world, kafka } = this.#site
    kafka.unready.add(metadata.name)
    while (this.#violations.length === 0 && world.pods().some((pod) => pod.metadata.uid === metadata.uid)) {
      await sleep(2_000)
      this.#running.push(this.#drain(spec.nodeName ?? ''))
    }
    kafka.unready.delete(metadata.name)
  }

  #broker(index: number): Promise<Pod> {
    return this.#find(() =>
      this.#site.world
        .pods()
        .find(({ metadata, spec }) => metadata.name === `kafka-${index}` && spec.nodeName !== undefined),
    )
  }

  #exporter(index: number): Promise<Pod> {
    return this.#find(() => {
      const running = this.#site.world
        .exporters()
        .filter((pod) => !isTerminating(pod) && pod.status.podIP !== undefined)
      return running[index] ?? running[0]
    })
  }

  /** Waits for the pod that a step needs, because an earlier step may just have removed it. */
  async #find(look: () => Pod | undefined): Promise<Pod> {
    await waitUntil('the pod of a step', () => look() !== undefined, SETTLE_DEADLINE_MS)
    const pod = look()
    if (pod === undefined) return this.#find(look)
    this.#note(`  that is ${pod.metadata.name} on ${pod.spec.nodeName ?? ''}`)
    return pod
  }

  #outcome(seed: number): Outcome {
    const { world, kafka } = this.#site
    const isOurs = (at: number): boolean => at >= this.#startedAt && at < Infinity
    const { pauses } = world.plane
    for (const { from, until } of pauses)
      if (isOurs(until)) this.#note(`the API server is paused for ${until - from} ms`, from)
    for (const { pod, at, partitions, remaining, eviction } of kafka.unsafeEvictions()) {
      if (!isOurs(at)) continue
      const cause = eviction.silentWebhooks > 0 ? `, after ${eviction.silentWebhooks} of the webhooks failed open` : ''
      const text = `${pod} was evicted at ${timeOf(at)}${cause}: ${partitions.length} partitions below min ISR, brokers left: [${remaining.join()}]`
      this.#violations.push({ kind: wasUnheard(eviction, REPLICAS, pauses) ? 'unheard' : 'unsafe', text })
    }
    const evictions = { allowed: 0, refused: 0, failed: 0 }
    let failedOpen = 0
    for (const request of world.plane.audit.requests()) {
      const { resource, namespace, name, code, message, receivedAt, completedAt, isDryRun } = request
      if (resource !== 'pods/eviction' || isDryRun || !isOurs(receivedAt)) continue
      if (namespace === world.namespace) evictions[code < 300 ? 'allowed' : code < 500 ? 'refused' : 'failed']++
      else if (namespace !== world.exporterNamespace) continue
      if (code < 300 && request.silentWebhooks >= REPLICAS) failedOpen++
      const reason = message.replace(/^admission webhook \S+ denied the request: |^Internal error .* Post \S+ /, '')
      this.#note(`eviction of ${name}: ${code} after ${completedAt - receivedAt} ms ${reason}`, completedAt)
    }
    for (const { pod, broker, startedAt, inSyncAt, signalledAt, exitedAt } of kafka.runs) {
      const times = { starts: startedAt, 'is in sync': inSyncAt, 'gets a signal': signalledAt, exits: exitedAt }
      for (const [what, at] of Object.entries(times))
        if (isOurs(at)) this.#note(`${pod} (broker ${broker}) ${what}`, at)
    }
    return {
      seed,
      world: world.namespace,
      failurePolicy: this.#site.failurePolicy,
      seconds: Math.round((Date.now() - this.#startedAt) / 1_000),
      evictions,
      reruns: this.#reruns,
      stalledMs: Math.round(this.#stalls.max / 1e6),
      violations: this.#violations,
      failedOpen,
      timeline: this.#events.toSorted(([a], [b]) => a - b).map(([at, text]) => `${timeOf(at)} ${text}`),
    }
  }

  #note(text: string, at = Date.now()): void {
    this.#events.push([at, text])
  }
}

function budgetsOf({ namespace }: World): string {
  return `/apis/policy/v1/namespaces/${namespace}/poddisruptionbudgets`
}

/** In UTC, like the pods' logs. */
function timeOf(at: number): string {
  return new Date(at).toISOString().slice(11, 23)
}
