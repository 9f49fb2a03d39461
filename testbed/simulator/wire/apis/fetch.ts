/** Fetch, of which the exporter reads only the first batch's header. */
import { fetchBody } from '../../../fake-kafka/protocol/fetch-replies.ts'
import { writtenAt } from '../../kafka/records.ts'
import { instantAt } from '../addresses.ts'
import { when, type Api } from './api.ts'
import { served } from './list-offsets.ts'
import { producedTimestamps } from './produce.ts'

const offsetOutOfRange = 1

export const fetch: Api = (cluster, broker, { body }) =>
  when(
    () => broker.disk !== 'hung',
    true,
    () =>
      fetchBody(body, (offset, topic, partition) => {
        const found = served(cluster, broker, { topic, partition })
        if (typeof found === 'number') return { error: found, offset, timestamp: -1, isControl: false }
        const { log, highWatermark: end, logEnds } = found
        const error = offset < log.start || offset > (logEnds[broker.id] ?? 0) ? offsetOutOfRange : 0
        const at = writtenAt(log, offset)
        const timestamp = at < Infinity ? instantAt(at).wall : (producedTimestamps.get(found)?.get(offset) ?? -1)
        return { error, offset, timestamp, isControl: false, end, isAbsent: offset >= end }
      }),
  )
