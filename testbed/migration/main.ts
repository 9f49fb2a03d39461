/** Plays one migration from ZooKeeper to KRaft on a real cluster, and judges three exporters that watch it. */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { evidenceDirectory } from '../helpers/evidence.ts'
import { createTopic, waitForBrokers } from '../clients/client.ts'
import { DEFAULT_VERSIONS } from '../servers/distribution.ts'
import { ASSIGNMENT, TOPIC } from '../drills/degraded/outage.ts'
import { messageOf } from '../nights/oracle/waiting.ts'
import { buildRecordingExporter } from '../recordings/build.ts'
import { NumberedProducer } from '../clients/witness/numbered.ts'
import { grantExporter } from './acls.ts'
import { MigratingCluster } from './cluster.ts'
import { TOPIC_SETTINGS } from './configs.ts'
import { Observers } from './observers.ts'
import { Operator } from './operator.ts'
import { Timeline } from './timeline.ts'
import { TRIALS, type Trial } from './trials.ts'

const HELP = `npm run trial -- migration TRIAL [--kafka VERSION] [--acls]

${[...TRIALS].map(([name, { about }]) => `  ${name.padEnd(10)}${about}`).join('\n')}

Builds the exporter from src/, and leaves the timeline and each exporter's recording in a temporary directory.
KEEP_TESTBED=1 also keeps the servers' logs. The exit code is 1 after a finding.`

async function play(trial: Trial, cluster: MigratingCluster, directory: string, timeline: Timeline): Promise<void> {
  if (trial.pastesSettings !== true) cluster.controllerSettings = TOPIC_SETTINGS
  await trial.prepare(cluster)
  await waitForBrokers(cluster.bootstrap)
  if (cluster.layout.hasAcls) await grantExporter(cluster.bootstrap)
  await createTopic(cluster.bootstrap, { name: TOPIC, replicaAssignment: ASSIGNMENT })
  const producer = new NumberedProducer(() => cluster.bootstrap, { everyMs: 500, writeDeadlineMs: 3_000 })
  await producer.start()
  const observers = await Observers.start(cluster, directory, timeline)
  const site = { cluster, observers, producer, timeline }
  const operator = new Operator(site)
  try {
    await trial.play(site, operator)
    await operator.awaitWrites()
    await observers.expectCalm()
  } finally {
    await observers.stopAndJudge()
  }
  await producer.stop()
  const lost = await producer.countLost(cluster)
  timeline.note(`TRUTH ${producer.acknowledged} records were acknowledged`)
  if (lost > 0) timeline.find(`${lost} acknowledged records are lost`)
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      kafka: { type: 'string', default: DEFAULT_VERSIONS.zookeeper },
      acls: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  })
  const name = positionals.join(' ')
  const trial = TRIALS.get(name)
  if (trial === undefined || values.help) {
    console.log(HELP)
    return values.help ? 0 : 2
  }
  const directory = evidenceDirectory(`migration-${name}`)
  const timeline = new Timeline(join(directory, 'timeline.txt'))
  await buildRecordingExporter(directory)
  const cluster = await MigratingCluster.create(
    { kafka: values.kafka, hasAcls: values.acls },
    trial.controllers,
    timeline,
  )
  await play(trial, cluster, directory, timeline).catch((error: unknown) =>
    timeline.find(`the trial cannot go on: ${messageOf(error)}`),
  )
  console.log(['', ...timeline.findings, `${name}: ${timeline.findings.length} findings; see ${directory}`].join('\n'))
  return timeline.findings.length === 0 ? 0 : 1
}

// The exit kills the servers.
process.exit(await main())
