/** A flood begins on a quiet disk, and the page is ignored. The page must come 10 minutes before the broker's crash. */
import { firingAlertsIn } from '../../exporter/firing-alerts.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { MB, MIN_NOTICE_SECONDS, PAGE, pause, type Site } from './site.ts'

const BROKER = 6
const FLOOD_RATE = 150_000
const FLOOD_SECONDS = 1_200
const QUIET_SECONDS = 240

export async function ignored(site: Site): Promise<void> {
  await site.cluster.createTopic({ name: 'ignored', replicaAssignment: String(BROKER) })
  await site.leave(BROKER, FLOOD_RATE * FLOOD_SECONDS)
  const exporter = await site.launch('ignored')
  try {
    await pause(QUIET_SECONDS)
    site.startWriter('ignored', FLOOD_RATE)
    const isPaging = async (): Promise<boolean> =>
      firingAlertsIn(await exporter.text('/metrics')).some(
        ({ name, labels }) => name === PAGE && labels['broker'] === String(BROKER),
      )
    await waitUntil('the page', isPaging, 2_000 * FLOOD_SECONDS, 2_000)
    const pagedAt = performance.now()
    site.print(`${PAGE} fires, with ${Math.round(site.freeBytes(BROKER) / MB)} MB free`)
    await waitUntil('the crash', () => !site.isRunning(BROKER), 2_000 * FLOOD_SECONDS, 2_000)
    const notice = Math.round((performance.now() - pagedAt) / 1_000)
    site.check('the page comes 10 minutes before the crash', notice >= MIN_NOTICE_SECONDS, `${notice} s`)
  } finally {
    site.stopWriters()
    await exporter.stop()
  }
}
