/** The fields of Kubernetes' objects that the testbed reads. */

export type Fields = Readonly<Record<string, unknown>>
export type Strings = Readonly<Record<string, string>>

export interface KubeObject {
  readonly metadata: {
    readonly name: string
    readonly namespace: string
    readonly uid: string
    readonly resourceVersion: string
    readonly generation?: number
    readonly labels?: Strings
    readonly annotations?: Strings
    readonly deletionTimestamp?: string
    readonly deletionGracePeriodSeconds?: number
  }
}

export interface Handler {
  readonly httpGet?: { readonly path: string; readonly port: string | number; readonly scheme: string }
  readonly tcpSocket?: { readonly port: string | number }
  readonly exec?: { readonly command: readonly string[] }
  readonly sleep?: { readonly seconds: number }
}

export interface Probe extends Handler {
  readonly initialDelaySeconds?: number
  readonly periodSeconds: number
  readonly timeoutSeconds: number
  readonly failureThreshold: number
}

interface KeyReference {
  readonly name: string
  readonly key: string
}

export interface Variable {
  readonly name: string
  readonly value?: string
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string }
    readonly secretKeyRef?: KeyReference
    readonly configMapKeyRef?: KeyReference
  }
}

export interface Container {
  readonly name: string
  readonly image: string
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly env?: readonly Variable[]
  readonly ports?: readonly { readonly name?: string; readonly containerPort: number }[]
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: boolean }[]
  readonly startupProbe?: Probe
  readonly readinessProbe?: Probe
  readonly livenessProbe?: Probe
  readonly lifecycle?: { readonly preStop?: Handler }
}

export interface KeySelection {
  readonly name?: string
  readonly secretName?: string
  readonly items?: readonly { readonly key: string; readonly path: string }[]
}

export interface FileSource {
  readonly configMap?: KeySelection
  readonly secret?: KeySelection
  readonly serviceAccountToken?: { readonly path: string; readonly expirationSeconds: number }
  readonly downwardAPI?: {
    readonly items: readonly { readonly path: string; readonly fieldRef: { readonly fieldPath: string } }[]
  }
}

export interface Volume extends FileSource {
  readonly name: string
  readonly emptyDir?: Fields
  readonly persistentVolumeClaim?: { readonly claimName: string }
  readonly projected?: { readonly sources: readonly FileSource[] }
}

export interface Pod extends KubeObject {
  readonly spec: {
    readonly nodeName?: string
    readonly hostname?: string
    readonly subdomain?: string
    readonly serviceAccountName: string
    readonly containers: readonly [Container, ...Container[]]
    readonly volumes?: readonly Volume[]
  }
  readonly status: {
    readonly phase: string
    readonly podIP?: string
    readonly conditions?: readonly { readonly type: string; readonly status: string }[]
    readonly containerStatuses?: readonly { readonly restartCount: number }[]
  }
}

export interface Service extends KubeObject {
  readonly spec: { readonly clusterIP?: string }
}

export interface Claim extends KubeObject {
  readonly spec: {
    readonly accessModes: readonly string[]
    readonly storageClassName?: string
    readonly resources: { readonly requests: Strings }
  }
}

export interface Deployment extends KubeObject {
  readonly spec: { readonly replicas: number }
  readonly status: Readonly<
    Partial<Record<'observedGeneration' | 'replicas' | 'updatedReplicas' | 'readyReplicas', number>>
  >
}

export function isTerminating(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp !== undefined
}

/** Ready, and not terminating. */
export function isReady(pod: Pod): boolean {
  const { conditions = [] } = pod.status
  return !isTerminating(pod) && conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
}

export function podPath({ namespace, name }: { readonly namespace: string; readonly name: string }): string {
  return `/api/v1/namespaces/${namespace}/pods/${name}`
}
