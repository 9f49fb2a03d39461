/**
 * The demo's `tour`: an outage and a stuck consumer, shown in the exporter's verdicts. It waits only for the effects of
 * its own acts, because the user's topics and groups may have faults of their own, and it undoes them if it fails.
 */
import { PermanentFailure, waitUntil } from '../helpers/wait.ts'
import { startWithWrongSetting } from '../servers/failed-start.ts'
import { NODES } from './commands.ts'
import { GROUPS } from './groups.ts'
import type { Session } from './session.ts'

const STAGE_DEADLINE_MS = 120_000
const KILLED = ['kafka2', 'kafka1'] as const
const GROUP = 'checkout'

export async function tour(session: Session, failStart = startWithWrongSetting): Promise<void> {
  const { cluster, applications, exporter, watch, say } = session
  const isUp = (id: number): boolean => cluster.isRunning(`node${id}`) && watch.sample?.get(brokerUp(id)) === 1
  await watch.settle()
  if (!cluster.brokers.every(({ id }) => isUp(id))) throw new Error('tour: start or resume all servers first')

  watch.printsSeries = false
  watch.printsGroups = false
  try {
    await showOutage(session, failStart)
    const failure = applications.failure()
    if (failure === undefined) await showStuckGroup(session)
    else say(`\nThe tour skips the consumer groups. ${failure}`)
    say(
      `\nThe tour is over. While the demo runs, the outage's report is at ${new URL('/incidents', exporter.url).href}`,
    )
  } catch (error) {
    if (!session.signal.aborted) await undo(session)
    throw error
  } finally {
    watch.printsSeries = true
    watch.printsGroups = true
  }
}

async function showOutage(session: Session, failStart: typeof startWithWrongSetting): Promise<void> {
  const { cluster, watch } = session
  const is = (series: string, value: number): boolean => watch.sample?.get(series) === value

  announce(session, '1/6 kill kafka1: the exporter sees the crash at once, Kafka only when the session expires.')
  await cluster.act('kill', 'kafka1')
  await until(
    session,
    'the failover',
    () => is('kafka_brokers', NODES - 1) && is('kafka_ha_unreachable_leader_partitions', 0),
  )

  announce(session, "2/6 start kafka1 with a wrong setting: the node's sidecar reads the error in its log.")
  await failStart(cluster, 1)
  await until(session, 'the logged error', async () =>
    (await session.exporter.text('/api/v1/status')).includes('cannot start'),
  )

  announce(session, '3/6 kill kafka2: one partition of test-topic loses its last replica.')
  await cluster.act('kill', 'kafka2')
  await until(session, 'the outage', () => is(brokerUp(2), 0) && watch.level === 'critical')

  announce(session, '4/6 start kafka2 kafka1: the cluster recovers.')
  await Promise.all(KILLED.map((unit) => cluster.act('start', unit)))
  const faults = ['kafka_ha_unavailable_partitions', 'kafka_ha_under_replicated_partitions']
  await until(session, 'the recovery', () => is('kafka_brokers', NODES) && faults.every((count) => is(count, 0)))
}

async function showStuckGroup(session: Session): Promise<void> {
  const { applications, exporter, watch, say } = session
  const { team, maxLag } = GROUPS[GROUP]
  const is = (diagnosis: string): boolean => watch.groups.get(GROUP)?.diagnosis === diagnosis
  const repair = async (): Promise<void> => {
    applications.act('repair', GROUP)
    await until(session, `the recovery of ${GROUP}`, () => is('keeping_up'))
  }
  // The group may still be behind after the outage, or the user has broken it.
  await repair()
  watch.printsGroups = true

  announce(
    session,
    `5/6 break ${GROUP}: a bad record blocks one partition. The team ${team} allows a lag of ${maxLag}.`,
  )
  say(`The group's page is ${new URL(`/groups?group=${GROUP}`, exporter.url).href}`)
  applications.act('break', GROUP)
  await until(session, 'the stuck partition', () => is('stuck') && watch.groups.get(GROUP)?.isOverLimit === true)

  announce(session, `6/6 repair ${GROUP}: the consumer handles the record and catches up.`)
  await repair()
}

async function undo({ cluster, applications, say }: Session): Promise<void> {
  say('\nThe tour has failed, and is undoing its faults ...')
  if (applications.failure() === undefined) applications.act('repair', GROUP)
  const starts = KILLED.filter((unit) => !cluster.isRunning(unit)).map((unit) =>
    cluster.act('start', unit).catch((error: unknown) => say(`${unit} is still down: ${String(error)}`)),
  )
  await Promise.all(starts)
}

const brokerUp = (id: number): string => `kafka_ha_broker_up{broker="${id}"}`

function announce({ watch, say }: Session, text: string): void {
  say(`\n${text}`)
  watch.restartClock()
}

async function until({ watch, signal }: Session, what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const isReached = (): boolean | Promise<boolean> => {
    if (signal.aborted) throw new PermanentFailure('the demo has quit')
    return holds()
  }
  await waitUntil(what, isReached, STAGE_DEADLINE_MS)
  await watch.settle()
}
