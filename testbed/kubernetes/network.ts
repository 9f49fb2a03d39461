/** The pods' network, inside the namespace that isolate.ts creates. */
import { execFile } from 'node:child_process'
import { readlinkSync } from 'node:fs'
import { promisify } from 'node:util'

/** The address of the API server, of the name server, and of every node. */
export const GATEWAY = '10.244.0.1'
export const API_PORT = 6443
export const SERVICE_RANGE = '10.96.0.0/16'
export const API_SERVICE = '10.96.0.1'

export const isolationScript = `
mkdir -p /run/netns
mount -t tmpfs netns /run/netns
resolver=$(mktemp)
printf 'nameserver ${GATEWAY}\\n' >"$resolver"
mount --bind "$resolver" /etc/resolv.conf
rm "$resolver"
ip link set lo up
ip link add pods address 02:00:00:00:00:01 type bridge
ip address add ${GATEWAY}/16 dev pods
ip link set pods up
ip route add ${SERVICE_RANGE} dev pods
echo 1 >/proc/sys/net/ipv4/ip_forward
nft 'add table ip cuts
  add set ip cuts pods { type ipv4_addr; }
  add chain ip cuts in { type filter hook input priority 0; }
  add chain ip cuts out { type filter hook output priority 0; }
  add rule ip cuts in ip saddr @pods tcp dport ${API_PORT} drop
  add rule ip cuts out ip daddr @pods tcp sport ${API_PORT} drop'
export TESTBED_POD_NETWORK="$(readlink /proc/self/ns/net)"`

/**
 * Throws outside the namespace of isolate.ts, because kube-proxy and the kubelet's stand-in must never change the
 * machine's own network.
 */
export function requireIsolation(): void {
  if (process.env['TESTBED_POD_NETWORK'] !== readlinkSync('/proc/self/ns/net'))
    throw new Error('start this through testbed/kubernetes/isolate.ts, as `npm run suite -- kubernetes` does')
}

export interface PodNetwork {
  readonly ip: string
  remove(): Promise<void>
}

let addresses = 0

/** Every pod gets a new address, and its address is unreachable once it is gone. */
function nextAddress(): string {
  const serial = addresses++
  return `10.244.${1 + Math.floor(serial / 250)}.${1 + (serial % 250)}`
}

/** An address on which this process and its children can listen. */
export async function addLocalAddress(): Promise<PodNetwork> {
  const ip = nextAddress()
  await batch([`address replace ${ip}/32 dev lo`])
  return { ip, remove: () => batch([`address del ${ip}/32 dev lo`]) }
}

/** A network namespace that is named after its address. */
export async function addNamespace(): Promise<PodNetwork> {
  const ip = nextAddress()
  const link = `v${ip}`
  await batch([
    `netns add ${ip}`,
    `link add ${link} type veth peer name eth0 netns ${ip}`,
    `link set ${link} master pods up`,
  ])
  await batch(
    [`address add ${ip}/16 dev eth0`, 'link set eth0 up', 'link set lo up', `route add default via ${GATEWAY}`],
    '-n',
    ip,
  )
  return { ip, remove: () => batch([`link del ${link}`, `netns del ${ip}`]) }
}

/**
 * Silently drops a pod's connections to the API server, which still reaches the pod. Returns the function that ends the
 * cut.
 */
export async function cutFromApiServer(ip: string): Promise<() => Promise<void>> {
  const change = (verb: string) => feed('nft', [`${verb} element ip cuts pods { ${ip} }`])
  await change('add')
  return () => change('delete')
}

function batch(commands: readonly string[], ...flags: string[]): Promise<void> {
  return feed('ip', [...flags, '-batch', '-'], `${commands.join('\n')}\n`)
}

async function feed(program: string, args: readonly string[], input?: string): Promise<void> {
  const running = promisify(execFile)(program, args, { timeout: 30_000 })
  running.child.stdin?.on('error', () => undefined).end(input)
  await running
}
