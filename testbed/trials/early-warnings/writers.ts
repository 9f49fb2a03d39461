/** The trial's clients: a writer of keyed records, and producers that each write one record with a new producer id. */
import { Kafka, logLevel, type Broker, type Cluster as Client, type PartitionAssigner } from 'kafkajs'

const VALUE = 'x'.repeat(1_000)
const TIMEOUT_MS = 15_000

/** The two calls of kafkajs' broker that an idempotent producer makes. kafkajs declares no types for them. */
interface ProducerCalls {
  initProducerId(request: { transactionTimeout: number }): Promise<{ producerId: string; producerEpoch: number }>
  produce(request: object): Promise<unknown>
}

/** Keeps one connection to each broker, so that thousands of producers cost little CPU time. */
export class Writers {
  readonly #client: Client
  readonly #written = new Map<string, number>()

  private constructor(client: Client) {
    this.#client = client
  }

  static async connect(bootstrap: readonly string[]): Promise<Writers> {
    const kafka = new Kafka({ brokers: [...bootstrap], logLevel: logLevel.NOTHING, requestTimeout: TIMEOUT_MS })
    // kafkajs hands its connections only to a partition assigner.
    const client = await new Promise<Client>((resolve) => {
      const assigner: PartitionAssigner = ({ cluster }) => {
        resolve(cluster)
        return {
          name: '',
          version: 0,
          assign: () => Promise.resolve([]),
          protocol: () => ({ name: '', metadata: Buffer.of() }),
        }
      }
      kafka.consumer({ groupId: 'unused', partitionAssigners: [assigner] })
    })
    await client.connect()
    return new Writers(client)
  }

  /** Writes `count` records of 1 kB to partition 0. Their keys repeat after `keys` records. */
  async update(topic: string, count: number, keys: number): Promise<void> {
    const first = this.#written.get(topic) ?? 0
    this.#written.set(topic, first + count)
    const messages = Array.from({ length: count }, (_, i) => ({ key: `key-${(first + i) % keys}`, value: VALUE }))
    const leader = await this.#leaderOf(topic)
    await leader.produce({ acks: -1, topicData: [{ topic, partitions: [{ partition: 0, messages }] }] })
  }

  /** Starts `count` idempotent producers, spread over the brokers. Each writes one record to partition 0. */
  async startProducers(topic: string, count: number): Promise<void> {
    const leader = await this.#leaderOf(topic)
    const nodes = this.#client.getNodeIds()
    for (let i = 0; i < count; i++) {
      const broker = await this.#broker(String(nodes[i % nodes.length]))
      const { producerId, producerEpoch } = await broker.initProducerId({ transactionTimeout: TIMEOUT_MS })
      const partitions = [{ partition: 0, firstSequence: 0, messages: [{ value: VALUE }] }]
      await leader.produce({ acks: 1, producerId, producerEpoch, topicData: [{ topic, partitions }] })
    }
  }

  close(): Promise<void> {
    return this.#client.disconnect()
  }

  async #leaderOf(topic: string): Promise<ProducerCalls> {
    await this.#client.addTargetTopic(topic)
    const [nodeId = ''] = Object.keys(this.#client.findLeaderForPartitions(topic, [0]))
    return this.#broker(nodeId)
  }

  async #broker(nodeId: string): Promise<ProducerCalls> {
    return (await this.#client.findBroker({ nodeId })) as Broker & ProducerCalls
  }
}
