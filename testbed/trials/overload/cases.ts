/** The cases of the overload drill. */

export interface Case {
  readonly name: string
  readonly about: string
  /** Kafka 4 runs with KRaft, and older versions with ZooKeeper. */
  readonly kafka: string
  /** The brokers that are overloaded. */
  readonly slow: readonly number[]
  /** The exporter connects with TLS and SCRAM, and only to the brokers. */
  readonly isSecured?: boolean
}

const ALL = [1, 2, 3]

export const cases: readonly Case[] = [
  { name: 'zookeeper-one', about: 'broker 2, with ZooKeeper', kafka: '2.6.0', slow: [2] },
  { name: 'zookeeper-all', about: 'all brokers, with ZooKeeper', kafka: '2.6.0', slow: ALL },
  { name: 'kraft-one', about: 'broker 2, with KRaft', kafka: '4.4.0', slow: [2] },
  { name: 'kraft-all', about: 'all brokers, with KRaft', kafka: '4.4.0', slow: ALL },
  { name: 'secured', about: 'all brokers, with KRaft, TLS and SCRAM', kafka: '4.4.0', slow: ALL, isSecured: true },
]
