/** `npm run testbed`: starts a real cluster, prints its addresses, and runs until Ctrl-C. */
import { parseArgs } from 'node:util'
import { startCluster } from './cluster.ts'
import { DEFAULT_VERSIONS, defaultVersion } from './servers/distribution.ts'
import { reexecInObserver } from './observer.ts'
import { exitWithNpm } from './helpers/parent.ts'
import type { Cluster, ClusterOptions, Plan, Server } from './types.ts'
import { createTestTopic, TEST_TOPIC } from './clients/test-topic.ts'

const HELP = `Starts a real cluster of 3 nodes, each with a ZooKeeper server or KRaft controller and a Kafka broker, and a topic
"${TEST_TOPIC}" (3 partitions, 2 replicas each, latest offsets 1, 6, 3). Runs until Ctrl-C.

  npm run testbed -- [--kafka VERSION] [--kraft] [--separate-controllers] [--plan loopback|namespaces]

  --kafka VERSION   For example 2.6.0, 3.9.1 or 4.1.1. Default: the version in KAFKA_HOME,
                    otherwise ${DEFAULT_VERSIONS.zookeeper}, or ${DEFAULT_VERSIONS.kraft} with KRaft.
  --kraft           Use KRaft with combined brokers and controllers. This is the default on Kafka 4.
  --separate-controllers
                    Use KRaft with separate controllers.
  --plan PLAN       loopback (default): free ports on 127.0.0.1.
                    namespaces: one address for each node, 10.77.0.1 to 10.77.0.3. Needs root on Linux.
  --help            Show this text.

KEEP_TESTBED=1 keeps the directory with the logs.`

type CommandLine = Pick<ClusterOptions, 'mode' | 'controllers'> & { readonly kafka: string; readonly plan: Plan }

/** Returns undefined for --help. Throws on an unknown flag or value. */
function parseCommandLine(args: readonly string[]): CommandLine | undefined {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean' } as const
  const options = { kafka: text, plan: text, kraft: flag, 'separate-controllers': flag, help: flag }
  const { values } = parseArgs({ args: [...args], options })
  if (values.help === true) return undefined
  const plan = values.plan ?? 'loopback'
  if (plan !== 'loopback' && plan !== 'namespaces') throw new Error(`--plan ${plan}: loopback or namespaces`)
  const isSeparate = values['separate-controllers'] === true
  const isKraft = values.kraft === true || isSeparate
  return {
    kafka: values.kafka ?? defaultVersion(isKraft ? 'kraft' : 'zookeeper'),
    plan,
    ...(isKraft ? { mode: 'kraft' } : {}),
    ...(isSeparate ? { controllers: 'separate' } : {}),
  }
}

async function main(): Promise<number> {
  const commandLine = parseCommandLine(process.argv.slice(2))
  if (commandLine === undefined) {
    console.log(HELP)
    return 0
  }
  if (commandLine.plan === 'namespaces') {
    const code = await reexecInObserver([commandLine.kafka])
    if (code !== undefined) return code
  }
  const cluster = await startCluster(commandLine)
  await createTestTopic(cluster)
  console.log(describe(cluster))
  return new Promise(() => {
    // The timer keeps the process alive until Ctrl-C.
    setInterval(() => undefined, 3_600_000)
  })
}

function describe(cluster: Cluster): string {
  const observer = cluster.plan === 'namespaces' ? process.env['KAFKA_HA_TESTBED_OBSERVER'] : undefined
  const isSeparate = cluster.roles.includes('controller')
  const addressOf = ({ host, port }: Server): string => `${host}:${port}`
  const rows = [
    ...cluster.brokers.map((server) => [`kafka${server.id}`, server] as const),
    ...cluster.zookeepers.map((server) => [`zk${server.id}`, server] as const),
    ...(isSeparate ? cluster.controllers : []).map((server, index) => [`controller${index + 1}`, server] as const),
  ]
  return [
    `Kafka ${cluster.kafka} (${cluster.mode}) in ${cluster.directory}`,
    `bootstrap ${cluster.bootstrap.join(',')}`,
    ...(observer === undefined
      ? []
      : [`reachable only from the observer namespace: ip netns exec ${observer} COMMAND`]),
    ...(cluster.mode === 'kraft' ? [`controllers ${cluster.controllers.map(addressOf).join(',')}`] : []),
    ...rows.map(([unit, server]) => {
      const logs = server.logFiles.map((file) => `            ${file}`).join('\n')
      return `${unit.padEnd(11)} ${addressOf(server)} id ${server.id} pid ${cluster.pidOf(unit) ?? 'none'}\n${logs}`
    }),
    'Press Ctrl-C to stop the cluster.',
  ].join('\n')
}

exitWithNpm()
try {
  process.exit(await main())
} catch (error) {
  console.error(`testbed: ${error instanceof Error ? error.message : String(error)}`)
  process.exit(1)
}
