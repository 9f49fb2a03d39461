/** Keeps clients without a certificate from `--evictions.client-ca-file` away from the eviction webhook. */
import type { RequestListener } from 'node:http'
import express, { type ErrorRequestHandler } from 'express'
import * as z from 'zod'
import { verifiedCertificate } from '../http/client-certificate.ts'

const reviewSchema = z.object({ request: z.object({ uid: z.string() }) })
const message =
  'Refused: kafka-ha-exporter requires a client certificate from --evictions.client-ca-file, and got no valid one. Give the API server such a certificate, or remove the option and restart the exporter.'

/**
 * Passes only verified clients to the webhook. Any other client gets a regular refusal, and not a TLS or HTTP error: it
 * may be an API server whose certificate is missing or has expired, and with `failurePolicy: Ignore` an error would
 * allow the eviction. The refusal's code is not 429, because retries cannot help.
 */
export function onlyVerifiedCallers(webhook: RequestListener): RequestListener {
  const refuse = express().disable('x-powered-by')
  // Ignore parse errors, so that an unreadable body gets the same 403 as any other body that is not an AdmissionReview.
  const ignoreError: ErrorRequestHandler = (_error, _request, _response, next) => next()
  refuse.use(express.json({ limit: '64kb' }), ignoreError)
  refuse.use((request, response) => {
    const uid = reviewSchema.safeParse(request.body).data?.request.uid
    const refusal = { uid, allowed: false, status: { code: 403, reason: 'Forbidden', message } }
    if (uid === undefined) response.sendStatus(403)
    else response.json({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response: refusal })
  })
  return (request, response) => {
    // A GET changes nothing, and the kubelet's probe has no certificate.
    const isAdmitted = request.method === 'GET' || verifiedCertificate(request) !== undefined
    const handler: RequestListener = isAdmitted ? webhook : refuse
    handler(request, response)
  }
}
