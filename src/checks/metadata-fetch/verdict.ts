/** Finds the KRaft brokers that have stopped fetching the metadata log. */
import { metadataFetchOf } from '../../engine/subjects/brokers/fetches.ts'
import type { Situation } from '../../engine/situation.ts'
import { present, type Detection } from '../../engine/tracking/faults/fault.ts'

/** A KRaft broker that does not fetch the metadata log would not learn that it has become a leader. */
export function metadataNotFetched({ view, judgement }: Situation): readonly Detection[] {
  if (judgement.mode !== 'kraft' || judgement.quorums.get('kraft')?.available !== true) return []
  const brokers = [...judgement.brokers].flatMap(([id, { canTakeOver }]) =>
    canTakeOver && metadataFetchOf(view, id) === 'stopped' ? [id] : [],
  )
  return brokers.length === 0 ? [] : [{ ...present, brokers }]
}
