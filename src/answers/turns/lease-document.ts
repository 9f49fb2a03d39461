/**
 * The document in a Kubernetes Lease that holds the turns (restart locks). Exporter replicas of different releases read
 * it side by side, so fields may only be added.
 */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import type { LeaseContent } from '../../model/records/lease.ts'
import { truncate } from '../../model/text/text.ts'
import { isHeld, serverListText } from '../../model/records/turns.ts'
import { savedTurn } from './saved-turns.ts'

/** A turn as in the state file, except that `until` is on the API server's clock. */
const leasedTurn = savedTurn.extend({ grant: z.string() })

const documentSchema = z.object({
  /**
   * A random id that is chosen at the first write. A different value means that the Lease was deleted or damaged in
   * between.
   */
  lineage: z.string(),
  /**
   * A random id that changes whenever a turn stops locking a server. It shows a replica that a turn has ended, even if
   * the replica never saw that turn.
   */
  epoch: z.string(),
  turns: arrayOf(leasedTurn),
})

export type LeaseDocument = z.infer<typeof documentSchema>
export type LeasedTurn = z.infer<typeof leasedTurn>
export type LeasedServer = LeasedTurn['servers'][number]

/**
 * The longest document that is written in full: half of what Kubernetes allows for the annotations of an object. A
 * longer one omits each server's sample of the partitions that it led (`led`).
 */
const comfortableLength = 128 * 1_024

/** Undefined if there is no text, or if it is damaged. */
export function parseDocument(text: string | undefined): LeaseDocument | undefined {
  try {
    return text === undefined ? undefined : documentSchema.parse(JSON.parse(text))
  } catch {
    return undefined
  }
}

export function contentOf(document: LeaseDocument): LeaseContent {
  const full = JSON.stringify(document)
  // It is safe to omit the samples of partitions that the servers led. Their only use is to let a turn end sooner after
  // every exporter replica has restarted.
  const withoutSamples = (key: string, value: unknown): unknown => (key === 'led' ? undefined : value)
  const held = heldIn(document.turns)
  return {
    text: full.length <= comfortableLength ? full : JSON.stringify(document, withoutSamples),
    holder: held.length === 0 ? undefined : truncate(serverListText(held), 200),
  }
}

export function heldIn(turns: readonly LeasedTurn[]): readonly LeasedServer[] {
  return turns.filter(isHeld).flatMap(({ servers }) => servers)
}
