/** Carries out planned work. An operation that Kafka refuses, or does not finish, aborts the night. */
import { fetchMetadata } from '../../drills/kafka.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { failingStreams, isHealthy, latest, membersAt } from './history.ts'
import { LEFTOVER_DEADLINE_MS, namesLeftover } from './judges/planned-work.ts'
import { brokerProcess, topicOf, type Leftover, type Operation } from './plan.ts'
import { COMMITS } from './record.ts'
import { createTopics, type Site } from './site.ts'
import { within } from './waiting.ts'

const DEADLINE_MS = 90_000
const POLL_MS = 300

export async function operate(site: Site, operation: Operation): Promise<void> {
  await carryOut(site, operation)
  site.record.add({ kind: 'operation', operation })
}

async function carryOut(site: Site, operation: Operation): Promise<void> {
  const { record, cluster, servers, client } = site
  const members = membersAt(record, Date.now())
  const others = (replicas: readonly number[]): number[] => members.filter((id) => !replicas.includes(id))
  const failing = (): string[] => failingStreams(record, Date.now())
  switch (operation.type) {
    case 'add-broker':
      await servers.add(brokerProcess(operation.broker))
      return until('all brokers to list the new one', () => areMembersListed(site))
    case 'create-topics':
      await createTopics(cluster, record.plan.setup)
      await client.startProducers()
      return until('the first writes', () => failing().every((stream) => stream === COMMITS))
    case 'first-group':
      await client.startGroup()
      return until('the first commit', () => !failing().includes(COMMITS))
    case 'first-transaction':
      return client.transact()
    case 'fill':
      return client.fill(operation.partition)
    case 'throttle':
      return client.throttle(operation.topic, members, operation.bytesPerSecond)
    case 'remove-throttle':
      return client.throttle(operation.topic, members, 'none')
    case 'move':
      return reassign(site, operation.topic, (ids) => ids.map((id) => (id === operation.from ? operation.to : id)))
    case 'replication-factor':
      return reassign(site, operation.topic, (ids) => [...ids, ...others(ids)].slice(0, operation.factor))
    case 'drain':
      return reassign(site, undefined, (ids) =>
        ids.flatMap((id) => (id === operation.broker ? others(ids).slice(0, 1) : id)),
      )
    case 'finish-reassignment':
      return until(
        'the reassignment to end',
        async () => !(await client.isReassigning()) && isHealthy(record, Date.now()),
      )
    case 'remove-broker':
      await servers.stop([brokerProcess(operation.broker)], 'operator')
      servers.markAbsent(brokerProcess(operation.broker))
      return
    case 'unregister':
      return client.unregister(operation.broker)
    case 'replace-disk':
      servers.emptyDisk(operation.process, 'allowed')
      return servers.bringBack([operation.process], 'operator', DEADLINE_MS)
  }
}

async function until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  await waitUntil(what, condition, DEADLINE_MS, POLL_MS)
}

/**
 * Whether every member broker lists all members. This asks the brokers, because the record has no view of a cluster
 * without topics.
 */
async function areMembersListed({ record, cluster }: Site): Promise<boolean> {
  const members = membersAt(record, Date.now())
  const asked = cluster.brokers.filter(({ id }) => members.includes(id))
  const answers = await Promise.all(asked.map((broker) => fetchMetadata(broker)))
  return answers.every(({ brokers }) => brokers.length === members.length)
}

/** Without a topic, reassigns all topics. */
async function reassign(
  { record, client }: Site,
  topic: string | undefined,
  targetOf: (replicas: readonly number[]) => readonly number[],
): Promise<void> {
  const view = latest(record, 'view', Date.now())
  const targets = Object.entries({ ...view?.partitions, ...view?.canary })
    .filter(([name]) => topic === undefined || topicOf(name) === topic)
    .filter(([, { replicas }]) => targetOf(replicas).join() !== replicas.join())
    .map(([name, { replicas }]) => [name, targetOf(replicas)] as const)
  await client.reassign(new Map(targets))
}

export async function lookFor({ record, exporter }: Site, leftover: Leftover): Promise<void> {
  const since = Date.now()
  // Have the configs read now, to avoid the wait for the next regular read.
  await exporter.refreshConfigs()
  const isNamed = await within(
    LEFTOVER_DEADLINE_MS,
    async () => namesLeftover(await exporter.advice(), leftover),
    1_000,
  )
  record.add({ kind: 'leftover', leftover, since, isNamed })
}
