/** The sentences for an exporter that has run out of file descriptors, local ports or memory for sockets. */
import { capitalize } from '../../model/text/text.ts'
import type { Wording } from '../../wording/sentences.ts'

export const localLimitAdvice =
  "Raise that limit on the exporter's host: for open files, LimitNOFILE or ulimit -n. The exporter needs about three descriptors for each broker."

export function localLimitText(limit: string): Wording {
  return {
    text: `${capitalize(limit)}, so some of its connections fail. That is no fault of Kafka.`,
    advice: localLimitAdvice,
  }
}
