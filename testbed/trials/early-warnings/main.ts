/** `npm run trial -- early-warnings`: faults that build up while the cluster serves, all on one real cluster. */
import { EventEmitter, once } from 'node:events'
import { parseArgs } from 'node:util'
import { startCluster } from '../../cluster.ts'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { compactedTopics, playCompaction } from './compaction.ts'
import { awaitEndOfFlood, floodedTopic, playDeployment, playFlood, playShortFlood } from './producer-ids.ts'
import { Stage } from './stage.ts'
import { limitsFlag, playSilence, playUncompacted, quietTopics } from './topics.ts'

const HELP = `Plays stopped compaction, producer ids, silent topics and an uncompacted _schemas, each beside its healthy counterpart.
Three exporters watch: with the log files, with sidecars, and without logs. Exits with 1 on a missed or false warning.

  npm run trial -- early-warnings [--kafka VERSION] [--deployment | --long]

  --deployment  restarts 500 producers, and shortens the flood of producer ids, so that only its rate shows
  --long        plays the restarts and the whole flood, and waits the real hour for the replicas' sizes (about 70 minutes in place of 14)`

const { values } = parseArgs({
  options: {
    kafka: { type: 'string', default: '4.4.0' },
    deployment: { type: 'boolean', default: false },
    long: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log(HELP)
  process.exit(0)
}
exitWithNpm()

async function play(stage: Stage): Promise<void> {
  // The exporters restart once. That waits for the first verdict on producer ids, whose measurement it would interrupt.
  const producerIds = values.deployment || values.long ? playDeployment(stage) : playFlood(stage)
  const events = new EventEmitter()
  const restarted = once(events, 'restart').then(() => undefined)
  const restart = async (meanwhile: () => void): Promise<void> => {
    await Promise.allSettled([producerIds])
    await Promise.all(stage.watchers.map((watcher) => watcher.stop()))
    meanwhile()
    await Promise.all(stage.watchers.map((watcher) => watcher.start()))
    stage.say('the exporters have restarted')
    events.emit('restart')
  }
  await stage.play([
    producerIds,
    playCompaction(stage, values.long, restart).finally(() => events.emit('restart')),
    playSilence(stage, restarted),
    playUncompacted(stage),
    ...(values.deployment && !values.long ? [restarted.then(() => playShortFlood(stage))] : []),
    ...(values.long ? [restarted.then(() => playFlood(stage)).then(() => awaitEndOfFlood(stage))] : []),
  ])
}

const directory = evidenceDirectory('early-warnings')
const isKraft = Number.parseInt(values.kafka) >= 4
const cluster = await startCluster({
  kafka: values.kafka,
  mode: isKraft ? 'kraft' : 'zookeeper',
  ownHosts: true,
  quickStart: true,
  copiesStorage: isKraft,
  brokerConfig: { 'log.cleaner.dedupe.buffer.size': String(2 ** 23), 'log.retention.check.interval.ms': '20000' },
})
try {
  for (const topic of [...compactedTopics, ...quietTopics, floodedTopic]) await cluster.createTopic(topic)
  const stage = await Stage.open(cluster, [limitsFlag], directory)
  await play(stage).finally(() => stage.close())
  for (const failure of stage.failures) console.log(`FAILED: ${failure}`)
  process.exitCode = stage.failures.size > 0 ? 1 : 0
} finally {
  await cluster.destroy()
  console.log(`The exporters' logs and state files: ${directory}`)
}
process.exit()
