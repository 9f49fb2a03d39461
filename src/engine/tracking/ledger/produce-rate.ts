/** A topic's produce rate, from the ledger's samples of the last minute. */
import { topicsByName } from '../../../model/facts/topology.ts'
import type { Situation } from '../../situation.ts'
import type { Ledger } from './ledger.ts'

/** The shortest span of samples that gives a rate. Producers send in batches, so a shorter one would mostly show noise. */
const minSpanMs = 10_000

/**
 * How fast the topic's high watermarks advance, in records per second. Transaction markers count as records. undefined
 * without current offsets. Only the samples after the last truncation or gap count.
 */
export function produceRate(
  { view, ledger }: Situation & { readonly ledger: Ledger },
  name: string,
): number | undefined {
  const all = ledger.unwritten.samples.map(({ at, layout, ends }) => {
    const topic = topicsByName(layout).get(name)
    const index = topic === undefined || topic.count === 0 ? -1 : (layout.topicOf[topic.first] ?? -1)
    return { at, end: ends[index] ?? Number.NaN }
  })
  const samples = all.slice(all.findLastIndex(({ end }) => Number.isNaN(end)) + 1)
  const [first, last] = [samples[0], samples.at(-1)]
  if (view.offsets === undefined || first === undefined || last === undefined) return undefined
  return last.at - first.at < minSpanMs ? undefined : ((last.end - first.end) * 1_000) / (last.at - first.at)
}
