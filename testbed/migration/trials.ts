/** The trials. Each pattern is the printed instruction that the lines after it carry out. */
import { setTimeout as sleep } from 'node:timers/promises'
import { TOPIC } from '../drills/degraded/outage.ts'
import { StartFailure } from '../servers/server-process.ts'
import { waitUntil } from '../helpers/wait.ts'
import { BROKERS, type MigratingCluster } from './cluster.ts'
import type { ServerMode } from './configs.ts'
import type { Operator, Site } from './operator.ts'

export interface Trial {
  readonly about: string
  readonly controllers: number
  /** The controllers get only the settings that `check --migration` prints. */
  readonly pastesSettings?: true
  /** Brings the cluster straight into the trial's first state, before the topic exists and the exporters start. */
  prepare(cluster: MigratingCluster): Promise<unknown>
  play(site: Site, operator: Operator): Promise<void>
}

const CONTROLLER = 101
const WITH_ZOOKEEPER = ['both', 'old'] as const
const CONTROLLERS_LOST = ['KafkaQuorumLost', 'controllers_lost']
const OUTAGE = ['KafkaBrokerDown', 'KafkaPartitionLeadersUnreachable', 'KafkaAcksAllWritesStalled']
const AS_ON_BROKERS = { partitions: 6, replicas: 3, isDeleted: false }
const ENDS_ROLLBACK = /the possibility of a rollback/
const FINALIZE = /Finalize only when .* without zookeeper.metadata.migration.enable and zookeeper.connect/

const startBrokers = (cluster: MigratingCluster, mode: ServerMode, ids = BROKERS): Promise<unknown> =>
  Promise.all(ids.map((id) => cluster.start(id, mode)))

async function startHybrid(cluster: MigratingCluster): Promise<void> {
  await Promise.all([cluster.provision('migrating'), startBrokers(cluster, 'migrating')])
  await cluster.awaitCopy()
}

async function expectHybrid({ cluster, observers }: Site, operator: Operator): Promise<void> {
  await cluster.awaitCopy()
  await operator.completeIsrs()
  await observers.expectPhase('hybrid', /Restart brokers 1, 2 and 3 in KRaft mode/)
}

async function finishRollback({ observers }: Site, operator: Operator): Promise<void> {
  await observers.expectPhase('rollback', /Restart brokers 1, 2 and 3 without zookeeper.metadata.migration.enable/)
  for (const id of BROKERS) await operator.restart(id, 'zookeeper')
  await observers.expect('no migration', ({ migration }) => migration === undefined)
  await observers.expectCheck({ old: 0 })
}

/**
 * Begins the migration again with new controllers. Brokers with the migration flag first go back to ZooKeeper mode,
 * because they follow the metadata log and exit if it is replaced.
 */
async function beginAnew(site: Site, operator: Operator): Promise<void> {
  const { cluster } = site
  for (const id of BROKERS) if (cluster.modeOf(id) === 'migrating') await operator.restart(id, 'zookeeper')
  await cluster.provision('migrating')
  for (const id of BROKERS) await operator.restart(id, 'migrating')
  await expectHybrid(site, operator)
}

async function loseZookeeper({ cluster, observers, timeline }: Site, operator: Operator): Promise<void> {
  await operator.expectRefusal('zookeeper')
  await cluster.stopZookeeper()
  await observers.expectStep(/Start ZooKeeper/, WITH_ZOOKEEPER)
  await operator.expectRefusal(CONTROLLER)
  await cluster.stop(CONTROLLER)
  await cluster.start(CONTROLLER, 'migrating').catch((error: unknown) => {
    if (!(error instanceof StartFailure)) throw error
  })
  await waitUntil('the controller exits without ZooKeeper', () => cluster.modeOf(CONTROLLER) === undefined, 180_000)
  timeline.note('TRUTH the controller has exited')
  await cluster.startZookeeper()
  await cluster.start(CONTROLLER, 'migrating')
}

