/** Scrapes an exposition that may be larger than a string can be, and counts the partitions that have offsets. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'

const deadlineMs = 60_000
const newline = 0x0a
const ofSources = /^kafka_ha_source_(up|duration_seconds|errors_total)\{.*source="(offsets|topology)".*\} (?!0$).*$/gm
const ofGroupsPoll = /^kafka_ha_source_duration_seconds\{.*source="groups".*\} (\S+)$/m

export interface Scrape {
  readonly ms: number
  readonly bytes: number
  readonly hasFailed: boolean
  /**
   * The number of partitions with offsets: the series of the high watermark or of the log start offset, whichever are
   * fewer.
   */
  readonly withOffsets: number
  /** Explains missing offsets: the exporter's series on its polls, or the error of the request. */
  readonly detail: string
  /** The duration of the groups' last poll. */
  readonly groupsPollMs?: number | undefined
}

export async function scrape(url: string): Promise<Scrape> {
  const startedAt = performance.now()
  let [bytes, newest, oldest] = [0, 0, 0]
  let withSources = ''
  try {
    const request = get(url, { agent: false, signal: AbortSignal.timeout(deadlineMs) })
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    if (response.statusCode !== 200) throw new Error(`status ${response.resume().statusCode ?? 0}`)
    let rest = Buffer.alloc(0)
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length
      const all = Buffer.concat([rest, chunk])
      const lines = all.toString('latin1', 0, all.lastIndexOf(newline) + 1)
      rest = all.subarray(lines.length)
      newest += occurrences(lines, 'kafka_topic_partition_current_offset{')
      oldest += occurrences(lines, 'kafka_topic_partition_oldest_offset{')
      if (lines.includes('kafka_ha_source_')) withSources += lines
    }
  } catch (error) {
    return { ms: performance.now() - startedAt, bytes, hasFailed: true, withOffsets: 0, detail: String(error) }
  }
  const detail = (withSources.match(ofSources) ?? []).slice(0, 8).join(', ').replaceAll('kafka_ha_source_', '')
  const poll = ofGroupsPoll.exec(withSources)?.[1]
  const groupsPollMs = poll === undefined ? undefined : Number(poll) * 1_000
  return {
    ms: performance.now() - startedAt,
    bytes,
    hasFailed: false,
    withOffsets: Math.min(newest, oldest),
    detail,
    groupsPollMs,
  }
}

function occurrences(text: string, part: string): number {
  let count = 0
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + part.length)) count++
  return count
}
