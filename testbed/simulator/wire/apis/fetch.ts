/** Fetch, of which the exporter reads only the first batch's header. */
import { fetchBody } from '../../../fake-kafka/protocol/fetch-replies.ts'
import { when, type Api } from './api.ts'
import { served } from './list-offsets.ts'
import { producedTimestamps } from './produce.ts'

export const fetch: Api = (cluster, broker, { body }) =>
  when(
    () => broker.disk !== 'hung',
    true,
    () =>
      fetchBody(body, (offset, topic, partition) => {
        const found = served(cluster, broker, { topic, partition })
        if (typeof found === 'number') return { error: found, offset, timestamp: -1, isControl: false }
        const timestamp = producedTimestamps.get(found)?.get(offset) ?? -1
        return { error: 0, offset, timestamp, isControl: false, end: found.highWatermark }
      }),
  )
