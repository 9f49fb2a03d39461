/** Reads from configs how a topic keeps its records, and which product has responded. */
import type { Product, Tiering, TopicConfig } from '../../../model/facts/configs.ts'
import { parsePlacement } from '../../../model/facts/observers.ts'

type Values = ReadonlyMap<string, string>

/** The topic's compaction, diskless, tiering and placement settings. An ordinary topic gets none of these fields. */
export function storageOf(
  values: Values,
): Pick<
  TopicConfig,
  'isCompacted' | 'isCompactOnly' | 'isPolicyUnknown' | 'cleaner' | 'isDiskless' | 'tiering' | 'placement'
> {
  const tiering = tieringOf(values)
  const placement = parsePlacement(values.get('confluent.placement.constraints'))
  const isDiskless = values.get('diskless.enable') === 'true' || values.get('inkless.enable') === 'true'
  return {
    ...(values.get('cleanup.policy')?.includes('compact') === true && { isCompacted: true, ...cleanerOf(values) }),
    ...(values.get('cleanup.policy')?.includes('delete') === false && { isCompactOnly: true }),
    ...(!values.has('cleanup.policy') && { isPolicyUnknown: true }),
    ...(isDiskless && { isDiskless }),
    ...(tiering && { tiering }),
    ...(placement && { placement }),
  }
}

function cleanerOf(values: Values): Pick<TopicConfig, 'cleaner'> {
  const segmentBytes = Number(values.get('segment.bytes'))
  const dirtyRatio = Number.parseFloat(values.get('min.cleanable.dirty.ratio') ?? '')
  return segmentBytes > 0 && dirtyRatio >= 0 && dirtyRatio <= 1 ? { cleaner: { segmentBytes, dirtyRatio } } : {}
}

function tieringOf(values: Values): Tiering | undefined {
  const isKafka = values.get('remote.storage.enable') === 'true'
  if (!isKafka && values.get('confluent.tier.enable') !== 'true') return undefined
  const number = (key: string): number | undefined =>
    /^-?\d{1,19}$/.test(values.get(key) ?? '') ? Number(values.get(key)) : undefined
  return {
    by: isKafka ? 'kafka' : 'confluent',
    isCopyDisabled: values.get('remote.log.copy.disable') === 'true',
    delaysCopy: ['remote.copy.lag.ms', 'remote.copy.lag.bytes'].every((key) => (number(key) ?? 0) !== 0),
    segmentBytes: number('segment.bytes'),
  }
}

/**
 * Recognizes a product by configs that only this product has. Apache Kafka cannot be mistaken for one: it returns no
 * value for a key that it does not know, even if its server.properties has the key.
 */
export function productOf(values: Values): { readonly product?: Product } {
  if (values.get('elasticstream.enable') === 'true') return { product: 'automq' }
  if (values.has('warpstream.default.topic.type') || values.has('warpstream.compression.type'))
    return { product: 'warpstream' }
  const isConfluent = values.has('confluent.placement.constraints') || values.has('confluent.tier.feature')
  return isConfluent ? { product: 'confluent-platform' } : {}
}
