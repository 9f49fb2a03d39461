/**
 * Finds the controllers of a dynamic quorum (KIP-853) that have returned with a new disk. A voter is a node id together
 * with a directory id, so such a controller is only an observer, and the quorum waits for the old disk forever.
 */
import type { QuorumDescription } from '../../../model/facts/kraft.ts'
import { isFetching } from './kraft-serving.ts'

export interface NewDisk {
  readonly id: number
  /** The voter with the old disk. undefined once it has been removed. */
  readonly oldVoter: { readonly directoryId: string | undefined } | undefined
}

/**
 * The controllers that fetch only as observers because they have a new disk. `before` is needed because, once the old
 * voter is removed, nothing else distinguishes such a controller from any other observer.
 */
export function nextNewDisks(before: readonly NewDisk[], quorum: QuorumDescription): readonly NewDisk[] {
  const ids = new Set([...before, ...quorum.voters].map(({ id }) => id))
  return [...ids].flatMap((id) => {
    const voter = quorum.voters.find((each) => each.id === id)
    if (id === quorum.leaderId || (voter !== undefined && isFetching(quorum, voter))) return []
    const isObserver = quorum.observers.some((each) => each.id === id && isFetching(quorum, each))
    return isObserver ? [{ id, oldVoter: voter && { directoryId: voter.directoryId } }] : []
  })
}
