/** Finds the pod and the container of each server. A server whose address is ambiguous gets none. */
import { namespaceIn, podsAt, podsNamed } from '../../model/facts/pod-hosts.ts'
import type { PodName } from '../../model/facts/pods.ts'
import type { Address } from '../../model/helpers/address.ts'
import type { Container, DetailedPod } from './pod-details.ts'

export interface WantedServer {
  /** As in `PodState`. */
  readonly id: string
  readonly program: 'kafka' | 'zookeeper'
  readonly address: Address | undefined
  /** The IP address of a broker that Kafka no longer lists may belong to another pod by now. */
  readonly ownsAddress: boolean
}

export interface Home extends PodName, Pick<WantedServer, 'program'> {
  readonly container: string
  /** Set if only the pod's name suggests this. */
  readonly isInferred?: true
  /** Set if the pod was found by this IP address, or by its node's name. */
  readonly foundAt?: string | undefined
}

interface Pods {
  find(key: string): readonly DetailedPod[]
}

const onlyOne = <Item>(items: readonly Item[]): Item | undefined => (items.length === 1 ? items[0] : undefined)

/** Server id -> its container. A server keeps its home while its pod is being replaced. */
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
  // kafka-1.example.com may be a server of another cluster than the pod kafka-1.
  const pod = onlyOne(
    podsNamed(address.host, pods).filter(
      ({ subdomain }) => service === undefined || service === subdomain || namespaceIn(address.host) !== undefined,
    ),
  )
  const container = pod && ownContainer(pod.containers, program, address.port)
  return pod && container && { namespace: pod.namespace, name: pod.name, container: container.name, program }
}

/** Kafka lists a crashed broker until its session expires, and any new pod can get its IP address before that. */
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

/** The name comes first, because a proxy's container may declare the server's port. */
function ownContainer(containers: readonly Container[], program: string, port: number): Container | undefined {
  const candidates = containers.filter(({ name }) => !/proxy|envoy|sidecar|exporter|tunnel/.test(name))
  return (
    candidates.find(({ name }) => name === program) ??
    onlyOne(candidates) ??
    onlyOne(candidates.filter(({ ports }) => ports.includes(port)))
  )
}

/**
 * After a start in an outage, a broker that is down has no address. If brokers 100 and 102 run in kafka-0 and kafka-2,
 * broker 101 runs in kafka-1. Every other node of that set of pods must agree. Generated ids follow the order of the
 * starts instead, so that pod must also be unready and have no other node.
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
