/** The sentences for a flood of producer ids. */
import type { ProducerIdFlood } from '../../engine/tracking/faults/producer-ids.ts'
import { fullList, thousands } from '../../model/text/text.ts'
import type { Wording } from '../../wording/sentences.ts'

export function producerIdFloodText({ perSecond, crowded }: ProducerIdFlood): Wording {
  const claim =
    perSecond === undefined
      ? 'Clients were creating producers at a high rate, which cannot be measured now.'
      : `Clients keep creating producers: about ${thousands(Math.round(perSecond))} new producer ids a second.`
  const partitions = crowded.map(({ partition, ids }) => `${thousands(ids)} in ${partition}`)
  const where = crowded.length === 0 ? '' : ` The last producer snapshots had ${fullList(partitions)}.`
  return {
    text: `${claim} Brokers keep each id on the heap, by default for a day or more, and can run out of memory.${where}`,
    advice:
      'Find the application that creates a producer for each record or request, and make it reuse one. Until then, enable.idempotence=false in that application stops the flood, but its retries can write duplicates.',
  }
}
