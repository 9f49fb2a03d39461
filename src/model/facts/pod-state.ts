/** What Kubernetes reports about the container of a server. Times are in Unix ms, and texts are fit for display. */
import type { PodName } from './pods.ts'

export const podCauses = ['oom_killed', 'evicted', 'container_exit', 'pod_waiting'] as const
export type PodCause = (typeof podCauses)[number]
export const isPodCause = (cause: string): cause is PodCause => podCauses.some((each) => each === cause)

export interface PodReport {
  readonly cause: PodCause
  readonly at: number
  readonly detail: string
  /** When the container that exited had started. */
  readonly startedAt?: number | undefined
  /** SIGKILL ended the container, so its output does not explain the exit. */
  readonly isKilled?: boolean
  /** The last exception that the container printed just before its exit. */
  readonly error?: string | undefined
}

export interface PodState extends PodName {
  /** The servers in this pod: a node id, or the `host:port` of a ZooKeeper server or controller. */
  readonly servers: readonly string[]
  readonly restarts: number
  readonly isRunning: boolean
  /** The Kafka version in the tag of the running container's image. Absent for an image whose tags are not known. */
  readonly kafkaVersion?: string | undefined
  readonly isBackingOff: boolean
  readonly unreadySince: number | undefined
  /** The last termination, however old, unless it was clean or requested. */
  readonly termination: PodReport | undefined
  /** What keeps the container from starting. */
  readonly obstacle: PodReport | undefined
}

/**
 * The tolerance for matching a container's termination to a server failure. Kubernetes reports whole seconds, and a
 * probe notices an exit only after a moment.
 */
export const terminationSlackMs = 10_000
/** The grace period before an `obstacle` counts, because a replaced pod is often unschedulable for a moment. */
export const obstacleGraceMs = 20_000
