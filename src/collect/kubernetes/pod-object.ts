/** Reduces a Pod object to the few fields that the exporter keeps. The rest is large, and may contain secrets. */
import * as z from 'zod'
import type { Pod } from '../../model/facts/pods.ts'

const text = z.string().optional()
const ips = z.array(z.object({ ip: z.string() })).default([])

const podSchema = z.object({
  metadata: z.object({
    namespace: z.string(),
    name: z.string(),
    uid: z.string(),
    deletionTimestamp: z.string().nullish(),
    ownerReferences: z.array(z.object({ kind: z.string() })).default([]),
  }),
  spec: z.object({
    hostname: text,
    nodeName: text,
    hostNetwork: z.boolean().default(false),
    // Reading hostPort is enough, because with hostNetwork the API server copies each containerPort to hostPort.
    containers: z.array(z.object({ ports: z.array(z.object({ hostPort: z.number().optional() })).default([]) })),
  }),
  status: z.object({
    phase: text,
    podIPs: ips,
    hostIP: text,
    hostIPs: ips,
    conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
  }),
})

const workloads = new Map<string | undefined, Pod['workload']>([
  ['ReplicaSet', 'deployment'],
  ['DaemonSet', 'other'],
  ['Job', 'other'],
  ['Node', 'other'],
])

/** Returns undefined if the object is no pod. */
export function podOf(object: unknown): Pod | undefined {
  const { data } = podSchema.safeParse(object)
  if (data === undefined) return undefined
  const { metadata, spec, status } = data
  // Ignore the addresses of a finished pod. It still shows them, although another pod may have them by now.
  const isFinished = status.phase === 'Succeeded' || status.phase === 'Failed'
  const ports = spec.containers.flatMap((container) => container.ports.flatMap(({ hostPort }) => hostPort ?? []))
  const isOnNode = !isFinished && (spec.hostNetwork || ports.length > 0)
  const nodeIps = [...status.hostIPs, ...(spec.hostNetwork ? status.podIPs : [])].map(({ ip }) => ip)
  const hosts = [spec.nodeName, status.hostIP, ...nodeIps].filter((host) => host !== undefined)
  return {
    namespace: metadata.namespace,
    name: metadata.name,
    uid: metadata.uid,
    hostname: spec.hostname,
    addresses: isFinished || spec.hostNetwork ? [] : status.podIPs.map(({ ip }) => ip),
    onNode: isOnNode ? { hosts, ports, isHostNetwork: spec.hostNetwork } : undefined,
    workload: workloads.get(metadata.ownerReferences[0]?.kind) ?? 'stateful',
    isReady: status.conditions.some((condition) => condition.type === 'Ready' && condition.status === 'True'),
    isTerminating: typeof metadata.deletionTimestamp === 'string',
  }
}
