/** Reads the API server's audit log: its own record of evictions, deletions of pods, and the exporters' requests. */
import { readFileSync } from 'node:fs'
import type { Strings } from './objects.ts'

export const auditPolicy = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  rules: [
    { level: 'None', users: ['kubelet'] },
    { level: 'Request', resources: [{ resources: ['pods/eviction'] }] },
    { level: 'Request', verbs: ['delete'], resources: [{ resources: ['pods'] }] },
    { level: 'Metadata', userGroups: ['system:serviceaccounts'] },
  ],
}

export interface AuditedRequest {
  readonly user: string
  readonly verb: string
  readonly uri: string
  /** The resource with its subresource, as in `pods/eviction`. */
  readonly resource: string
  readonly namespace: string
  readonly name: string
  readonly code: number
  readonly message: string
  /** Milliseconds since the epoch. */
  readonly receivedAt: number
  /** When the request completed or, for a watch, when its response began. */
  readonly completedAt: number
  readonly isDryRun: boolean
  /** A webhook gave no answer, and `failurePolicy: Ignore` admitted the request. */
  readonly hasFailedOpen: boolean
  /** How many webhooks gave no answer and were ignored. */
  readonly silentWebhooks: number
}

interface AuditEvent {
  readonly stage: string
  readonly verb: string
  readonly requestURI: string
  readonly user: { readonly username: string }
  readonly objectRef?: Readonly<Partial<Record<'resource' | 'subresource' | 'namespace' | 'name', string>>>
  readonly requestObject?: { readonly dryRun?: unknown; readonly deleteOptions?: { readonly dryRun?: unknown } }
  readonly responseStatus?: { readonly code: number; readonly message?: string }
  readonly requestReceivedTimestamp: string
  readonly stageTimestamp: string
  readonly annotations?: Strings
}

export class AuditLog {
  readonly #path: string
  #requests: readonly AuditedRequest[] = []
  #parsedBytes = 0

  constructor(path: string) {
    this.#path = path
  }

  requests(): readonly AuditedRequest[] {
    const log = readFileSync(this.#path)
    const end = log.lastIndexOf('\n') + 1
    const events = log
      .toString('utf8', this.#parsedBytes, end)
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as AuditEvent)
      .filter(
        ({ verb, objectRef, stage }) =>
          (verb !== 'watch' && objectRef?.subresource !== 'log') || stage === 'ResponseStarted',
      )
    this.#parsedBytes = end
    return (this.#requests = this.#requests.concat(events.map(requestOf)))
  }
}

function requestOf(event: AuditEvent): AuditedRequest {
  const { resource = '', subresource, namespace = '', name = '' } = event.objectRef ?? {}
  const options = event.requestObject?.deleteOptions ?? event.requestObject
  const silentWebhooks = Object.keys(event.annotations ?? {}).filter((key) => key.startsWith('failed-open.')).length
  return {
    user: event.user.username,
    verb: event.verb,
    uri: event.requestURI,
    resource: subresource === undefined ? resource : `${resource}/${subresource}`,
    namespace,
    name,
    code: event.responseStatus?.code ?? 0,
    message: event.responseStatus?.message ?? '',
    receivedAt: Date.parse(event.requestReceivedTimestamp),
    completedAt: Date.parse(event.stageTimestamp),
    isDryRun: options?.dryRun !== undefined || event.requestURI.includes('dryRun='),
    hasFailedOpen: silentWebhooks > 0,
    silentWebhooks,
  }
}
