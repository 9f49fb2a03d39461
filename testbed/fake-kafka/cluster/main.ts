/** Runs one or more fake clusters as a process that reads JSON commands from standard input. */
import { createInterface } from 'node:readline'
import { parseArgs } from 'node:util'
import { FakeCluster } from './cluster.ts'
import { run } from './commands.ts'

const help = `A fake Kafka cluster on 127.0.0.1. It serves ApiVersions, Metadata, ListOffsets, DescribeConfigs, ListPartitionReassignments
and consumer group offsets for any number of partitions. Nothing can be produced or consumed.

  node testbed/fake-kafka/cluster/main.ts [--brokers N] [--partitions N] [--topic-partitions N] [--replicas N]
      [--versions 2.6|3.9] [--mode zookeeper|kraft] [--order stable|changing] [--port N] [--groups N] [--group-commits N]
      [--clusters N]

  --brokers N            1 to 100, default 3
  --partitions N         up to 2000000, default 1000, in topics of --topic-partitions, default 50
  --replicas N           of each partition, default 3
  --versions V           the Kafka release whose API versions are offered, default 3.9
  --mode M               kraft offers DescribeQuorum (but does not implement it), default zookeeper
  --order O              whether the order of topics changes between Metadata responses; default stable
  --port N               of broker 1, the others follow; default: any that are free
  --groups N             consumer groups, up to 100000, default 0
  --group-commits N      partitions for which each has a commit, default 25
  --clusters N           up to 1000 clusters of this shape, each on a loopback address of its own (Linux); default 1

Prints {"ready":true,"ports":[...],"servers":[[...]]} and then reads one JSON command per line. Each command gets one line
of JSON in response. A command is for the first cluster, unless the line begins with another's index: 7 {"do":"heal"}

  {"do":"partitions","where":{"ledBy":3,"share":0.5},"set":{"leader":"next","isr":"leader","epochs":1}}
      where: topic, partition, ledBy, share; set: leader (id, -1, "next"), isr (ids, "leader", "replicas"), replicas,
      offline, adding, removing, error (in Metadata), offsetError (in ListOffsets), epochs (added to the leader epoch)
  {"do":"topics","topic":"team-0.events-000000","set":{"minIsr":1,"uncleanElection":true}}
  {"do":"kill","broker":3,"elect":true}      closes its port; elect: the controller also fails over
  {"do":"revive","broker":3}                 {"do":"hang","broker":3}      {"do":"release","broker":3}
  {"do":"latency","broker":3,"ms":40}        without broker: all brokers
  {"do":"freeze","broker":3}                 keeps its current metadata until "thaw"
  {"do":"controller","broker":2}
  {"do":"advance","by":100,"uncommitted":5}  moves the high watermarks; the log ends are 5 records ahead of them
  {"do":"heal"}                              full ISRs and preferred leaders
  {"do":"flood","bytes":1000000}             all responses but a probe's announce this size, and never end; 0 stops it
  {"do":"advertise","domain":"a.test"}       the metadata names the brokers broker-1.a.test and so on
  {"do":"churn","topics":1,"groups":2}       replaces the oldest topics and groups with new ones
  {"do":"counts"}                            requests since the previous count, and each broker's connections

Each response has "stalledMs": the longest time since the previous response in which this process could not respond.

Exits when standard input closes.`

const { values } = parseArgs({
  options: {
    brokers: { type: 'string', default: '3' },
    partitions: { type: 'string', default: '1000' },
    'topic-partitions': { type: 'string', default: '50' },
    replicas: { type: 'string', default: '3' },
    versions: { type: 'string', default: '3.9' },
    mode: { type: 'string', default: 'zookeeper' },
    order: { type: 'string', default: 'stable' },
    port: { type: 'string', default: '0' },
    groups: { type: 'string', default: '0' },
    'group-commits': { type: 'string', default: '25' },
    clusters: { type: 'string', default: '1' },
    help: { type: 'boolean' },
  },
})
if (values.help === true) console.log(help)
else await serve()

async function serve(): Promise<void> {
  // Watch standard input first, because the parent process may exit while the cluster is still starting.
  const lines = createInterface({ input: process.stdin })
  lines.on('close', () => process.exit())
  const options = {
    brokers: integerFlag('brokers', 1, 100),
    partitions: integerFlag('partitions', 0, 2_000_000),
    topicPartitions: integerFlag('topic-partitions', 1, 200_000),
    replicas: integerFlag('replicas', 1, 100),
    versions: oneOf('versions', ['2.6', '3.9']),
    mode: oneOf('mode', ['zookeeper', 'kraft']),
    order: oneOf('order', ['stable', 'changing']),
    port: integerFlag('port', 0, 65_436),
    groups: integerFlag('groups', 0, 100_000),
    groupCommits: integerFlag('group-commits', 0, 10_000),
  }
  const count = integerFlag('clusters', 1, 1_000)
  const clusters: FakeCluster[] = []
  for (let index = 0; index < count; index++) {
    clusters.push(await FakeCluster.start({ ...options, index, host: count === 1 ? '127.0.0.1' : hostOf(index) }))
  }
  const takeStalledMs = watchStalls()
  const respond = (answer: unknown): void => console.log(JSON.stringify(answer))
  let last = Promise.resolve()
  lines.on('line', (line) => {
    last = last.then(async () => {
      try {
        const [, index = '0', command = ''] = /^(?:(\d+) )?(.*)$/.exec(line) ?? []
        const cluster = clusters[Number(index)]
        if (cluster === undefined) throw new Error(`no cluster ${index}`)
        respond({ ok: true, ...(await run(cluster, command)), stalledMs: takeStalledMs() })
      } catch (error) {
        respond({ ok: false, error: error instanceof Error ? error.message : String(error) })
      }
    })
  })
  respond({
    ready: true,
    ports: clusters[0]?.brokers.map(({ listener }) => listener.port),
    servers: clusters.map(({ brokers }) => brokers.map(({ listener }) => `${listener.host}:${listener.port}`)),
  })
}

/** On an address of its own, the port of a killed broker is not taken by another cluster or an outgoing connection. */
function hostOf(index: number): string {
  return `127.${1 + (process.pid % 250)}.${Math.floor(index / 250)}.${1 + (index % 250)}`
}

/** A broker that the exporter calls hung really was, if this process was busy or got no CPU at that time. */
function watchStalls(): () => number {
  const everyMs = 100
  let tickedAt = performance.now()
  let longestMs = 0
  const tick = (): void => {
    longestMs = Math.max(longestMs, performance.now() - tickedAt - everyMs)
    tickedAt = performance.now()
  }
  setInterval(tick, everyMs)
  return () => {
    tick()
    const taken = Math.round(longestMs)
    longestMs = 0
    return taken
  }
}

function integerFlag(flag: keyof typeof values, min: number, max: number): number {
  const value = Number(values[flag])
  if (Number.isInteger(value) && value >= min && value <= max) return value
  return refuse(`--${flag}: a whole number from ${min} to ${max} is needed, not ${values[flag]}`)
}

function oneOf<const T extends string>(flag: keyof typeof values, known: readonly T[]): T {
  return (
    known.find((choice) => choice === values[flag]) ??
    refuse(`--${flag}: one of ${known.join(', ')}, not ${values[flag]}`)
  )
}

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}
