/** The sentences for a response that was so large that the exporter has stopped asking for it. */
import type { OversizedBrokers } from '../engine/questions/oversized-responses.ts'
import { brokers, bytesText } from '../model/text/text.ts'
import type { Wording } from './sentences.ts'

const sentences: Readonly<Record<OversizedBrokers['lists'], Readonly<Record<'what' | 'unknown' | 'advice', string>>>> =
  {
    producers: {
      what: "a partition's producer ids",
      unknown:
        'Whether an open transaction there hangs is not known until it exceeds transaction.max.timeout.ms, and lag in seconds may be estimated.',
      advice: 'Look for an application that creates a producer for each write: producer ids can fill the heap.',
    },
    groups: {
      what: 'consumer groups',
      unknown: 'The lag of groups that it has not listed before is not known.',
      advice:
        'Look for an application that uses a new group id for each run, and delete its old groups. Then restart the exporter, so that it requests the list again.',
    },
  }

export function oversizedText({
  lists,
  brokers: ids,
  bytes,
}: OversizedBrokers): Required<Pick<Wording, 'text' | 'advice'>> {
  const { what, unknown, advice } = sentences[lists]
  return {
    text: `The list of ${what} on ${brokers(ids)} has reached ${bytesText(bytes)}. To protect the heap, the exporter does not request it for a day. ${unknown}`,
    advice,
  }
}
