/** Looks up the four-letter words that ZooKeeper's servers refuse. */
import type { Situation } from '../../situation.ts'

export function missingWordsOf({ view }: Pick<Situation, 'view'>, source: 'zookeeper' | 'sessions'): readonly string[] {
  return view[source]?.value.missingWords ?? []
}
