/**
 * Finds the cluster that a command is about, at the address of an exporter. Broker ids repeat across clusters, so an
 * answer about another cluster would look right. With `--cluster`, no other request is sent before the exporter has
 * confirmed the name.
 */
import { clusterNamesText, clusterPath, isClusterName } from '../../model/settings/fleet.ts'
import type { FleetStatus } from '../../answers/status/fleet.ts'
import type { Status } from '../../answers/status/status-json.ts'
import type { UnknownTopic } from '../../answers/topics/topic-json.ts'
import type { TopicJson } from '../../outputs/web/api/topics.ts'
import { pageUrl, parseJsonObject, PermanentFailure, requestExporter, type ClientOptions } from './client.ts'

const statusPage = '/api/v1/status'

/** The exporter responded, and does not watch the cluster of `--cluster`. */
export class OtherCluster extends PermanentFailure {}

/** Methods reject with an error that is fit to show to the user. */
export class ExporterClient {
  readonly origin: string
  /** The exporter's URL, without a trailing slash. */
  readonly base: string
  readonly #address: string
  readonly #connection: ClientOptions
  /** The path of the cluster's routes below the address; undefined until the exporter has confirmed the name. */
  #prefix: string | undefined

  /**
   * Throws if the address is invalid, so that this is noticed before another exporter has granted a turn (a restart
   * lock).
   */
  constructor(address: string, connection: ClientOptions) {
    this.origin = pageUrl(address, '/').origin
    this.base = `${this.origin}${pageUrl(address, '/').pathname.slice(0, -1)}`
    this.#address = address
    this.#connection = connection
    this.#prefix = connection.cluster === undefined ? '' : undefined
  }

  /** The status of the chosen cluster. Without `--cluster`, the status of whatever the exporter watches. */
  async status(): Promise<Status | FleetStatus> {
    const found = await this.#statusAt('').catch((error: unknown) => {
      if (error instanceof Error) error.message += this.#clusterHint()
      throw error
    })
    this.#prefix ??= this.#prefixIn(found)
    return this.#prefix === '' ? found : this.#statusAt(this.#prefix)
  }

  /** Without `--cluster`, an exporter of several clusters refuses the request, and says which it watches. */
  async topic(name: string): Promise<TopicJson | UnknownTopic> {
    const body = await this.request('GET', '/api/v1/topic', new URLSearchParams({ topic: name }), [200, 400, 404])
    if (isTopic(body)) return body
    if (Array.isArray(body['clusters']) && typeof body['text'] === 'string') throw new Error(body['text'])
    throw new Error(`${this.origin} does not report on topics: is this an exporter of this version?`)
  }

  /** Where the cluster's routes are below `base`, once `status()` has resolved. */
  get path(): string {
    return this.#prefix ?? ''
  }

  async url(page: string): Promise<URL> {
    this.#prefix ??= this.#prefixIn(await this.#statusAt(''))
    return pageUrl(this.#address, `${this.#prefix}${page}`)
  }

  /** Resolves with the JSON object of a response that has one of these HTTP statuses, or with an empty object. */
  async request(
    method: 'GET' | 'POST' | 'DELETE',
    page: string,
    query: URLSearchParams,
    statuses: readonly number[],
  ): Promise<Readonly<Record<string, unknown>>> {
    const url = await this.url(page)
    url.search = query.toString()
    return parseJsonObject(await requestExporter(url, this.#connection, method, (status) => statuses.includes(status)))
  }

  /**
   * A hint for a user who gave a cluster's name without --cluster. In `status URL payments`, the second word is read as
   * the host of another exporter.
   */
  #clusterHint(): string {
    const isBareWord = isClusterName(this.#address) && !this.#address.includes('.')
    return isBareWord && this.#connection.cluster === undefined
      ? `. If ${this.#address} is a cluster, write --cluster=${this.#address}`
      : ''
  }

  async #statusAt(prefix: string): Promise<Status | FleetStatus> {
    const url = pageUrl(this.#address, `${prefix}${statusPage}`)
    const body = parseJsonObject(await requestExporter(url, this.#connection))
    if (isStatus(body) || isFleetStatus(body)) return body
    throw new Error(`${this.origin} sent an unexpected response: is this the exporter?`)
  }

  #prefixIn(status: Status | FleetStatus): string {
    const { cluster = '' } = this.#connection
    const names = 'clusters' in status ? status.clusters.map(({ name }) => name) : namesOf(status)
    if (names.includes(cluster)) return 'clusters' in status ? clusterPath(cluster) : ''
    const inUrl = /\/clusters\/[^/]+$/.exec(this.base)?.[0]
    if (inUrl !== undefined && names.some((name) => clusterPath(name) === inUrl)) {
      throw new OtherCluster(
        `the URL names the cluster ${clusterNamesText(names)}, but --cluster names ${cluster}: remove ${inUrl} from the URL, or remove --cluster`,
      )
    }
    throw new OtherCluster(
      names.length === 0
        ? `the exporter at ${this.origin} has no name for its cluster: remove --cluster, or start it with --kafka.labels=kafka_cluster=${cluster}`
        : `the exporter at ${this.origin} does not watch the cluster ${cluster}, only ${clusterNamesText(names)}`,
    )
  }
}

/** The name of a single cluster, if it has one. */
export function namesOf({ cluster }: Partial<Status>): readonly string[] {
  return typeof cluster?.name === 'string' ? [cluster.name] : []
}

function hasLevel(value: unknown): value is Readonly<Record<string, unknown>> {
  const { level } = Object(value) as { level?: unknown }
  return ['ok', 'warning', 'critical', 'unknown'].some((known) => known === level)
}

function isStatus(body: unknown): body is Status {
  return hasLevel(body) && Array.isArray(body['findings']) && 'brief' in body && !('clusters' in body)
}

function isTopic(body: unknown): body is TopicJson | UnknownTopic {
  return hasLevel(body) && typeof body['topic'] === 'string' && Array.isArray(body['partitions'] ?? body['nearest'])
}

function isFleetStatus(body: unknown): body is FleetStatus {
  const isRow = (row: unknown): boolean =>
    hasLevel(row) && typeof row['name'] === 'string' && isClusterName(row['name'])
  return (
    hasLevel(body) && Array.isArray(body['clusters']) && body['clusters'].length > 0 && body['clusters'].every(isRow)
  )
}
