/**
 * `npm run demo`: starts a cluster and the exporter, lets the user break the cluster, and prints what the exporter
 * reports. The cluster is real Kafka, or the fake with --fake or if real Kafka is not available.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { startCluster } from '../cluster.ts'
import { getDistribution, whyUnavailable } from '../servers/distribution.ts'
import { BUILT, type Exporter } from '../exporter/exporter.ts'
import { startMonitoring, type Monitoring } from '../monitoring/monitoring.ts'
import { findPrograms, missingPrograms } from '../monitoring/programs.ts'
import { reexecInObserver } from '../observer.ts'
import { exitWithNpm } from '../helpers/parent.ts'
import { stopIdleTimer } from './idle-timer.ts'
import { isFree } from '../helpers/ports.ts'
import { createTestTopic } from '../clients/test-topic.ts'
import type { Cluster } from '../types.ts'
import { AlertWatch } from './alert-watch.ts'
import { startApplications } from './applications.ts'
import { HELP, parseCommandLine, type DemoOptions } from './command-line.ts'
import type { Command } from './commands.ts'
import { messageOf, openConversation, type Conversation } from './conversation.ts'
import { launchExporter, startExporter } from './exporter.ts'
import { isFake, startFakeKafka, type FakeKafka } from './fake/kafka.ts'
import { EXPORTER_SETTINGS } from './groups.ts'
import { introduction } from './introduction.ts'
import { perform, type Session } from './session.ts'
import { Watch } from './watch.ts'

const CANARY_FLAGS = ['--canary.topic=canary', '--canary.create-topic']
/**
 * Settings with which every topic that Kafka creates for a client survives a broker failure. The testbed's default is
 * one replica.
 */
const BROKER_CONFIG = {
  'default.replication.factor': '2',
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.num.partitions': '3',
}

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
  // The exporter would report this too, but only after the cluster has started.
  if (options.port !== undefined && !(await isFree(options.port)))
    throw new Error(`cannot listen on 127.0.0.1:${options.port}: choose another --port`)
  if (options.webhook !== undefined) console.log('The alerts of this demo will be sent to your webhook.')
  const cluster = await startKafka(options)
  try {
    console.log('Starting a producer, its consumers and the exporter ...')
    if (!isFake(cluster)) await createTestTopic(cluster)
    const applications = isFake(cluster) ? cluster.applications : await startApplications(cluster)
    // Without the applications, the groups that the entries name would be reported as missing.
    const settings = applications.failure() === undefined ? EXPORTER_SETTINGS : {}
    writeFileSync(configFileOf(cluster), stringify(settings))
    const flags = [`--config.file=${configFileOf(cluster)}`, ...(options.withCanary ? CANARY_FLAGS : [])]
    const exporter = isFake(cluster)
      ? await launchExporter(cluster, options.exporter, [...cluster.flags, ...flags], options.webhook, options.port)
      : await startExporter(cluster, options.exporter, flags, options.webhook, options.port)
    try {
      const monitoring = options.withMonitoring ? await monitor(cluster, exporter) : undefined
      try {
        return await demonstrate(options, { cluster, applications, exporter }, monitoring)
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

async function startKafka({ cluster, kind }: DemoOptions): Promise<Cluster | FakeKafka> {
  if (kind === 'fake') {
    console.log('The demo uses a fake Kafka. The exporter is the real one.')
    return startFakeKafka()
  }
  const reason = kind === 'any' ? await whyUnavailable(cluster.kafka) : undefined
  if (reason !== undefined) {
    console.log(`Real Kafka is not available, so the demo uses a fake Kafka. The exporter is the real one.\n${reason}`)
    console.log('To start the fake at once: npm run demo -- --fake')
    return startFakeKafka()
  }
  await getDistribution(cluster.kafka)
  console.log(`Starting ${serversOf(cluster)}, Kafka ${cluster.kafka} ...`)
  return startCluster({ ...cluster, brokerConfig: BROKER_CONFIG, interBrokerListener: true, quickStart: true })
}

function configFileOf({ directory }: Cluster | FakeKafka): string {
  return join(directory, 'exporter.yaml')
}

function serversOf({ mode, controllers }: DemoOptions['cluster']): string {
  if (mode === 'zookeeper') return '3 ZooKeeper servers and 3 brokers'
  return controllers === 'separate' ? '3 controllers and 3 brokers' : '3 combined brokers and controllers'
}

async function monitor(cluster: Cluster | FakeKafka, exporter: Exporter): Promise<Monitoring | undefined> {
  const programs = findPrograms()
  const missing = missingPrograms(programs)
  if (missing !== undefined) console.log(missing)
  const exporters = [new URL(exporter.url).host]
  return startMonitoring({ directory: cluster.directory, exporters, programs })
}

async function demonstrate(
  { script }: DemoOptions,
  { cluster, applications, exporter }: Pick<Session, 'cluster' | 'applications' | 'exporter'>,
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
    watch.printsGroups = true
    console.log(introduction(cluster, exporter, configFileOf(cluster), monitoring))
    const failure = applications.failure()
    if (failure !== undefined) say(failure)
    alerts?.start()
    const session: Session = { cluster, applications, exporter, watch, say, signal: over.signal }
    const work = script === undefined ? converse(conversation, session) : follow(script, session)
    const died = exporter.exited.then(() => new Error(exporter.exitText))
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
stopIdleTimer()
try {
  process.exit(await main())
} catch (error) {
  console.error(`demo: ${messageOf(error)}`)
  process.exit(1)
}
