/** Caches the label text of per-topic and per-partition series between scrapes. */
import type { Layout } from '../../model/facts/topology.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { EncodedText } from './bytes.ts'
import { labelText } from './label-text.ts'

/**
 * Memoizes the label text until the list of topics and partitions changes. Topics that the filter excludes have no
 * label text.
 */
export class TopicLabels {
  /** `topics` is indexed by the topic's index in the layout, and `partitions` by the partition's index. */
  readonly of: (layout: Layout) => { readonly topics: LabelColumn; readonly partitions: LabelColumn }

  constructor(wanted: (topic: string) => boolean) {
    const of = memoize(labelsOf)
    this.of = (layout) => of(layout, wanted)
  }
}

function labelsOf({ topics, topicOf, partition }: Layout, wanted: (topic: string) => boolean) {
  const texts: { readonly text: string | undefined }[] = []
  const textOf = (topic = ''): string | undefined => (wanted(topic) ? labelText({ topic }) : undefined)
  const ofTopic = (t: number): string | undefined => (texts[t] ??= { text: textOf(topics[t]?.name) }).text
  const ofRow = (row: number): string | undefined => {
    const topic = ofTopic(topicOf[row] ?? -1)
    return topic === undefined ? undefined : `${topic},partition="${partition[row] ?? -1}"`
  }
  return {
    topics: new LabelColumn(topics.length, ofTopic),
    partitions: new LabelColumn(partition.length, ofRow),
  }
}

/**
 * The number of series in one block of label text. It is small enough to build a block in a fraction of a millisecond.
 */
const blockRows = 1024

/** The label text of a range of consecutive series, as UTF-8. Empty text means that the series is absent. */
export interface LabelBlock {
  /** The block covers the series from index `first` up to, but not including, index `end`. */
  readonly first: number
  readonly end: number
  readonly bytes: EncodedText
  /** The label text of the series at index `first + i` is `bytes[starts[i] .. starts[i + 1])`. */
  readonly starts: Int32Array
}

/**
 * The label text (`a="b",c="d"`) of many series, by index. undefined means that the series is absent.
 * The text is cached in blocks, because building it is most of the cost of rendering. Each block is built on first use,
 * because building all blocks at once would stall the event loop after every topic change.
 */
export class LabelColumn {
  readonly length: number
  readonly text: (row: number) => string | undefined
  readonly #blocks: LabelBlock[] = []

  constructor(length: number, text: (row: number) => string | undefined) {
    this.length = length
    this.text = text
  }

  /** The block that contains the series at this index. */
  block(row: number): LabelBlock {
    const index = Math.floor(row / blockRows)
    return (this.#blocks[index] ??= this.#build(index * blockRows))
  }

  #build(first: number): LabelBlock {
    const end = Math.min(first + blockRows, this.length)
    const starts = new Int32Array(end - first + 1)
    let all = ''
    for (let i = 0; i < end - first; i++) {
      const text = this.text(first + i) ?? ''
      all += text
      starts[i + 1] = (starts[i] ?? 0) + Buffer.byteLength(text)
    }
    return { first, end, bytes: new EncodedText(all), starts }
  }
}
