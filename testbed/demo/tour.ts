/**
 * The demo's `tour`: an outage and a stuck consumer, shown in the exporter's verdicts. It waits only for the effects of
 * its own acts, because the user's topics and groups may have faults of their own, and it undoes them if it fails.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { PermanentFailure, waitUntil } from '../helpers/wait.ts'
import { startWithWrongSetting } from '../servers/failed-start.ts'
import type { Cluster } from '../types.ts'
import { advisedStarts } from './advised-starts.ts'
import { BROKER_IDS, NODES } from './commands.ts'
import { isFake } from './fake/kafka.ts'
import { GROUPS } from './groups.ts'
import type { Session } from './session.ts'

const STAGE_DEADLINE_MS = 120_000
/** The pause in which the user can switch to the browser, and read the verdict and the next steps. */
const LOOK_S = 12
const KILLED = [2, 1] as const
const GROUP = 'checkout'

interface Stage {
  readonly title: string
  /** Resolves when the page shows the result. */
  readonly play: (session: Session) => Promise<void>
}

export async function tour(session: Session): Promise<void> {
  const { cluster, applications, exporter, watch, say, signal } = session
  const isUp = (id: number): boolean => cluster.isRunning(`node${id}`) && watch.sample?.get(brokerUp(id)) === 1
  await watch.settle()
  if (!BROKER_IDS.every(isUp)) throw new Error('tour: start or resume all servers first')

  const failure = applications.failure()
  if (failure !== undefined) say(`The tour skips the consumer groups. ${failure}`)
  const stages = [
    failover,
    ...(isFake(cluster) ? [] : [failedStartOf(cluster)]),
    outage,
    recovery,
    ...(failure === undefined ? [stuckGroup, repairedGroup] : []),
  ]

  watch.printsSeries = false
  watch.printsGroups = false
  try {
    for (const [index, { title, play }] of stages.entries()) {
      if (index > 0) {
        say(`Look at ${new URL('/', exporter.url).href} now. The tour continues in ${LOOK_S} s.`)
        await sleep(LOOK_S * 1_000, undefined, { signal })
      }
      say(`\n${index + 1}/${stages.length} ${title}`)
      watch.restartClock()
      await play(session)
    }
    say(
      `\nThe tour is over. While the demo runs, the outage's report is at ${new URL('/incidents', exporter.url).href}`,
    )
  } catch (error) {
    if (!signal.aborted) await undo(session)
    throw error
  } finally {
    watch.printsSeries = true
    watch.printsGroups = true
  }
}

const failover: Stage = {
  title: 'kill kafka1: the exporter sees the crash at once, Kafka only when the session expires.',
  async play(session) {
    await session.cluster.act('kill', 'kafka1')
    await untilSeries(session, 'the failover', { kafka_brokers: NODES - 1, kafka_ha_unreachable_leader_partitions: 0 })
  },
}

const failedStartOf = (cluster: Cluster): Stage => ({
  title: "start kafka1 with a wrong setting: the node's sidecar reads the error in its log.",
  async play(session) {
    await startWithWrongSetting(cluster, 1)
    await until(session, 'the logged error', async () =>
      (await session.exporter.text('/api/v1/status')).includes('cannot start'),
    )
  },
})

const outage: Stage = {
  title: 'kill kafka2: one partition of test-topic loses its last replica.',
  async play(session) {
    const { cluster, watch } = session
    await cluster.act('kill', 'kafka2')
    const isLeaderless = (): boolean => (watch.sample?.get('kafka_ha_leaderless_partitions') ?? 0) > 0
    // Two combined KRaft nodes take the quorum with them, and then no controller removes the dead leader.
    const isQuorumLost = (): boolean => watch.sample?.get('kafka_ha_quorum_available{kind="kraft"}') === 0
    await until(session, 'the outage', () => isLeaderless() || isQuorumLost())
  },
}

const recovery: Stage = {
  title: 'start both brokers, when and in the order that the exporter advises.',
  async play(session) {
    const { cluster, watch, say } = session
    const down = (): number[] => KILLED.filter((id) => !cluster.isRunning(`kafka${id}`))
    const advised = (): number[] => advisedStarts(watch.nextSteps, down())
    const start = async (id: number): Promise<void> => {
      const needsFix = watch.nextSteps.some(({ action, targets }) => action === 'repair' && targets.includes(`${id}`))
      say(`${watch.elapsed()} > start kafka${id}${needsFix ? ', with its setting corrected' : ''}`)
      await cluster.act('start', `kafka${id}`)
      await untilSeries(session, `broker ${id}`, { [brokerUp(id)]: 1 })
    }
    while (down().length > 0) {
      await until(session, 'the advice to start a broker', () => advised().length > 0)
      await Promise.all(advised().map(start))
    }
    await untilSeries(session, 'the recovery', {
      kafka_brokers: NODES,
      kafka_ha_unavailable_partitions: 0,
      kafka_ha_under_replicated_partitions: 0,
    })
  },
}

const stuckGroup: Stage = {
  title: `break ${GROUP}: a bad record blocks one partition. The team ${GROUPS[GROUP].team} allows a lag of ${GROUPS[GROUP].maxLag}.`,
  async play(session) {
    const { applications, exporter, watch, say } = session
    say(`The group's page is ${new URL(`/groups?group=${GROUP}`, exporter.url).href}`)
    // The group may still be behind after the outage, or the user has broken it.
    await repairedGroup.play(session)
    watch.printsGroups = true
    watch.restartClock()
    applications.act('break', GROUP)
    await until(session, 'the stuck partition', () => {
      const group = watch.groups.get(GROUP)
      return group?.diagnosis === 'stuck' && group.isOverLimit === true
    })
  },
}

const repairedGroup: Stage = {
  title: `repair ${GROUP}: the consumer handles the record and catches up.`,
  async play(session) {
    session.applications.act('repair', GROUP)
    await until(session, `the recovery of ${GROUP}`, () => session.watch.groups.get(GROUP)?.diagnosis === 'keeping_up')
  },
}

async function undo({ cluster, applications, say }: Session): Promise<void> {
  say('\nThe tour has failed, and is undoing its faults ...')
  if (applications.failure() === undefined) applications.act('repair', GROUP)
  const down = KILLED.map((id) => `kafka${id}` as const).filter((unit) => !cluster.isRunning(unit))
  const starts = down.map((unit) =>
    cluster.act('start', unit).catch((error: unknown) => say(`${unit} is still down: ${String(error)}`)),
  )
  await Promise.all(starts)
}

const brokerUp = (id: number): string => `kafka_ha_broker_up{broker="${id}"}`

function untilSeries(session: Session, what: string, values: Readonly<Record<string, number>>): Promise<void> {
  return until(session, what, () =>
    Object.entries(values).every(([series, value]) => session.watch.sample?.get(series) === value),
  )
}

async function until({ watch, signal }: Session, what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const isReached = (): boolean | Promise<boolean> => {
    if (signal.aborted) throw new PermanentFailure('the demo has quit')
    return holds()
  }
  await waitUntil(what, isReached, STAGE_DEADLINE_MS)
  await watch.settle()
}
