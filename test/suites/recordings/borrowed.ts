/**
 * A source may put an object of the store's view into its fact, such as an epoch query, and the store recognizes it by
 * `===`. A recording has only a copy. This finds the object that the replayed store has made in its place.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Borrow } from '../../../testbed/recordings/codec.ts'

/** A poll reads the view when it begins, so the object may be gone from the view by the time the fact arrives. */
const maxViews = 200

export class RecentViews {
  readonly #views: object[] = []

  add(view: object): void {
    if (view === this.#views.at(-1)) return
    this.#views.push(view)
    if (this.#views.length > maxViews) this.#views.shift()
  }

  readonly borrow: Borrow = (copy, path) => {
    const at = (view: object): unknown =>
      path.reduce<unknown>((value, key) => (value as Record<string, unknown> | undefined)?.[key], view)
    const view = this.#views.findLast((candidate) => isDeepStrictEqual(at(candidate), copy))
    return view === undefined ? copy : (at(view) as object)
  }
}
