/** Finds the pod and the container of each server. No pod is assigned to a server whose address is ambiguous. */
import { namespaceIn, podsAt, podsNamed } from '../../model/facts/pod-hosts.ts'
import type { PodName } from '../../model/facts/pods.ts'
import type { Address } from '../../model/helpers/address.ts'
import type { Container, DetailedPod } from './pod-details.ts'

export interface WantedServer {
  /** The server's id, as in `PodState.servers`. */
  readonly id: string
  readonly program: 'kafka' | 'zookeeper'
  readonly address: Address | undefined
  /**
   * Whether the address is still known to be this server's. The IP address of a broker that Kafka no longer lists may
   * belong to another pod by now.
   */
  readonly ownsAddress: boolean
}

export interface Home extends PodName, Pick<WantedServer, 'program'> {
  readonly container: string
  /** Set if the pod was inferred only from the ordinal in its name (`homeByOrdinal`). */
  readonly isInferred?: true
  /** Set if the pod was found by this IP address, or by its node's name. */
  readonly foundAt?: string | undefined
}

interface Pods {
  find(key: string): readonly DetailedPod[]
}

const onlyOne = <Item>(items: readonly Item[]): Item | undefined => (items.length === 1 ? items[0] : undefined)

/**
 * Maps each server's id to its pod and container (its `Home`). A server keeps its previous entry while its pod is being
 * replaced.
 */
export function homesOf(
  servers: readonly WantedServer[],
  pods: Pods,
  before: ReadonlyMap<string, Home>,
): ReadonlyMap<string, Home> {
  const homes = new Map<string, Home>()
  for (const server of servers) {
    const last = before.get(server.id)
    const home =
      homeByName(server, pods) ??
      homeByAddress(server, pods, last) ??
      (last?.isInferred && server.ownsAddress ? undefined : last)
    if (home !== undefined) homes.set(server.id, home)
  }
  for (const { id, ownsAddress } of servers) {
    const home = homes.has(id) || ownsAddress ? undefined : homeByOrdinal(Number(id), homes, pods)
    if (home !== undefined) homes.set(id, home)
  }
  return homes
}

function homeByName({ address, program }: WantedServer, pods: Pods): Home | undefined {
  if (address === undefined) return undefined
  const [, service] = address.host.toLowerCase().split('.')
  // A host name with a domain must also name the pod's subdomain or a namespace. Otherwise kafka-1.example.com, which
  // may be a server of another cluster, would match the pod kafka-1.
  const pod = onlyOne(
    podsNamed(address.host, pods).filter(
      ({ subdomain }) => service === undefined || service === subdomain || namespaceIn(address.host) !== undefined,
    ),
  )
  const container = pod && ownContainer(pod.containers, program, address.port)
  return pod && container && { namespace: pod.namespace, name: pod.name, container: container.name, program }
}

/**
 * Finds a server's pod by its IP address or its node. Another pod at the same address is rejected while the server's
 * previous pod is unready: Kafka lists a crashed broker until its session expires, and any new pod can get its IP
 * address before that.
 */
function homeByAddress(
  { address, program, ownsAddress }: WantedServer,
  pods: Pods,
  last: Home | undefined,
): Home | undefined {
  if (address === undefined || !ownsAddress) return undefined
  const pod = onlyOne(podsAt(address, pods))
  const container = pod && ownContainer(pod.containers, program, address.port)
  if (pod === undefined || container === undefined) return undefined
  const isServer = container.name.includes(program) || container.ports.includes(address.port)
  const isReused = last?.foundAt === address.host && last.name !== pod.name && isUnready(last, pods)
  return isServer && !isReused
    ? { namespace: pod.namespace, name: pod.name, container: container.name, program, foundAt: address.host }
    : undefined
}

function isUnready({ namespace, name }: PodName, pods: Pods): boolean {
  return pods.find(name).some((pod) => pod.namespace === namespace && !pod.isReady)
}

/**
 * Picks the server's container in a pod. The container's name is tried before its ports, because a proxy's container
 * may declare the server's port.
 */
function ownContainer(containers: readonly Container[], program: string, port: number): Container | undefined {
  const candidates = containers.filter(({ name }) => !/proxy|envoy|sidecar|exporter|tunnel/.test(name))
  return (
    candidates.find(({ name }) => name === program) ??
    onlyOne(candidates) ??
    onlyOne(candidates.filter(({ ports }) => ports.includes(port)))
  )
}

/**
 * Infers a broker's pod from the ordinals of the other brokers' pods. This is needed if the exporter starts in an
 * outage, because a broker that is down then has no address. If brokers 100 and 102 run in kafka-0 and kafka-2, broker
 * 101 runs in kafka-1.
 *
 * Every other node in that set of pods must lead to the same pod. Generated broker ids follow the start order and not
 * the ordinals, so the pod must also be unready and must not belong to another node.
 */
function homeByOrdinal(id: number, homes: ReadonlyMap<string, Home>, pods: Pods): Home | undefined {
  const guesses = [...homes].flatMap(([other, home]) => {
    const [, set, ordinal] = /^(.+)-(\d+)$/.exec(home.name) ?? []
    const name = `${set}-${Number(ordinal) + id - Number(other)}`
    return set === undefined || home.isInferred || Number.isNaN(Number(other))
      ? []
      : [{ set, witness: home.name, home: { ...home, name, foundAt: undefined, isInferred: true as const } }]
  })
  const possible = guesses.filter(
    ({ set, home }) =>
      guesses.every((other) => other.set !== set || other.home.name === home.name) &&
      isUnready(home, pods) &&
      !guesses.some(({ witness }) => witness === home.name) &&
      (home.name === `${set}-${id}` || guesses.filter((other) => other.set === set).length > 1),
  )
  return new Set(possible.map(({ home }) => home.name)).size === 1 ? possible[0]?.home : undefined
}
