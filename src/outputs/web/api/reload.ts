/**
 * Handles `/-/reload`, with the methods and status codes of Prometheus' route of that name, and adds a failed reload to
 * the status.
 */
import type { Status } from '../../../answers/status/status-json.ts'
import type { Reload, WebDeps } from '../contract.ts'
import { isFromAnotherSite } from './may-stop.ts'
import { sendText, type Page } from '../http/page-table.ts'

export function reloadPage(reload: Reload | undefined): Page {
  return {
    path: '/-/reload',
    methods: ['POST', 'PUT'],
    async handler(request, response) {
      if (reload === undefined) {
        sendText(response, 403, 'The lifecycle API is not enabled. Set --web.enable-lifecycle, or send SIGHUP.\n')
      } else if (isFromAnotherSite(request)) {
        sendText(response, 403, 'Refused: cross-site requests cannot reload. Scripts must not send an Origin header.\n')
      } else {
        const { ok, text } = await reload()
        sendText(response, ok ? 200 : 500, `${text}\n`)
      }
    },
  }
}

/**
 * Adds the time of a failed reload to a status. A reload belongs to the process, so a cluster's own status does not
 * include it.
 */
export function withFailedReload<Body extends Pick<Status, 'level' | 'reloadFailedAt'>>(
  status: Body,
  { reloadFailedAt }: Pick<WebDeps, 'reloadFailedAt'>,
): Body {
  const at = reloadFailedAt?.()
  return at === undefined ? status : { ...status, reloadFailedAt: new Date(at).toISOString() }
}
