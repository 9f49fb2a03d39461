/**
 * For leaderless partitions, names the brokers that have all records, and says how many records an unclean election
 * would lose.
 */
import { brokers, list, records, capitalize } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import { uncleanElections, type ElectionLoss } from '../../engine/questions/data-loss/election-loss.ts'

/** Returns a function that describes what an unclean election would lose in the given leaderless partitions. */
export function electionText(state: State): (rows: readonly number[]) => string | undefined {
  if (state.judgement.service.isManaged) return () => undefined
  const electionIn = uncleanElections(state)
  return (rows) => {
    const election = electionIn(rows)
    if (election === undefined) return undefined
    const { complete: ids, losses } = election
    // The text says to keep the disk. Kafka would also elect a broker that returns with an empty disk, and the
    // followers would then truncate their logs.
    const [has, them, disk, isLost] =
      ids.length === 1 ? ['has', 'it', 'its disk', 'that disk is'] : ['have', 'them', 'their disks', 'those disks are']
    const costs = [...Map.groupBy(losses, ({ broker }) => broker)].map(
      ([id, brokerLosses]) => `electing broker ${id} ${costText(brokerLosses, state.at.wall)}`,
    )
    const recovery = `${capitalize(brokers(ids))} ${has} all records: bring ${them} back with ${disk}.`
    return `${recovery} Force an unclean election only if ${isLost} lost for good: ${list(costs)}.`
  }
}

const dayMs = 86_400_000

function costText(losses: readonly ElectionLoss[], now: number): string {
  const real = losses.filter((loss) => loss.records > 0)
  if (real.length === 0) return 'would lose no record that this exporter has seen'
  const newest = Math.min(...real.map(({ newestAt }) => newestAt))
  const lost = `would lose at least ${records(real.reduce((sum, loss) => sum + loss.records, 0))}`
  // Producers set the record timestamps, so the time may be unknown (NaN) or in the future.
  if (!(newest <= now)) return lost
  const time = new Date(newest).toISOString().slice(now - newest < dayMs ? 11 : 0, 19)
  return `${lost}, all written after ${time.replace('T', ' ')} UTC`
}
