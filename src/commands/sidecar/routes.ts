/** The sidecar's two routes. Both only read. */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { sidecarPath } from '../../model/facts/sidecar-page.ts'
import type { Authenticate } from '../../outputs/web/http/basic-auth.ts'
import type { Feed } from './feed.ts'

/** `authenticate` returns undefined if no password is needed. */
export function sidecarRoutes(feed: Feed, authenticate: () => Authenticate | undefined): RequestListener {
  async function route({ method, url = '', headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    const [path, search] = url.split('?', 2)
    const access = path === '/-/healthy' ? undefined : await authenticate()?.(headers.authorization)
    if (method !== 'GET' && method !== 'HEAD')
      send(response.setHeader('allow', 'GET, HEAD'), 405, 'A sidecar is read-only.')
    else if (path === '/-/healthy') send(response, 200, 'OK')
    else if (access === 'busy') send(response, 429, 'Too many passwords are being checked.')
    else if (access === 'denied') send(response.setHeader('www-authenticate', 'Basic'), 401, 'Unauthorized')
    else if (path === sidecarPath) sendPage(new URLSearchParams(search), response)
    else send(response, 404, `This is a sidecar. It serves ${sidecarPath} to an exporter with --logs.sidecar.`)
  }

  function sendPage(query: URLSearchParams, response: ServerResponse): void {
    const [run, after] = [query.get('run') ?? '', Number(query.get('after'))]
    const cancel = feed.whenNew(run, after, () => {
      const page = feed.page(run, after)
      if (page === undefined) send(response, 503, 'The logs have not been read yet, or their disk hangs.')
      else send(response, 200, JSON.stringify(page), 'application/json')
    })
    response.once('close', cancel)
  }
  return (request, response) => void route(request, response).catch(() => response.destroy())
}

function send(response: ServerResponse, status: number, body: string, type = 'text/plain'): void {
  const headers = {
    'content-type': `${type}; charset=utf-8`,
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
  }
  response.writeHead(status, headers).end(`${body}\n`)
}
