/**
 * `npm run demo`: starts a real cluster and the exporter, lets the user break the cluster, and prints what the exporter
 * reports.
 */
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { startCluster } from '../cluster.ts'
import { getDistribution } from '../distribution.ts'
import { reexecInObserver } from '../observer.ts'
import { exitWithNpm } from '../parent.ts'
import type { Cluster } from '../types.ts'
import { createTestTopic } from '../test-topic.ts'
import { startMonitoring, type Monitoring } from '../monitoring/monitoring.ts'
import { findPrograms, missingPrograms } from '../monitoring/programs.ts'
import { AlertWatch } from './alert-watch.ts'
import { HELP, parseCommandLine, type DemoOptions } from './command-line.ts'
import type { Command } from './commands.ts'
import { messageOf, openConversation, type Conversation } from './conversation.ts'
import { startExporter, type Exporter } from './exporter.ts'
import { introduction } from './introduction.ts'
import { perform, type Session } from './session.ts'
import { Watch } from './watch.ts'

const BUILT = fileURLToPath(new URL('../../dist/main.js', import.meta.url))
const CANARY_FLAGS = ['--canary.topic=canary', '--canary.create-topic']

async function main(): Promise<number> {
  let options: DemoOptions | undefined
  try {
    options = parseCommandLine(process.argv.slice(2), BUILT)
  } catch (error) {
    console.error(`demo: ${messageOf(error)}`)
    return 2
  }
  if (options === undefined) {
    console.log(HELP)
    return 0
  }
  if (!existsSync(options.exporter)) throw new Error(`no exporter at ${options.exporter}: run npm run build first`)
  if (options.cluster.plan === 'namespaces') {
    const code = await reexecInObserver([options.cluster.kafka])
    if (code !== undefined) return code
  }
  await getDistribution(options.cluster.kafka)
  console.log(`Starting ${serversOf(options.cluster)}, Kafka ${options.cluster.kafka} ...`)
  if (options.webhook !== undefined) console.log('The alerts of this demo will be sent to your webhook.')
  const cluster = await startCluster({ ...options.cluster, interBrokerListener: true, quickStart: true })
  try {
    console.log('Starting the exporter ...')
    await createTestTopic(cluster)
    const exporter = await startExporter(
      cluster,
      options.exporter,
      options.withCanary ? CANARY_FLAGS : [],
      options.webhook,
    )
    try {
      const monitoring = options.withMonitoring ? await monitor(cluster, exporter) : undefined
      try {
        return await demonstrate(options, cluster, exporter, monitoring)
      } finally {
        await monitoring?.stop()
      }
    } finally {
      await exporter.stop()
    }
  } finally {
    await cluster.destroy()
    console.log('The cluster has been stopped, and its files deleted.')
  }
}

function serversOf({ mode, controllers }: DemoOptions['cluster']): string {
  if (mode === 'zookeeper') return '3 ZooKeeper servers and 3 brokers'
  return controllers === 'separate' ? '3 controllers and 3 brokers' : '3 combined brokers and controllers'
}

async function monitor(cluster: Cluster, exporter: Exporter): Promise<Monitoring | undefined> {
  const programs = findPrograms()
  const missing = missingPrograms(programs)
  if (missing !== undefined) console.log(missing)
  const exporters = [new URL(exporter.url).host]
  return startMonitoring({ directory: cluster.directory, exporters, programs })
}

async function demonstrate(
  { script }: DemoOptions,
  cluster: Cluster,
  exporter: Exporter,
  monitoring: Monitoring | undefined,
): Promise<number> {
  const conversation =
    script === undefined ? openConversation({ input: process.stdin, output: process.stdout }) : undefined
  const say = conversation?.say ?? ((line: string) => console.log(line))
  const over = new AbortController()
  const watch = new Watch(exporter.url, say)
  const alerts = monitoring && new AlertWatch(monitoring.prometheus, (change) => say(`${watch.elapsed()} ${change}`))
  try {
    watch.start()
    await watch.settle()
    watch.printsSeries = true
    console.log(introduction(cluster, exporter, monitoring))
    alerts?.start()
    const session: Session = { cluster, exporter, watch, say, signal: over.signal }
    const work = script === undefined ? converse(conversation, session) : follow(script, session)
    const died = exporter.exited.then((reason) => new Error(`the exporter exited: ${reason}`))
    const end = await Promise.race([work, died])
    if (!(end instanceof Error)) return 0
    say(`demo: ${end.message}`)
    return 1
  } finally {
    over.abort()
    watch.end()
    alerts?.end()
    conversation?.close()
  }
}

async function converse(conversation: Conversation | undefined, session: Session): Promise<void> {
  await conversation?.hold(session)
}

/** Runs a script, and stops at the first failed act: the later commands assume a different cluster state. */
async function follow(script: readonly Command[], session: Session): Promise<Error | undefined> {
  try {
    for (const command of script) {
      session.say(`> ${'text' in command ? command.text : command.kind}`)
      if (!(await perform(command, session))) break
    }
    await session.watch.settle()
    return undefined
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error))
  }
}

// The reader of a pipe, such as `head`, has exited.
process.stdout.on('error', () => process.exit(1))
exitWithNpm()
try {
  process.exit(await main())
} catch (error) {
  console.error(`demo: ${messageOf(error)}`)
  process.exit(1)
}
