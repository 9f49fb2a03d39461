/** Reduces a Pod object to what explains the exit of a container. It quotes Kubernetes, and guesses nothing. */
import * as z from 'zod'
import type { PodReport, PodState } from '../../model/facts/pod-state.ts'
import type { Pod } from '../../model/facts/pods.ts'
import { podOf } from '../kubernetes/pod-object.ts'
import { quotable } from '../logs/parse/owned.ts'

export interface Container {
  readonly name: string
  readonly ports: readonly number[]
  /** The id of the instance whose log the kubelet serves: the current one, or the last one during a back-off. */
  readonly instance: string | undefined
  /** The id of the instance before it, which `previous=true` serves. */
  readonly previous: string | undefined
  readonly state: Omit<PodState, 'servers'>
}

export interface DetailedPod extends Pod {
  readonly subdomain: string | undefined
  readonly containers: readonly Container[]
}

const text = z.string().optional()
const time = z
  .string()
  .nullish()
  .transform((given) => Date.parse(given ?? '') || undefined)
const explained = z.object({ reason: text, message: text })
const terminated = explained.extend({ exitCode: z.int(), startedAt: time, finishedAt: time, containerID: text })
const phase = z.object({
  running: z.object({}).optional(),
  waiting: explained.optional(),
  terminated: terminated.optional(),
})
const statuses = z
  .array(
    z.object({
      name: z.string(),
      containerID: text,
      image: text,
      restartCount: z.int(),
      state: phase.default({}),
      lastState: phase.default({}),
    }),
  )
  .default([])
const container = z.object({
  name: z.string(),
  restartPolicy: text,
  ports: z.array(z.object({ containerPort: z.int(), hostPort: z.int().optional() })).default([]),
  resources: z.object({ limits: z.object({ memory: text }).optional() }).optional(),
})
const schema = z.object({
  // The name is validated strictly, because it becomes part of a command in the advice.
  metadata: z.object({ name: z.string().regex(/^[a-z\d][a-z\d.-]{0,252}$/), creationTimestamp: time }),
  spec: z.object({ subdomain: text, containers: z.array(container), initContainers: z.array(container).default([]) }),
  status: explained.extend({
    conditions: z
      .array(explained.extend({ type: z.string(), status: z.string(), lastTransitionTime: time }))
      .default([]),
    containerStatuses: statuses,
    initContainerStatuses: statuses,
  }),
})
type Details = z.infer<typeof schema>

const ordinaryWaits = ['ContainerCreating', 'PodInitializing', undefined]
/** 143 is the JVM's exit code after SIGTERM. */
const cleanCodes = [0, 143]
const killedCode = 137
/**
 * The images whose tag states the Kafka version: `apache/kafka:4.1.1`, `bitnami/kafka:3.9.0-debian-12-r1` and
 * `strimzi/kafka:0.45.0-kafka-3.9.0`. Other tags may have a vendor's or a user's own numbers.
 */
const versionedImage =
  /(?:^|\/)(?:(?:apache|bitnami|bitnamilegacy)\/kafka(?:-native)?:|strimzi\/kafka:[\w.-]{1,40}-kafka-)(\d{1,3}\.\d{1,3}\.\d{1,3})\b/

/**
 * Quotes Kubernetes' reason and message. Backticks are replaced, because in the exporter's texts they mark commands to
 * run.
 */
const quote = ({ reason, message }: z.infer<typeof explained>): string =>
  quotable([reason, message?.trim().replace(/\.$/, '')].filter(Boolean).join(': '), 300).replaceAll('`', "'")

/** Returns undefined if the object is no pod. */
export function detailedPodOf(object: unknown): DetailedPod | undefined {
  const [pod, details] = [podOf(object), schema.safeParse(object).data]
  if (pod === undefined || details === undefined) return undefined
  const { subdomain, containers } = details.spec
  return { ...pod, subdomain, containers: containers.map((each) => containerOf(each, pod, details)) }
}

