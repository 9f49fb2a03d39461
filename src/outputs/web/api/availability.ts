/** Answers a request for the availability in a period, for `/api/v1/availability` and for the page. */
import { missingTopicText } from '../../../answers/topics/topic-status.ts'
import { availabilityRequestOf } from '../../../model/records/availability-query.ts'
import { availabilityJson, type AvailabilityJson } from '../../report/availability-json.ts'
import type { WebDeps } from '../contract.ts'

export type AvailabilityReply =
  | { readonly status: 200; readonly body: AvailabilityJson }
  | { readonly status: 400 | 404 | 503; readonly body: { readonly error: string } }

/** `missing` is set if the cluster has no such topic now. */
function noRecordText(missing: string | undefined): string {
  return missing === undefined
    ? "There is no record of this topic. A new topic has none yet, and the canary's topic never has one."
    : `There is no record of this topic. ${missing} A deleted topic keeps its record only if it had time without writes.`
}

export function availabilityReply(
  deps: Pick<WebDeps, 'availability' | 'now' | 'state' | 'wantsTopic'>,
  query: URLSearchParams,
): AvailabilityReply {
  const request = availabilityRequestOf(query, deps.now())
  if ('error' in request) return { status: 400, body: request }
  const availability = deps.availability(request.topic, request)
  if (availability === undefined)
    return { status: 503, body: { error: 'The exporter has not observed the cluster yet.' } }
  if (request.topic !== undefined && availability.topics.length === 0)
    return {
      status: 404,
      body: { error: noRecordText(missingTopicText(deps.state(), request.topic, deps.wantsTopic)) },
    }
  return { status: 200, body: availabilityJson(availability) }
}
