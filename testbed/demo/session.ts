/** Executes the demo's commands. */
import { setTimeout as sleep } from 'node:timers/promises'
import { statusText } from '../../src/answers/status/text.ts'
import type { Exporter } from '../exporter/exporter.ts'
import type { Cluster, Unit } from '../types.ts'
import type { Applications } from './applications.ts'
import { BROKER_IDS, type Command, type Fault } from './commands.ts'
import { failoverTest } from './failover-test.ts'
import { isFake, type FakeKafka } from './fake/kafka.ts'
import { tour } from './tour.ts'
import { readStatus, type Watch } from './watch.ts'

const BASIC_HELP = `  kill kafka1      crash it (kill -9)              start kafka1     start it again
  stop kafka2      shut it down (SIGTERM)          pause kafka3     suspend it (SIGSTOP)
  resume kafka3    continue it (SIGCONT)           wait 20          wait for 20 s
  tour             crash two brokers, block a consumer, and repair both
  status           show the servers and the exporter's status
  help             show this text                  quit             stop everything and exit

Faults of consumer groups, each undone by repair, as in: repair checkout
  break checkout        a bad record blocks one partition
  break shipping        its only consumer exits
  break reports         it reads more slowly than the producer writes`

const FAKE_HELP = `${BASIC_HELP}

A command can take several brokers: start kafka1 kafka2 kafka3
The other faults need real Kafka. To list them: npm run demo -- --help`

export const HELP = `${BASIC_HELP}

  failover-test kill kafka2   crash it (or stop, pause), bring it back, and measure the failover. Use --canary.

Faults that leave a broker alive. They show best with --canary, which writes through every broker:
  slow kafka3           delay it by up to 400 ms                 undo: unslow
  misadvertise kafka3   restart it with a wrong address          undo: readvertise
  freeze kafka3         hang its disk (--freezable-disks)        undo: thaw
  block kafka3 kafka1   3 cannot fetch from 1 (--namespaces)     undo: unblock

Units: kafka1 to kafka3, and node1 to node3 for all servers of a node. With ZooKeeper also zk1 to zk3,
and with --separate-controllers also controller1 to controller3.
A command can take several units: start kafka1 kafka2 kafka3
To check whether a broker may stop, run this in another terminal, with the URL of the status page:
  node dist/main.js may-stop 2 --ask --url=URL`

export interface Session {
  readonly cluster: Cluster | FakeKafka
  readonly applications: Pick<Applications, 'failure' | 'act'>
  readonly exporter: Exporter
  readonly watch: Watch
  readonly say: (line: string) => void
  /** Aborted when the demo quits, which interrupts `wait`. */
  readonly signal: AbortSignal
}

/** Runs one command. Returns false for `quit`. Rejects if an act fails. */
export async function perform(command: Command, session: Session): Promise<boolean> {
  const { cluster, watch, say, signal } = session
  switch (command.kind) {
    case 'act':
      watch.restartClock()
      // Act in parallel: after a total KRaft outage a single node cannot become ready without a second voter.
      await Promise.all(command.units.map((unit) => cluster.act(command.act, unit)))
      say(`${watch.elapsed()} ${command.text}: done`)
      return true
    case 'fault':
      if (isFake(cluster)) throw needsRealKafka(command.text)
      watch.restartClock()
      await inject(command.fault, command.brokers, cluster)
      say(`${watch.elapsed()} ${command.text}: done`)
      return true
    case 'break':
    case 'repair':
      watch.restartClock()
      session.applications.act(command.kind, command.group)
      say(`${watch.elapsed()} ${command.text}: done`)
      return true
    case 'failover-test':
      if (isFake(cluster)) throw needsRealKafka(command.text)
      watch.restartClock()
      await failoverTest(command.act, command.broker, session)
      return true
    case 'tour':
      await tour(session)
      return true
    case 'wait':
      await sleep(command.seconds * 1_000, undefined, { signal })
      return true
    case 'status':
      say(await status(session))
      return true
    case 'help':
      say(isFake(cluster) ? FAKE_HELP : HELP)
      return true
    case 'quit':
      return false
  }
}

const needsRealKafka = (text: string): Error => new Error(`${text}: needs real Kafka. Type help for the fake's faults.`)

async function inject(fault: Fault, [broker = 0, peer = 0]: readonly number[], cluster: Cluster): Promise<void> {
  const { faults } = cluster
  const restartWith = async (address: 'right' | 'wrong'): Promise<void> => {
    faults.advertise(broker, address)
    if (cluster.isRunning(`kafka${broker}`)) await cluster.act('stop', `kafka${broker}`)
    await cluster.act('start', `kafka${broker}`)
  }
  const injections: Record<Fault, () => Promise<void> | void> = {
    slow: () => faults.slowDown(broker),
    unslow: () => faults.restoreSpeed(broker),
    freeze: () => faults.freezeDisk(broker),
    thaw: () => faults.thawDisk(broker),
    block: () => faults.block(broker, peer),
    unblock: () => faults.unblock(broker, peer),
    misadvertise: () => restartWith('wrong'),
    readvertise: () => restartWith('right'),
  }
  await injections[fault]()
}

/** The state of each server, followed by the exporter's status as text. */
async function status({ cluster, exporter }: Session): Promise<string> {
  const units = cluster.roles
    .toReversed()
    .flatMap((role) => BROKER_IDS.map((id) => `${role}${id}` as const satisfies Unit))
  const servers = units.map((unit) => `${unit} ${cluster.isRunning(unit) ? 'is running' : 'is down'}`)
  return `${servers.join(', ')}\n${statusText(await readStatus(exporter.url))}`
}