function containerOf({ name, ports, resources }: z.infer<typeof container>, pod: Pod, details: Details): Container {
  const { metadata, status } = details
  const {
    containerID,
    image = '',
    restartCount = 0,
    state = {},
    lastState = {},
  } = status.containerStatuses.find((each) => each.name === name) ?? {}
  const last = state.terminated ?? lastState.terminated
  const ready = status.conditions.find(({ type }) => type === 'Ready')
  const unreadySince = pod.isReady ? undefined : (ready?.lastTransitionTime ?? metadata.creationTimestamp)
  const obstacle = obstacleOf(details, state.waiting)
  return {
    name,
    ports: ports.flatMap(({ containerPort, hostPort = containerPort }) => [containerPort, hostPort]),
    instance: state.waiting === undefined ? containerID : last?.containerID,
    previous: state.waiting === undefined ? lastState.terminated?.containerID : undefined,
    state: {
      namespace: pod.namespace,
      name: pod.name,
      restarts: restartCount,
      isRunning: state.running !== undefined,
      kafkaVersion: state.running && versionedImage.exec(image)?.[1],
      isBackingOff: state.waiting?.reason === 'CrashLoopBackOff',
      unreadySince,
      termination:
        evictionOf(status, state.terminated?.finishedAt, unreadySince) ??
        (pod.isTerminating ? undefined : exitOf(last, resources?.limits?.memory)),
      obstacle: obstacle === undefined ? undefined : { cause: 'pod_waiting', at: unreadySince ?? 0, detail: obstacle },
    },
  }
}

function obstacleOf({ spec, status }: Details, waiting: z.infer<typeof explained> = {}): string | undefined {
  const unscheduled = status.conditions.find((each) => each.type === 'PodScheduled' && each.status === 'False')
  if (unscheduled !== undefined) return quote(unscheduled)
  if (waiting.reason === 'PodInitializing') {
    for (const each of status.initContainerStatuses) {
      const failure = initFailureOf(each, spec)
      if (failure !== undefined) return `init container ${each.name}: ${failure}`
    }
  }
  return [...ordinaryWaits, 'CrashLoopBackOff'].includes(waiting.reason) ? undefined : quote(waiting)
}

/**
 * Why an init container is failing, if it is. A failing one runs, exits and backs off in a loop, so its last exit is
 * reported in all these states until it succeeds.
 */
function initFailureOf(
  { name, state, lastState }: z.infer<typeof statuses>[number],
  spec: Details['spec'],
): string | undefined {
  const { restartPolicy, resources } = spec.initContainers.find((each) => each.name === name) ?? {}
  // A running native sidecar does not block the pod, because it is meant to keep running.
  if (restartPolicy === 'Always' && state.running !== undefined) return undefined
  const { waiting = {} } = state
  const exit = exitOf(state.terminated ?? lastState.terminated, resources?.limits?.memory)?.detail
  if (ordinaryWaits.includes(waiting.reason)) return exit
  return waiting.reason === 'CrashLoopBackOff' ? (exit ?? quote(waiting)) : quote(waiting)
}

/**
 * The reasons of a `DisruptionTarget` condition that count as an eviction. A drain and a node's shutdown are
 * disruptions too, but planned ones.
 */
const unplannedDisruptions: readonly unknown[] = ['PreemptionByScheduler', 'DeletionByTaintManager']

/**
 * Reports that the pod was evicted. A disruption counts only once the container has exited, because the container on a
 * node that is only cut off may still be running.
 */
function evictionOf(status: Details['status'], exitedAt: number | undefined, unreadySince = 0): PodReport | undefined {
  if (status.reason === 'Evicted') return { cause: 'evicted', at: exitedAt ?? unreadySince, detail: quote(status) }
  const disruption = status.conditions.find((each) => each.type === 'DisruptionTarget' && each.status === 'True')
  if (exitedAt === undefined || disruption === undefined || !unplannedDisruptions.includes(disruption.reason))
    return undefined
  return { cause: 'evicted', at: exitedAt, detail: quote(disruption) }
}

/**
 * Reports a container's exit, unless it was clean. Only the reason `OOMKilled` shows a lack of memory, because any
 * SIGKILL gives exit code 137.
 */
function exitOf(last: z.infer<typeof terminated> | undefined, limit: string | undefined): PodReport | undefined {
  if (last?.finishedAt === undefined) return undefined
  const { reason, exitCode, startedAt, finishedAt: at } = last
  if (reason === 'OOMKilled') {
    const detail =
      limit === undefined ? 'OOMKilled without a memory limit' : `OOMKilled with a memory limit of ${limit}`
    return { cause: 'oom_killed', at, detail }
  }
  // Do not quote the message if the reason is `Error`, because it is then the container's own output.
  const named = reason === undefined || reason === 'Error' ? '' : `${quote(last)}, `
  return cleanCodes.includes(exitCode)
    ? undefined
    : {
        cause: 'container_exit',
        at,
        startedAt,
        isKilled: exitCode === killedCode,
        detail: `${named}exit code ${exitCode}`,
      }
}
