/** Kills two brokers and records, second by second, what Kafka and both exporters report. */
import { setTimeout as sleep } from 'node:timers/promises'
import { fetchMetadata } from '../../testbed/drills/kafka.ts'
import type { Exporter } from '../../testbed/exporter/exporter.ts'
import type { Cluster } from '../../testbed/types.ts'
import { waitUntil } from '../../testbed/helpers/wait.ts'
import { scrape, type Scrape } from './measure.ts'

/** One sample a second after the kill. A field is undefined if its request failed. */
export interface Second {
  readonly second: number
  /** The number of leaderless partitions in the surviving broker's metadata. */
  readonly kafkaLeaderless: number | undefined
  readonly ours: OurSample | undefined
  readonly peer: string
}

export interface OurSample {
  readonly brokersUp: number
  readonly unavailable: number | undefined
  readonly leaderless: number | undefined
}

export const killed = [1, 2] as const
const survivor = 3
/** Sampling lasts at least this long. It continues until the failover is complete, up to `longestSeconds`. */
const watchedSeconds = 10
const longestSeconds = 60
const ourDeadlineMs = 900
const rawDeadlineMs = 5_000

/**
 * Kills two brokers with SIGKILL and samples both exporters every second. kafka_exporter's last scrape may outlast the
 * sampling.
 */
export async function killAndWatch(
  { cluster, ours, peer }: { readonly cluster: Cluster; readonly ours: Exporter; readonly peer: Exporter },
  lost: number,
): Promise<readonly Second[]> {
  await Promise.all(killed.map((id) => cluster.act('kill', `kafka${id}`)))
  const startedAt = performance.now()
  const peerScraper = new PeerScraper(peer, startedAt)
  const scraping = peerScraper.scrapeUntil(startedAt + watchedSeconds * 1_000)
  const seconds: Second[] = []
  const settled = (): boolean => seconds.at(-1)?.kafkaLeaderless === lost && seconds.at(-1)?.ours?.leaderless === lost
  for (let second = 0; second <= watchedSeconds || (second <= longestSeconds && !settled()); second++) {
    await sleep(Math.max(0, startedAt + second * 1_000 - performance.now()))
    const [ourScrape, kafkaLeaderless] = await Promise.all([scrape(ours.url, ourDeadlineMs), leaderlessOf(cluster)])
    seconds.push({ second, kafkaLeaderless, ours: ourSample(ourScrape), peer: peerScraper.now })
  }
  await scraping
  return seconds
}

/** Waits until Kafka reports exactly this many leaderless partitions. */
export async function untilLeaderless(cluster: Cluster, partitions: number, deadlineMs: number): Promise<void> {
  const seen = async (): Promise<boolean> => (await leaderlessOf(cluster)) === partitions
  await waitUntil(`${partitions} leaderless partitions`, seen, deadlineMs, 250)
}

/** Waits until Kafka has at least this many partitions, all with a leader. */
export async function untilLed(cluster: Cluster, partitions: number, deadlineMs: number): Promise<void> {
  const led = async (): Promise<boolean> => {
    const leaders = await leadersOf(cluster)
    return leaders !== undefined && leaders.length >= partitions && !leaders.includes(-1)
  }
  await waitUntil(`${partitions} partitions with a leader`, led, deadlineMs, 250)
}

async function leaderlessOf(cluster: Cluster): Promise<number | undefined> {
  return (await leadersOf(cluster))?.filter((leader) => leader < 0).length
}

/** The partition leaders according to the surviving broker. Undefined if that broker does not respond. */
async function leadersOf(cluster: Cluster): Promise<readonly number[] | undefined> {
  const broker = cluster.brokers.find(({ id }) => id === survivor)
  if (broker === undefined) throw new Error(`no broker ${survivor}`)
  try {
    const { partitions } = await fetchMetadata(broker, rawDeadlineMs)
    return [...partitions.values()].map(({ leader }) => leader)
  } catch {
    return undefined
  }
}

function ourSample({ answer }: Scrape): OurSample | undefined {
  return (
    answer && {
      brokersUp: answer.metrics.all('kafka_ha_broker_up').filter(({ value }) => value === 1).length,
      unavailable: answer.metrics.value('kafka_ha_unavailable_partitions'),
      leaderless: answer.metrics.value('kafka_ha_leaderless_partitions'),
    }
  )
}

/** Scrapes repeatedly without overlap, and keeps a description of the latest scrape. */
class PeerScraper {
  now = 'not asked yet'
  readonly #watched: Exporter
  readonly #zero: number

  constructor(watched: Exporter, zero: number) {
    this.#watched = watched
    this.#zero = zero
  }

  async scrapeUntil(end: number): Promise<void> {
    while (performance.now() < end) {
      const asked = `${((performance.now() - this.#zero) / 1_000).toFixed(1)} s`
      this.now = `asked at ${asked}, no answer yet`
      const { tookMs, answer, error } = await scrape(this.#watched.url)
      const outcome = answer === undefined ? (error ?? '') : describe(answer)
      this.now = `asked at ${asked}, after ${(tookMs / 1_000).toFixed(1)} s: ${outcome}`
      await sleep(1_000)
    }
  }
}

function describe({ metrics, namedLeaders }: NonNullable<Scrape['answer']>): string {
  return `${metrics.value('kafka_brokers') ?? 'no'} brokers, ${namedLeaders} leaders`
}
