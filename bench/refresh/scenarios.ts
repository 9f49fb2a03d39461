/** The cluster states that bench/refresh.ts measures. */
import type { Command } from '../../testbed/fake-kafka/cluster/commands.ts'

/** A state of the cluster, and the requests that one refresh may send in that state. */
export interface Scenario {
  readonly name: string
  readonly description: string
  readonly flags: Readonly<Record<string, string>>
  /** Commands to run before the first poll. */
  readonly first: (brokers: number) => readonly Command[]
  /** Commands to run after the exporter has connected to all brokers. */
  readonly then: (brokers: number) => readonly Command[]
  /** Commands to run between two refreshes. */
  readonly between: readonly Command[]
  /** The expected number of full Metadata requests, and of reachable brokers that lead partitions. */
  readonly budget: (brokers: number) => { readonly metadata: number; readonly leaders: number }
}

const nothing = (): readonly Command[] => []
const singleMetadata = (brokers: number): { metadata: number; leaders: number } => ({ metadata: 1, leaders: brokers })
const third = (brokers: number): number => Math.floor(brokers / 3)

export const scenarios: readonly Scenario[] = [
  {
    name: 'healthy',
    description: 'nothing changes',
    flags: {},
    first: nothing,
    then: nothing,
    between: [],
    budget: singleMetadata,
  },
  {
    name: 'reordered',
    description: 'nothing changes, but topics come in another order in each reply',
    flags: { order: 'changing' },
    first: nothing,
    then: nothing,
    between: [],
    budget: singleMetadata,
  },
  {
    name: 'moving',
    description: '1 % of the partitions get another leader between two refreshes',
    flags: {},
    first: nothing,
    then: nothing,
    between: [{ do: 'partitions', where: { share: 0.01 }, set: { leader: 'next', epochs: 1 } }],
    budget: singleMetadata,
  },
  {
    name: 'differing',
    description: 'one broker reports a stale controller and stale leaders, so all brokers are queried and merged',
    flags: {},
    first: () => [
      { do: 'freeze', broker: 2 },
      { do: 'controller', broker: 3 },
      { do: 'partitions', where: { share: 0.1 }, set: { leader: 'next', isr: 'leader', epochs: 1 } },
    ],
    then: nothing,
    between: [],
    budget: (brokers) => ({ metadata: brokers, leaders: brokers }),
  },
  {
    name: 'third dead',
    description: 'a third of the brokers are killed; the others have elected where they could',
    flags: {},
    first: nothing,
    then: (brokers) =>
      Array.from({ length: third(brokers) }, (_, i) => ({
        do: 'kill',
        broker: brokers - i,
        elect: i === third(brokers) - 1,
      })),
    between: [],
    budget: (brokers) => ({ metadata: 1, leaders: brokers - third(brokers) }),
  },
]