const forward: Trial = {
  about: 'all phases; in dual write, ZooKeeper is stopped too early',
  controllers: 3,
  pastesSettings: true,
  prepare: (cluster) => startBrokers(cluster, 'zookeeper'),
  async play(site, operator) {
    const { cluster, observers } = site
    await observers.expectCheck({ both: 0, old: 0, bare: 0 })
    cluster.controllerSettings = await observers.printedSettings('bare')
    await cluster.provision('migrating')
    await observers.expectCheck({ both: 0 })
    await operator.restart(1, 'migrating')
    await observers.expectPhase('initial', /Restart brokers 2 and 3 with zookeeper.metadata.migration.enable=true/)
    for (const id of [2, 3]) await operator.restart(id, 'migrating')
    await expectHybrid(site, operator)
    for (const id of BROKERS) await operator.restart(id, 'kraft')
    await observers.expectPhase('dual_write', FINALIZE)
    await observers.duringFault(['zookeeper_lost'], () => loseZookeeper(site, operator))
    await observers.expectPhase('dual_write', FINALIZE)
    for (const id of cluster.controllers)
      await operator.restart(id, 'kraft', id === CONTROLLER ? { caution: ENDS_ROLLBACK } : {})
    await observers.expectPhase('finalized', /if nothing else uses it/)
    await operator.gate('zookeeper', WITH_ZOOKEEPER)
    // The exporters keep --zookeeper.server, which is the harder case. The restart shows that failover needs no ZooKeeper.
    await cluster.stopZookeeper()
    await operator.restart(1, 'kraft')
    await operator.expectNewTopic('after', AS_ON_BROKERS)
  },
}

const rollback: Trial = {
  about: 'an old protocol version, then a rollback with a KRaft epoch above /controller_epoch',
  controllers: 1,
  prepare: (cluster) =>
    Promise.all([
      cluster.provision('migrating', { epoch: 15 }),
      startBrokers(cluster, 'migrating', [1, 3]),
      cluster.start(2, 'migrating', { 'inter.broker.protocol.version': '3.6' }),
    ]),
  async play(site, operator) {
    const { cluster, observers } = site
    await observers.duringFault(['protocol_mismatch'], async () => {
      const instruction = /restart broker 2 with inter.broker.protocol.version=(\d\.\d+(?:-IV\d)?)/
      const [, version = ''] = instruction.exec(await observers.expectStep(instruction)) ?? []
      await operator.restart(2, 'migrating', { settings: { 'inter.broker.protocol.version': version } })
    })
    await expectHybrid(site, operator)
    // The KRaft controller stamps its epoch only on the partitions that change.
    await operator.restart(1, 'migrating')
    await expectHybrid(site, operator)
    await observers.duringFault([...CONTROLLERS_LOST, 'stale_controller_epoch'], async () => {
      await cluster.stopControllers()
      await operator.runCommands(await observers.expectStep(/Start .*If you are rolling the migration back/))
      const step = await observers.expectStep(/Raise the epoch/, WITH_ZOOKEEPER)
      await operator.expectRefusal(3)
      await observers.expectAlert(['stale_controller_epoch'], WITH_ZOOKEEPER)
      await operator.expectRefusal(3)
      await operator.runCommands(step)
    })
    await cluster.shell('delete /migration')
    await finishRollback(site, operator)
  },
}

const revert: Trial = {
  about: "a rollback by Kafka's manual, of brokers that already run in KRaft mode",
  controllers: 1,
  async prepare(cluster) {
    await startHybrid(cluster)
    await Promise.all(BROKERS.map((id) => cluster.stop(id)))
    await startBrokers(cluster, 'kraft')
  },
  async play(site, operator) {
    const { cluster, observers } = site
    await observers.expectPhase('dual_write', FINALIZE)
    for (const id of BROKERS) await operator.restart(id, 'migrating')
    await expectHybrid(site, operator)
    await cluster.stopControllers()
    // About the time that zookeeper-shell.sh takes to start.
    await sleep(3_000)
    await cluster.shell('delete /controller')
    await cluster.shell('delete /migration')
    await finishRollback(site, operator)
  },
}

const again: Trial = {
  about: 'a second attempt, after a rollback that left /migration behind',
  controllers: 1,
  async prepare(cluster) {
    await startHybrid(cluster)
    await Promise.all(BROKERS.map((id) => cluster.stop(id)))
    await cluster.stopControllers()
    await cluster.shell('delete /controller')
    await startBrokers(cluster, 'zookeeper')
  },
  async play(site, operator) {
    const { cluster, observers } = site
    await observers.expectCheck({ old: 1, bare: 1 })
    await observers.duringFault(['leftover_znode'], async () => {
      await cluster.provision('migrating')
      // Only the last broker's restart does the harm, so the trial goes that far without the gate.
      for (const id of [1, 2]) {
        await cluster.stop(id)
        await cluster.start(id, 'migrating')
        await observers.expectPhase('initial', id === 1 ? /brokers 2 and 3/ : /broker 3/, ['bare'])
      }
      await observers.expectAlert(['leftover_znode'], WITH_ZOOKEEPER)
      await operator.expectRefusal(3)
      const step = await observers.expectStep(
        /Stop all KRaft controllers, then delete .*[Rr]estart brokers 1 and 2 .*without.*format/,
        WITH_ZOOKEEPER,
      )
      await cluster.stopControllers()
      await operator.runCommands(step)
    })
    await beginAnew(site, operator)
    await cluster.shell(`get /brokers/topics/${TOPIC}`)
  },
}

