/** The faults of the trial. Each hits node 2 or the exporter. The rules of nftables exist only in the testbed's namespaces. */
import { setTimeout as sleep } from 'node:timers/promises'
import { runOrThrow } from '../../helpers/run.ts'
import { requireObserver } from '../../observer.ts'
import type { Cluster } from '../../types.ts'

export const VICTIM = 2
/** The exporter's group, by which `own-loss` finds its packets. It belongs to nobody. */
export const EXPORTER_GID = 60_990

const NFT_DEADLINE_MS = 30_000
const TABLE = 'ip bad_links'

/**
 * What is right for a case:
 * - `unstable`: a steady warning, no yes, and one incident.
 * - `agrees`: the status does not say that Kafka serves while the producer's writes are late.
 * - `healthy`: no outage is recorded, no critical alert about Kafka fires, and no server is called unstable.
 */
export type Expectation = 'unstable' | 'agrees' | 'healthy'

/** Starts the fault, and returns its repair. */
type Inject = (cluster: Cluster, amount: number) => Promise<() => Promise<unknown>>

interface Kind {
  readonly about: string
  /** The names of the numbers that follow the kind. With two, the fault lasts the first in every second. */
  readonly parameters: readonly string[]
  readonly expects: Expectation
  readonly inject: Inject
}

/** Adds the rules in the victim's namespace, or else in the observer's. */
async function addRules(chains: Readonly<Record<'input' | 'output', readonly string[]>>, namespace?: string) {
  requireObserver()
  const nft = (commands: readonly string[]): Promise<string> =>
    namespace === undefined
      ? runOrThrow('nft', [commands.join('; ')], NFT_DEADLINE_MS)
      : runOrThrow('ip', ['netns', 'exec', namespace, 'nft', commands.join('; ')], NFT_DEADLINE_MS)
  await nft([
    `add table ${TABLE}`,
    ...Object.entries(chains).flatMap(([hook, rules]) => [
      `add chain ${TABLE} ${hook} { type filter hook ${hook} priority 0; }`,
      ...rules.map((rule) => `add rule ${TABLE} ${hook} ${rule}`),
    ]),
  ])
  return () => nft([`delete table ${TABLE}`])
}

const dropsOnLink =
  (match: (amount: number) => string): Inject =>
  (cluster, amount) => {
    const { host, namespace } = cluster.brokers.find(({ id }) => id === VICTIM) ?? {}
    if (namespace === undefined) throw new Error(`broker ${VICTIM} has no network namespace`)
    const [input, output] = ['saddr', 'daddr'].map((peer) => `ip ${peer} != ${host} ${match(amount)} drop`)
    return addRules({ input: [input ?? ''], output: [output ?? ''] }, namespace)
  }

const atRandom = (percent: number): string => `numgen random mod 100 < ${percent}`

export const kinds: Readonly<Record<string, Kind>> = {
  flaps: {
    about: "the broker's link is down",
    parameters: ['SECONDS', 'EVERY'],
    expects: 'unstable',
    inject: dropsOnLink(() => ''),
  },
  loss: {
    about: 'the link loses packets in both directions',
    parameters: ['PERCENT'],
    expects: 'agrees',
    inject: dropsOnLink(atRandom),
  },
  mtu: {
    about: 'the link drops packets of more than 1,400 bytes',
    parameters: [],
    expects: 'agrees',
    inject: dropsOnLink(() => 'meta length > 1400'),
  },
  'own-loss': {
    about: "only the exporter's packets are lost",
    parameters: ['PERCENT'],
    expects: 'healthy',
    inject: (_, percent) => {
      const drop = `ct mark 7 ${atRandom(percent)} drop`
      const mark = `meta skgid ${EXPORTER_GID} ip daddr != 127.0.0.0/8 ct mark set 7`
      return addRules({ input: [drop], output: [mark, drop] })
    },
  },
}

export interface Case extends Kind {
  readonly name: string
  readonly numbers: readonly number[]
}

/** Reads a case such as `flaps:6:20`. undefined if it is none. */
export function parseCase(name: string): Case | undefined {
  const [first = '', ...words] = name.split(':')
  const kind = Object.hasOwn(kinds, first) ? kinds[first] : undefined
  const numbers = words.map(Number)
  const [amount = 1, every = Infinity] = numbers
  const isValid = words.length === kind?.parameters.length && numbers.every((each) => each > 0) && amount < every
  return isValid ? { ...kind, name, numbers } : undefined
}

/** Plays the fault for about this long, and resolves once it is repaired. */
export async function playFault(cluster: Cluster, { inject, numbers }: Case, seconds: number): Promise<void> {
  const [amount = 0, every] = numbers
  const from = performance.now()
  for (let at = 0; at < seconds; at += every ?? seconds) {
    await sleep(Math.max(0, from + at * 1_000 - performance.now()))
    const repair = await inject(cluster, amount)
    await sleep((every === undefined ? seconds : amount) * 1_000)
    await repair()
  }
}
