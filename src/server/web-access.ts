/** Unwraps the secrets of a web server's TLS and passwords, for the exporter and the sidecar. */
import type { WebAccess, WebTls } from '../config/config.ts'
import { basicAuth, type Authenticate } from '../outputs/web/http/basic-auth.ts'
import type { Comparer } from '../outputs/web/http/bcrypt.ts'
import type { ServerTls } from '../outputs/web/http/server.ts'

export function serverTlsOf({ pair, ca, clientAuth, minVersion }: WebTls): ServerTls {
  return { cert: pair.cert.pem, key: pair.key.reveal(), ca: ca?.pem, clientAuth, minVersion }
}

export function passwordCheckOf(users: WebAccess['users'], comparer: Comparer | undefined): Authenticate | undefined {
  if (users === undefined || comparer === undefined) return undefined
  return basicAuth(Object.fromEntries(Object.entries(users).map(([user, hash]) => [user, hash.reveal()])), comparer)
}
