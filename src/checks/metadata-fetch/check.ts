/** Keeps a stop from relying on a KRaft broker that does not fetch the metadata log. */
import type { Check, CheckFault } from '../check.ts'
import { metadataNotFetched } from './verdict.ts'

const notFetched = {
  detect: metadataNotFetched,
  severity: 'note',
  forStop: { blocks: 'reliance', clause: 'not fetching metadata from the controller' },
  before: { fault: 'no_broker_margin' },
  // The controller usually fences such a broker within seconds.
  shows: 'nothing',
} as const satisfies CheckFault

export const metadataFetch = { faults: { metadata_not_fetched: notFetched } } satisfies Check
