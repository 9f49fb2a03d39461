/** The sentences for an exhausted request quota. */
import { brokers } from '../../model/text/text.ts'
import type { Wording } from '../../wording/sentences.ts'

export function requestQuotaText(ids: readonly number[]): Required<Pick<Wording, 'text' | 'advice'>> {
  return {
    text: `The exporter's request quota is exhausted on ${brokers(ids)}, so its values can be late or missing.`,
    advice: "Raise the exporter's quota (request_percentage), or give it a user and a client id of its own.",
  }
}
