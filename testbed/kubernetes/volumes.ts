/** What a pod gets from the API server: the files of its volumes, and its environment. */
import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Api } from './api.ts'
import { API_SERVICE, GATEWAY } from './network.ts'
import type { FileSource, KeySelection, Pod, Strings, Variable, Volume } from './objects.ts'

type Files = readonly (readonly [name: string, content: Buffer])[]

export class PodInputs {
  readonly #api: Api
  readonly #pod: Pod
  readonly #ip: string
  readonly #directory: string
  /** By volume, its current content. */
  readonly #written = new Map<string, string>()
  #token: string | undefined

  constructor(api: Api, pod: Pod, ip: string, directory: string) {
    this.#api = api
    this.#pod = pod
    this.#ip = ip
    this.#directory = directory
  }

  /** The directory of a volume. That of a claim outlives the pod. */
  pathOf(volume: string): string {
    const { metadata, spec } = this.#pod
    const claim = spec.volumes?.find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName
    return join(this.#directory, ...(claim === undefined ? [metadata.uid, volume] : [metadata.namespace, claim]))
  }

  /** Creates the volumes, or brings them up to date. */
  async syncVolumes(): Promise<void> {
    await Promise.all((this.#pod.spec.volumes ?? []).map((volume) => this.#sync(volume)))
  }

  async environment(): Promise<Strings> {
    const env: Record<string, string> = {
      HOSTNAME: this.#pod.metadata.name,
      KUBERNETES_SERVICE_HOST: API_SERVICE,
      KUBERNETES_SERVICE_PORT: '443',
    }
    for (const variable of this.#pod.spec.containers[0].env ?? [])
      env[variable.name] = await this.#valueOf(variable, env)
    return env
  }

  async #valueOf({ name, value = '', valueFrom }: Variable, earlier: Strings): Promise<string> {
    if (valueFrom === undefined) return expand(value, earlier)
    const { fieldRef, secretKeyRef, configMapKeyRef } = valueFrom
    if (fieldRef !== undefined) return this.#field(fieldRef.fieldPath)
    const reference = secretKeyRef ?? configMapKeyRef ?? unsupported(`the source of ${name}`)
    const selection = { name: reference.name, items: [{ key: reference.key, path: name }] }
    const files = await this.#keys(secretKeyRef === undefined ? 'configmaps' : 'secrets', selection)
    return String(files[0]?.[1])
  }

  async #sync(volume: Volume): Promise<void> {
    const path = this.pathOf(volume.name)
    mkdirSync(path, { recursive: true })
    chmodSync(path, 0o777)
    if (volume.emptyDir !== undefined || volume.persistentVolumeClaim !== undefined) return
    const files = (
      await Promise.all((volume.projected?.sources ?? [volume]).map((source) => this.#files(source)))
    ).flat()
    const content = files.join('\0')
    if (this.#written.get(volume.name) !== content) publish(path, files)
    this.#written.set(volume.name, content)
  }

  async #files(source: FileSource): Promise<Files> {
    const { configMap, secret, downwardAPI, serviceAccountToken } = source
    if (configMap !== undefined) return this.#keys('configmaps', configMap)
    if (secret !== undefined) return this.#keys('secrets', secret)
    if (downwardAPI !== undefined)
      return downwardAPI.items.map(({ path, fieldRef }) => [path, Buffer.from(this.#field(fieldRef.fieldPath))])
    const { path, expirationSeconds } = serviceAccountToken ?? unsupported(`the volume ${JSON.stringify(source)}`)
    this.#token ??= await this.#requestToken(expirationSeconds)
    return [[path, Buffer.from(this.#token)]]
  }

  async #requestToken(expirationSeconds: number): Promise<string> {
    const { name, namespace, uid } = this.#pod.metadata
    const { status } = await this.#api.create<{ status: { token: string } }>(
      `/api/v1/namespaces/${namespace}/serviceaccounts/${this.#pod.spec.serviceAccountName}/token`,
      { spec: { expirationSeconds, boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name, uid } } },
    )
    return status.token
  }

  async #keys(
    kind: 'configmaps' | 'secrets',
    { secretName = '', name = secretName, items }: KeySelection,
  ): Promise<Files> {
    const { data = {} } = await this.#api.get<{ data?: Strings }>(
      `/api/v1/namespaces/${this.#pod.metadata.namespace}/${kind}/${name}`,
    )
    return (items ?? Object.keys(data).map((key) => ({ key, path: key }))).map(({ key, path }) => {
      const value = data[key]
      if (value === undefined) throw new Error(`${kind}/${name} has no key ${key}`)
      return [path, Buffer.from(value, kind === 'secrets' ? 'base64' : 'utf8')]
    })
  }

  #field(path: string): string {
    const { metadata, spec } = this.#pod
    const fields: Readonly<Record<string, string | undefined>> = {
      'metadata.name': metadata.name,
      'metadata.namespace': metadata.namespace,
      'metadata.uid': metadata.uid,
      'spec.nodeName': spec.nodeName,
      'spec.serviceAccountName': spec.serviceAccountName,
      'status.podIP': this.#ip,
      'status.hostIP': GATEWAY,
    }
    return fields[path] ?? unsupported(`the field ${path}`)
  }
}

/** Replaces `$(NAME)`, as Kubernetes does in arguments and variables. */
export function expand(text: string, env: Strings): string {
  return text.replace(/\$\((\w+)\)/g, (whole, name: string) => env[name] ?? whole)
}

/** Changes all files at once by replacing the link `..data`, as a kubelet does. */
function publish(volume: string, files: Files): void {
  const version = mkdtempSync(join(volume, '..version-'))
  chmodSync(version, 0o755)
  for (const [name, content] of files) writeFileSync(join(version, name), content)
  symlinkSync(basename(version), join(volume, '..next'))
  renameSync(join(volume, '..next'), join(volume, '..data'))
  for (const [name] of files) if (!existsSync(join(volume, name))) symlinkSync(`..data/${name}`, join(volume, name))
}

function unsupported(what: string): never {
  throw new Error(`the kubelet's stand-in does not support ${what}`)
}
