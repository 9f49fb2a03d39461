/**
 * Reads, writes and watches one Lease. Every request names the Lease, even the one that creates it, so that a Role can
 * limit all verbs with `resourceNames`.
 */
import * as z from 'zod'
import type { LeaseAccess, LeaseContent, LeaseFailure, LeaseResult, StoredLease } from '../../model/records/lease.ts'
import { inClusterClient, type ApiFailure, type ApiResult, type KubernetesClient } from './client.ts'
import { watch, type Watcher } from './watch.ts'

const annotation = 'kafka-ha-exporter/turns'

const metadataSchema = z.looseObject({
  resourceVersion: z.string(),
  annotations: z.record(z.string(), z.string()).optional(),
})
const leaseSchema = z.object({ metadata: metadataSchema })

export function inClusterLease(name: string): LeaseResult<LeaseAccess> {
  const client = inClusterClient()
  return client.ok ? { ok: true, value: leaseAccess(client.value, name) } : { ...client, kind: 'denied' }
}

export function leaseAccess(client: KubernetesClient, name: string): LeaseAccess {
  const collection = `/apis/coordination.k8s.io/v1/namespaces/${encodeURIComponent(client.namespace)}/leases`
  const path = `${collection}/${encodeURIComponent(name)}`
  /**
   * The metadata of each Lease that was read. A write sends it back, to keep other tools' labels and annotations. The
   * UID in it makes the write fail if the Lease was deleted meanwhile.
   */
  const metadataOf = new WeakMap<StoredLease, z.infer<typeof metadataSchema>>()

  function stored(object: unknown): LeaseResult<StoredLease> {
    const metadata = leaseSchema.safeParse(object).data?.metadata
    if (metadata === undefined) return { ok: false, kind: 'unreachable', detail: 'the response is not a Lease' }
    const value = { version: metadata.resourceVersion, text: metadata.annotations?.[annotation] }
    metadataOf.set(value, metadata)
    return { ok: true, value }
  }

  function put(url: string, over: StoredLease, content: LeaseContent, timeoutMs: number): Promise<ApiResult<unknown>> {
    const known = metadataOf.get(over)
    const metadata = {
      // To create the Lease, send the version 1, which the API server ignores at creation. No existing Lease has that
      // version, so the write fails with a conflict if the Lease exists by now.
      ...(known ?? { name, resourceVersion: '1', labels: { 'app.kubernetes.io/managed-by': 'kafka-ha-exporter' } }),
      annotations: { ...known?.annotations, [annotation]: content.text },
    }
    const spec = { holderIdentity: content.holder }
    const body = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec }
    return client.request('PUT', url, { timeoutMs, body })
  }

  return {
    now: () => client.now(),
    async read(timeoutMs) {
      const response = await client.request('GET', path, { timeoutMs })
      if (response.ok) return stored(response.value)
      return response.status === 404 ? { ok: true, value: { version: undefined, text: undefined } } : failure(response)
    },
    async write(over, content, timeoutMs) {
      const response = await put(path, over, content, timeoutMs)
      return response.ok ? stored(response.value) : failure(response)
    },
    async tryWrite(over, timeoutMs) {
      const response = await put(`${path}?dryRun=All`, over, { text: '', holder: undefined }, timeoutMs)
      return response.ok ? response : failure(response)
    },
    watch(report, signal) {
      const watcher: Watcher<string> = {
        select: (object) => leaseSchema.safeParse(object).data?.metadata.resourceVersion,
        onList: ([version]) => report({ ok: true, value: version }),
        onEvent: (version, isDeleted) => report({ ok: true, value: isDeleted ? undefined : version }),
        onFailure: (cause) => report(failure(cause)),
      }
      void watch(client, collection, { fieldSelector: `metadata.name=${name}` }, watcher, signal)
    },
  }
}

function failure({ status, detail, retryAfterMs }: ApiFailure): LeaseFailure {
  if (status === 409) return { ok: false, kind: 'conflict', detail }
  return { ok: false, kind: status === 403 ? 'denied' : 'unreachable', detail, retryAfterMs }
}
