/** The demo's `tour`: one outage from the first crash to the recovery, shown in the exporter's verdicts. */
import { waitUntil } from '../wait.ts'
import type { Session } from './session.ts'

const STAGE_DEADLINE_MS = 120_000

export async function tour({ cluster, exporter, watch, say }: Session): Promise<void> {
  const value = (series: string): number | undefined => watch.sample?.get(series)
  const until = (what: string, holds: () => boolean): Promise<void> => waitUntil(what, holds, STAGE_DEADLINE_MS)
  const announce = (text: string): void => {
    say(`\n${text}`)
    watch.restartClock()
  }
  if (cluster.brokers.some(({ id }) => !cluster.isRunning(`kafka${id}`)))
    throw new Error('tour: start all brokers first')

  watch.printsSeries = false
  try {
    announce('1/3 kill kafka1: the exporter sees the crash at once, Kafka only when the session expires.')
    await cluster.act('kill', 'kafka1')
    await until('the failover', () => value('kafka_brokers') === 2 && value('kafka_ha_unavailable_partitions') === 0)
    await watch.settle()

    announce('2/3 kill kafka2: one partition loses its last replica.')
    await cluster.act('kill', 'kafka2')
    await until('the outage', () => watch.level === 'critical')
    await watch.settle()

    announce('3/3 start kafka2 kafka1: the cluster recovers.')
    await Promise.all([cluster.act('start', 'kafka2'), cluster.act('start', 'kafka1')])
    await until('the recovery', () => watch.level === 'ok')
    say(
      `\nThe tour is over. While the demo runs, the outage's report is at ${new URL('/incidents', exporter.url).href}`,
    )
  } finally {
    watch.printsSeries = true
  }
}
