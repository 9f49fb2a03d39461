/** `npm run bench -- heap`: what each of the exporter's requests allocates on a real broker's heap. */
import { z } from 'zod'
import type { Call } from '../src/collect/kafka/api.ts'
import { Connection } from '../src/collect/kafka/connection.ts'
import { createTopicCall } from '../src/collect/kafka/create-topic.ts'
import { metadataCall } from '../src/collect/kafka/metadata.ts'
import type { Address } from '../src/model/helpers/address.ts'
import type { Result } from '../src/model/helpers/result.ts'
import { bytesText } from '../src/model/text/text.ts'
import { startCluster } from '../testbed/cluster.ts'
import { formatTable } from './figures.ts'
import { BareClient } from './heap/client.ts'
import * as contents from './heap/contents.ts'
import { attachMeter, type Meter } from './heap/meter.ts'
import { measuredRequests, type Sizes } from './heap/requests.ts'
import { readOptions } from './options.ts'

const help = `npm run bench -- heap [--kafka 4.4.0]

Fills one KRaft broker to a usual size, and then to ten times that. Prints the size of each response, and the bytes
that the broker's request handlers, network threads and group coordinator allocate for it: the least of five requests.
Needs Kafka 3.0 or later and a JDK, and takes several minutes.`

const { kafka } = readOptions(help, z.object({ kafka: z.string().default('4.4.0') }))
const { range, partitionsPerTopic, activeGroups, sessionMs } = contents

const empty: Sizes = { partitions: 0, producers: 0, groups: 0, members: 0, transactions: 0 }
const usual: Sizes = { partitions: 200, producers: 2_500, groups: 500, members: 10, transactions: 1_000 }
const tenfold: Sizes = { partitions: 2_000, producers: 25_000, groups: 5_000, members: 100, transactions: 10_000 }
const deadlineMs = 120_000
const hasConsumerProtocol = Number.parseInt(kafka) >= 4

function valueOf<T>(result: Result<T>): T {
  if (!result.ok) throw new Error(result.failure.detail)
  return result.value
}

const open = async (address: Address): Promise<Connection> =>
  valueOf(
    await Connection.open(address, { clientId: 'bench', tls: undefined, authenticator: undefined }, {}, deadlineMs),
  )

async function ask<T>(connection: Connection, call: Call<T> | undefined): Promise<T> {
  if (call === undefined) throw new Error(`Kafka ${kafka} lacks a request that the bench needs`)
  return valueOf(await connection.request(call, deadlineMs))
}

/** Grows the broker's contents, and prints how much live heap each kind of entry has added. */
async function fill(address: Address, meter: Meter, from: Sizes, to: Sizes): Promise<void> {
  const [connection, client] = [await open(address), new BareClient(address)]
  const topic = { partitions: partitionsPerTopic, replicationFactor: 1, assignments: undefined, configs: {} }
  // A broker answers the requests of a connection one at a time, so several connections fill it sooner.
  const clients = range(16).map(() => new BareClient(address))
  const addEach = (kind: keyof Sizes, add: (client: BareClient, n: number) => Promise<void>) =>
    Promise.all(range(to[kind], from[kind]).map((n) => add(clients[n % clients.length] ?? client, n)))
  const steps: Readonly<Record<keyof Sizes, () => Promise<unknown>>> = {
    async partitions() {
      for (const n of range(to.partitions / partitionsPerTopic, from.partitions / partitionsPerTopic)) {
        const call = createTopicCall(connection.versions, contents.topicName(n), topic, deadlineMs)
        const { errorCode, message } = await ask(connection, call)
        if (errorCode !== 0) throw new Error(`CreateTopics: ${message ?? errorCode}`)
      }
      await contents.startCoordinators(client)
      // A write to the last topic waits until the broker has created all logs.
      for (const n of [0, to.partitions / partitionsPerTopic - 1])
        await contents.addProducer(client, -to.partitions, partitionsPerTopic, n)
    },
    producers: () => addEach('producers', contents.addProducer),
    groups: () => addEach('groups', contents.addGroup),
    async members() {
      for (const n of range(activeGroups)) {
        await contents.addClassicGroup(address, to.members, n)
        if (hasConsumerProtocol) await contents.addConsumerGroup(client, to.members, n)
      }
    },
    transactions: () => addEach('transactions', contents.addTransactionalId),
  }
  let live = await meter.read('live')
  for (const [kind, step] of Object.entries(steps)) {
    await step()
    const before = live
    live = await meter.read('live')
    console.log(`${to[kind as keyof Sizes]} ${kind}: live heap +${bytesText(Math.max(0, live - before))}`)
  }
  connection.destroy()
  for (const each of [client, ...clients]) each.close()
}

/** One table row for each request that the broker supports. */
async function measure(address: Address, meter: Meter, sizes: Sizes): Promise<readonly (readonly string[])[]> {
  const connection = await open(address)
  const { layout } = (await ask(connection, metadataCall(connection.versions, 'all'))).partitions
  const rows: string[][] = []
  for (const { growsWith, call } of measuredRequests(connection.versions, layout, sizes)) {
    if (call === undefined || (call.api === 'ConsumerGroupDescribe' && !hasConsumerProtocol)) continue
    let [allocated, bytes] = [Infinity, 0]
    for (let i = 0; i < 5; i++) {
      const before = await meter.read('allocated')
      bytes = valueOf(await connection.send(call, deadlineMs)).length
      allocated = Math.min(allocated, (await meter.read('allocated')) - before)
    }
    rows.push([call.api, `${sizes[growsWith]} ${growsWith}`, bytesText(bytes), bytesText(allocated)])
  }
  connection.destroy()
  return rows
}

const cluster = await startCluster({
  kafka,
  mode: 'kraft',
  nodes: 1,
  jvmOptions: { kafka: ['-Xmx1g'] },
  brokerConfig: {
    'offsets.topic.num.partitions': '5',
    'transaction.state.log.num.partitions': '5',
    'group.initial.rebalance.delay.ms': '1000',
    'group.consumer.session.timeout.ms': String(sessionMs),
    'group.consumer.max.session.timeout.ms': String(sessionMs),
  },
})
try {
  const [broker, pid] = [cluster.brokers[0], cluster.pidOf('kafka1')]
  if (broker === undefined || pid === undefined) throw new Error('the broker does not run')
  const meter = await attachMeter(pid, kafka)
  await fill(broker, meter, empty, usual)
  const small = await measure(broker, meter, usual)
  await fill(broker, meter, usual, tenfold)
  const large = await measure(broker, meter, tenfold)
  meter.close()
  const header = ['usual', 'response', 'allocated', 'tenfold', 'response', 'allocated']
  const rows = small.map((row, i) => [...row, ...(large[i]?.slice(1) ?? [])])
  console.log(['', ...formatTable([[`Kafka ${kafka}`, ...header], ...rows])].join('\n'))
} finally {
  await cluster.destroy()
}
