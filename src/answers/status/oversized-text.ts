/** The sentences for a response that was so large that the exporter has stopped asking for it. */
import type { OversizedBrokers } from '../../engine/questions/oversized-responses.ts'
import { brokers, bytesText } from '../../model/text/text.ts'
import type { Wording } from './finding.ts'

export function oversizedText({ brokers: ids, bytes }: OversizedBrokers): Required<Pick<Wording, 'text' | 'advice'>> {
  return {
    text: `The producer ids of one partition took ${bytesText(bytes)} in a response of ${brokers(ids)}. To protect the heap, the exporter does not list producers there for a day. Meanwhile it is not known whether a transaction hangs there until the transaction exceeds transaction.max.timeout.ms, and lag in seconds may be estimated.`,
    advice: 'Look for an application that creates a producer for each write: producer ids can fill the heap.',
  }
}
