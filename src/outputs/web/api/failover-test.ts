/** Handles /api/v1/failover-test: POST starts a test, GET reports its progress, DELETE ends it. */
import type { Request, Response } from 'express'
import type { FailoverTestRequests, StartAnswer } from '../../../answers/failover-test/requests.ts'
import type { FailoverTestStatus } from '../../../model/records/failover-test.ts'
import { callerName, disconnection, isFromAnotherSite, refusal, stopStatus } from './may-stop.ts'
import { missingValue, stopQueryOf } from './stop-query.ts'

interface Reply {
  readonly status: number
  readonly body: StartAnswer | FailoverTestStatus
}

export async function failoverTestReply(
  tests: FailoverTestRequests,
  request: Request,
  response: Response,
): Promise<Reply> {
  const query = stopQueryOf(request)
  // Refuse cross-site requests of every method, because even a GET has an effect: it keeps a test alive.
  if (isFromAnotherSite(request))
    return refusal(403, 'Refused: cross-site requests cannot run a test. Scripts must not send an Origin header.')
  if (request.method === 'POST') {
    const missing = missingValue(query, request.method)
    if (missing !== undefined) return refusal(400, `Not known: ${missing}`)
    const answer = await tests.start(query, { name: callerName(request), signal: disconnection(response) })
    if (answer !== undefined) return { status: stopStatus[answer.answer], body: answer }
    return refusal(400, 'Specify a server, as in ?broker=2, and a deadline of an hour at most, as in &deadline=10m.')
  }
  const id = query.get('id') ?? ''
  const test = request.method === 'DELETE' ? tests.end(id) : tests.progress(id)
  if (test !== undefined) return { status: 200, body: test }
  return refusal(410, 'The exporter does not know this test. It may have restarted.')
}
