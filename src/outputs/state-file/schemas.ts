/** Schemas and encodings that several sections of the state file share. */
import * as z from 'zod'
import { exitCauseText } from '../../answers/incidents/exit-cause-text.ts'
import type { BrokerExit } from '../../engine/subjects/brokers/exit-causes.ts'

/** Unix ms. Beyond this, a time cannot be formatted or gives durations that overflow. */
export const maxTime = Date.UTC(9999, 0)
export const savedTime = z.number().refine((time) => Math.abs(time) <= maxTime, 'is out of range')

export const savedExitCause = z.enum(Object.keys(exitCauseText) as BrokerExit['cause'][])

/** The file has topic ids in base64url, as Kafka's tools print them. In memory an id is a string of its raw bytes. */
export function encodeTopicId(id: string | undefined): string | undefined {
  return id && Buffer.from(id, 'latin1').toString('base64url')
}

export function decodeTopicId(text: string | undefined): string | undefined {
  return text && Buffer.from(text, 'base64url').toString('latin1')
}