const stuck: Trial = {
  about: 'a controller with a wrong cluster id, then one without the migration flag',
  controllers: 1,
  prepare: (cluster) =>
    Promise.all([
      cluster.provision('migrating', { clusterId: 'XAAAAAAAQACAAAAAAAAAAA' }),
      cluster.start(1, 'migrating'),
      startBrokers(cluster, 'zookeeper', [2, 3]),
    ]),
  async play(site, operator) {
    const { cluster, observers } = site
    await observers.duringFault(['wrong_cluster_id', 'controller_not_ready'], async () => {
      const instruction = /empty .* and format .* with the cluster id ([\w-]+)/
      const [, clusterId = ''] = instruction.exec(await observers.expectStep(instruction)) ?? []
      await Promise.all([observers.expectCheck({ bare: 1 }), observers.expectAlert(['wrong_cluster_id'])])
      await operator.gate(CONTROLLER)
      await cluster.stopControllers()
      await cluster.provision('kraft', { clusterId })
    })
    await observers.duringFault(['controller_not_ready'], async () => {
      await observers.expectStep(/[Rr]estart broker 1 .*without.*format/)
      await operator.gate(CONTROLLER)
      await cluster.stopControllers()
    })
    await beginAnew(site, operator)
  },
}

const faults: Trial = {
  about: 'the controller is lost after the copy; then the migration is finalized too early',
  controllers: 1,
  prepare: startHybrid,
  async play(site, operator) {
    const { cluster, observers } = site
    await expectHybrid(site, operator)
    await observers.duringFault([...CONTROLLERS_LOST, ...OUTAGE], async () => {
      await cluster.stop(CONTROLLER, 'kill')
      await operator.expectRefusal(3)
      await observers.expectStep(/Start (controller 101|the KRaft controllers)/)
      await observers.expectAlert(CONTROLLERS_LOST)
      await operator.expectRefusal(3)
      await cluster.stop(3, 'kill')
      await operator.expectStall()
      await cluster.start(CONTROLLER, 'migrating')
      await operator.awaitWrites()
      await cluster.start(3, 'kraft')
    })
    await observers.expectPhase('hybrid', /Restart brokers 1 and 2 in KRaft mode/)
    await observers.duringFault(['finalized_early', ...OUTAGE], async () => {
      await operator.restart(CONTROLLER, 'kraft', { caution: ENDS_ROLLBACK })
      await operator.expectRefusal(3)
      await observers.expectAlert(['finalized_early'])
      await operator.expectRefusal(3)
      await observers.expectStep(/Restart brokers 1 and 2 in KRaft mode.*Partitions can be unavailable/)
      // The step announces an outage, so the producer judges only the result.
      for (const id of [1, 2]) {
        await operator.gate(id)
        await cluster.stop(id)
        await cluster.start(id, 'kraft')
      }
      await operator.awaitWrites()
    })
    await observers.expectPhase('finalized', /if nothing else uses it/)
  },
}

const settings: Trial = {
  about: "the controller has only the sample config of Kafka's manual",
  controllers: 1,
  pastesSettings: true,
  prepare: startHybrid,
  async play(site, operator) {
    const { cluster, observers } = site
    await observers.duringFault(['controller_settings'], async () => {
      await observers.expectStep(/Add default.replication.factor=3 and delete.topic.enable=false to .* controller 101/)
      await operator.expectNewTopic('before', { partitions: 1, replicas: 1, isDeleted: true })
      cluster.controllerSettings = await observers.printedSettings('bare')
      await observers.expectAlert(['controller_settings'])
      await operator.restart(CONTROLLER, 'migrating')
    })
    await expectHybrid(site, operator)
    await operator.expectNewTopic('after', AS_ON_BROKERS)
  },
}

export const TRIALS: ReadonlyMap<string, Trial> = new Map(
  Object.entries({ forward, rollback, revert, again, stuck, faults, settings }),
)
