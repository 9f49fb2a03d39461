/** Keeps clients without the required credentials away from the eviction webhook. */
import type { IncomingMessage, RequestListener } from 'node:http'
import express, { type ErrorRequestHandler } from 'express'
import * as z from 'zod'
import type { WebhookAccess } from '../http/access.ts'
import { verifiedCertificate } from '../http/client-certificate.ts'
import { whyNotLocal } from '../http/local-client.ts'
import { isToken } from '../http/token.ts'

const reviewSchema = z.object({ request: z.object({ uid: z.string() }) })

/**
 * Splits a URL into its route, the token after the last slash or dot, and the query. The token is in the path because
 * that is all that a webhook's configuration can add to a request.
 */
const urlWithToken = /^([^?]*)[./]([^./?]*)(\?.*)?$/

/** A drain retries after code 429, and ends after code 403. */
const refusals = {
  certificate: {
    code: 403,
    reason: 'Forbidden',
    message:
      'Refused: kafka-ha-exporter requires a client certificate from --evictions.client-ca-file, and got no valid one. Give the API server such a certificate, or remove the option and restart the exporter.',
  },
  token: {
    code: 429,
    reason: 'TooManyRequests',
    message:
      "Refused: the webhook's path does not end with the token in kafka-ha-exporter's --evictions.token-file. A changed Secret can take two minutes to reach the exporter.",
  },
  remote: {
    code: 403,
    reason: 'Forbidden',
    message:
      "Refused: kafka-ha-exporter takes no turn for this client without credentials. Set --evictions.token-file, and append that token to the webhook's path.",
  },
} as const

type Refusal = keyof typeof refusals

/**
 * Passes only permitted clients to the webhook, with the token removed from the URL. Any other client gets a regular
 * refusal, and not a TLS or HTTP error: it may be an API server whose credentials are missing or outdated, and with
 * `failurePolicy: Ignore` an error would allow the eviction.
 */
export function onlyPermittedCallers(webhook: RequestListener, accessOf: () => WebhookAccess): RequestListener {
  const refuse = { certificate: refusing('certificate'), token: refusing('token'), remote: refusing('remote') }
  return (request, response) => {
    const access = accessOf()
    const [, route = '', token, query = ''] = urlWithToken.exec(request.url ?? '') ?? []
    // A GET changes nothing, and the kubelet's probe has no credentials.
    const refusal = request.method === 'GET' ? undefined : refusalOf(request, token, access)
    if (isToken(token, access.token)) request.url = `${route}${query}`
    const handler = refusal === undefined ? webhook : refuse[refusal]
    handler(request, response)
  }
}

function refusalOf(request: IncomingMessage, token: string | undefined, access: WebhookAccess): Refusal | undefined {
  if (access.verifiesCertificates && verifiedCertificate(request) === undefined) return 'certificate'
  if (access.token !== undefined) return isToken(token, access.token) ? undefined : 'token'
  if (access.verifiesCertificates || access.allowsRemoteChanges) return undefined
  return access.trustsLoopback && whyNotLocal(request) === undefined ? undefined : 'remote'
}

function refusing(refusal: Refusal): RequestListener {
  const app = express().disable('x-powered-by')
  // Ignore parse errors, so that an unreadable body gets the same 403 as any other body that is not an AdmissionReview.
  const ignoreError: ErrorRequestHandler = (_error, _request, _response, next) => next()
  app.use(express.json({ limit: '64kb' }), ignoreError)
  return app.use((request, response) => {
    const uid = reviewSchema.safeParse(request.body).data?.request.uid
    const denial = { uid, allowed: false, status: refusals[refusal] }
    // Close the connection, so that a retry can reach another replica.
    response.set('Connection', 'close')
    if (uid === undefined) response.sendStatus(403)
    else response.json({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response: denial })
  })
}
