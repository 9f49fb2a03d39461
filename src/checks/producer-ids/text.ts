/** The sentences for a flood of producer ids. */
import type { ProducerIdFlood, ProducerIdCoverage } from './verdict.ts'
import { fullList, thousands } from '../../model/text/text.ts'
import type { Wording } from '../../wording/sentences.ts'
import type { Coverage } from '../check.ts'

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

const producerIdGaps = {
  unwatched: "that needs ZooKeeper, or the controllers' logs",
  no_line:
    "the followed logs have shown no new block of ids. With KRaft, that needs a controller's log of Kafka 3.6 or newer",
  measuring: 'the exporter has not yet watched it for 9 minutes',
}

export function coverageText(coverage: ProducerIdCoverage): Coverage {
  return {
    checked: [coverage === 'checked' && 'The rate of new producer ids.'],
    unchecked: [coverage !== 'checked' && `The rate of new producer ids: ${producerIdGaps[coverage]}.`],
  }
}
