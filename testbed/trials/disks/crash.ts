/** Two brokers have died of full disks, and the third has little room. The steps must end the outage without its crash. */
import type { StepStatus } from '../../../src/answers/status/status-json.ts'
import type { Exporter } from '../../exporter/exporter.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { DEADLINE_MS, MB, pause, statusOf, type Site } from './site.ts'

/** `witness` has seen the disks fill. `latecomer` starts after the crashes. */
export type Followed = 'witness' | 'latecomer'

const REPLICAS = [1, 2, 3]

export async function crash(site: Site, followed: Followed): Promise<void> {
  const topic = `debug-logs-${followed}`
  const config = { 'min.insync.replicas': '2' }
  // Broker 1 leads nothing. A leader would keep appending, and die before anybody could follow a step.
  await Promise.all(
    [topic, `audit-${followed}`].map((name) =>
      site.cluster.createTopic({ name, replicaAssignment: '2:3:1,3:2:1', config }),
    ),
  )
  for (const id of [4, 5, 6, ...REPLICAS]) await site.leave(id, 100 * MB)
  await site.write(`audit-${followed}`, 50 * MB)
  for (const id of REPLICAS) await site.leave(id, (id === 1 ? 32 : 30) * MB)
  const exporters = new Map<Followed, Exporter>([['witness', await site.launch(`${followed}-witness`)]])
  try {
    site.startWriter(topic, 300_000)
    await waitUntil('the crash of brokers 2 and 3', () => !site.isRunning(2) && !site.isRunning(3), DEADLINE_MS)
    site.print(`brokers 2 and 3 have died, and broker 1 has ${(site.freeBytes(1) / MB).toFixed(1)} MB left`)
    exporters.set('latecomer', await site.launch(`${followed}-latecomer`))
    const stepsOf = new Map<Followed, readonly StepStatus[]>()
    for (const [name, exporter] of exporters) stepsOf.set(name, await judgedSteps(site, name, exporter))
    site.check('the witness names the growing topic first', stepsOf.get('witness')?.[0]?.targets.join() === topic)

    await site.follow(stepsOf.get(followed) ?? [], 150 * MB)
    await waitUntil('a write with acks=all', () => site.write(topic, 10_000, 5_000), DEADLINE_MS)
    const isInSync = async (): Promise<boolean> =>
      (await site.cluster.describeTopics()).every(({ isr, replicas }) => isr.length === replicas.length)
    await waitUntil('full ISRs', isInSync, DEADLINE_MS, 5_000)
    await pause(20)
    site.check(
      'the outage is over, and no third broker has died',
      REPLICAS.every((id) => site.isRunning(id)),
    )
  } finally {
    site.stopWriters()
    for (const exporter of exporters.values()) await exporter.stop()
  }
}

/** Waits until the steps start both brokers, and checks their order. */
async function judgedSteps(site: Site, name: Followed, exporter: Exporter): Promise<readonly StepStatus[]> {
  const startsBoth = async (): Promise<boolean> =>
    (await statusOf(exporter)).nextSteps.flatMap(({ action, targets }) => (action === 'start' ? targets : [])).length >=
    2
  await waitUntil(`the steps of the ${name}`, startsBoth, DEADLINE_MS, 1_000)
  const { summary, advice, nextSteps } = await statusOf(exporter)
  site.print(`${name}: ${summary} ${advice}`)
  const beforeStart = nextSteps.slice(
    0,
    nextSteps.findIndex(({ action }) => action === 'start'),
  )
  const withRoom = beforeStart.flatMap(({ action, targets }) => (action === 'make_room' ? targets : []))
  const order = nextSteps.map(({ action, targets }) => `${action} ${targets.join()}`).join('; ')
  site.check(
    `the ${name} makes room on every disk before a start`,
    REPLICAS.every((id) => withRoom.includes(String(id))),
    order,
  )
  return nextSteps
}
