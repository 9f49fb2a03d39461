/** Answers a request for the availability in a period, for `/api/v1/availability` and for the page. */
import { missingTopic } from '../../../answers/topics/topic-status.ts'
import { availabilityRequestOf } from '../../../model/records/availability-query.ts'
import { fullList, nameText } from '../../../model/text/text.ts'
import { availabilityJson, type AvailabilityJson } from '../../report/availability-json.ts'
import type { WebDeps } from '../contract.ts'

export type AvailabilityReply =
  | { readonly status: 200; readonly body: AvailabilityJson }
  | { readonly status: 400 | 503; readonly body: { readonly error: string } }
  | {
      readonly status: 404
      readonly body: { readonly error: string }
      /** The two parts of `error`, so that the page can link the names. */
      readonly reason: string
      readonly nearest: readonly string[]
    }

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
  if (request.topic !== undefined && availability.topics.length === 0) {
    const { summary, nearest = [] } = missingTopic(deps.state(), request.topic, deps.wantsTopic) ?? {}
    const reason = noRecordText(summary)
    const names = nearest.map((name) => nameText(name, 249))
    const error = names.length === 0 ? reason : `${reason} Did you mean ${fullList(names, 'or')}?`
    return { status: 404, body: { error }, reason, nearest }
  }
  return { status: 200, body: availabilityJson(availability) }
}
