/** Polls one sidecar. Each sidecar has a loop of its own, so a sidecar that hangs delays no other. */
import http from 'node:http'
import https from 'node:https'
import { maxHoldMs, pageLimits, sidecarPath } from '../../../model/facts/sidecar-page.ts'
import { failed, success, type FailureReason, type Result } from '../../../model/helpers/result.ts'
import type { Clock } from '../../../model/time/instant.ts'
import { deadline, pause } from '../../net/deadline.ts'
import { httpText } from '../../net/http-text.ts'
import { lookupOptions } from '../../net/lookup.ts'
import { networkFailure } from '../../net/network-failure.ts'
import { printable } from '../parse/owned.ts'
import type { OriginSink } from './origin.ts'
import { parsePage } from './page-schema.ts'
import { SidecarPages } from './sidecar-pages.ts'

export interface SidecarAccess {
  /** May contain a user and a password. */
  readonly url: string
  readonly tls: https.RequestOptions
}

/**
 * The timeout of a request. A sidecar without new events holds a request for 5 s. The further 3 s for connecting and
 * sending are a choice: less would report a busy sidecar as hung, and more would delay the report of a hung one.
 */
const timeoutMs = maxHoldMs + 3_000
/**
 * The pause between two requests. In a flood of lines, a sidecar then costs at most 2.5 pages of 1 MiB (`pageLimits`)
 * per second. A choice: a shorter pause costs more CPU, and a longer one delays the next event.
 */
const pauseMs = 400
/**
 * The pause after a failure. The value is a choice: a shorter pause sends more requests to a dead host, and a longer
 * one notices the host's return later.
 */
const retryMs = 2_000

/**
 * The failure reasons that mean that the sidecar does not respond. One deadline covers the whole request, so a
 * connection that times out is `hung` too.
 */
const unresponsiveReasons: readonly FailureReason[] = ['timeout', 'no_route', 'hung']

const statusTexts: Readonly<Record<number, string>> = {
  401: 'it needs another user or password in --logs.sidecar',
  404: 'this is not a sidecar',
  503: 'it has not read its logs yet, or their disk hangs',
}

/** Resolves when `signal` is aborted. `access` is read for each request, because credentials are renewed. */
export async function pollSidecar(
  access: () => SidecarAccess,
  sink: OriginSink,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const pages = new SidecarPages(clock().mono)
  // Like the servers on its host, a sidecar is never reached through a proxy.
  const agents = { plain: new http.Agent({ keepAlive: true }), tls: new https.Agent({ keepAlive: true }) }

  async function request(): Promise<Result<string>> {
    const { url: base, tls } = access()
    const url = new URL(base)
    url.pathname = `${url.pathname.replace(/\/$/, '')}${sidecarPath}`
    url.search = `run=${pages.position.run}&after=${pages.position.after}`
    const agent = url.protocol === 'https:' ? agents.tls : agents.plain
    const options = { ...lookupOptions(timeoutMs), tls, agent, maxBytes: pageLimits.bytes }
    const result = await deadline(httpText(url, options).then(bodyOf, networkFailure), timeoutMs, signal)
    if (result === undefined) agent.destroy()
    return result ?? failed('hung', `no response within ${timeoutMs / 1_000} s`)
  }

  while (!signal.aborted) {
    const body = await request()
    const page = body.ok ? parsePage(body.value) : body
    if (page.ok) sink.take(pages.updateOf(page.value, clock()))
    else
      sink.fail(
        `its sidecar cannot be read (${printable(page.failure.detail)})`,
        unresponsiveReasons.includes(page.failure.reason),
      )
    await pause(page.ok ? pauseMs : retryMs, signal)
  }
  for (const agent of Object.values(agents)) agent.destroy()
}

function bodyOf({ status, text }: Awaited<ReturnType<typeof httpText>>): Result<string> {
  if (status !== 200) return failed('protocol', [`HTTP status ${status}`, statusTexts[status] ?? []].flat().join(': '))
  return text === undefined ? failed('protocol', 'its response is too large') : success(text)
}
