/** Identifies a client by its TLS certificate. */
import type { IncomingMessage } from 'node:http'
import { TLSSocket, type PeerCertificate } from 'node:tls'

/**
 * Returns the client's certificate if TLS has verified it. Call this only on a server with its own `ca` option: without
 * it, Node accepts a certificate from any public CA.
 */
export function verifiedCertificate({ socket }: IncomingMessage): PeerCertificate | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized || socket.destroyed) return undefined
  const certificate = socket.getPeerCertificate()
  // Node can report a resumed session as authorized even if the client sent no certificate.
  return Object.keys(certificate).length === 0 ? undefined : certificate
}

interface Named {
  readonly subject?: { readonly CN?: string | readonly string[] | undefined } | undefined
  readonly subjectaltname?: string | undefined
}

/** The common names, and the alternative names of the types DNS, URI and email. */
export function namesIn({ subject, subjectaltname = '' }: Named): readonly string[] {
  // Node quotes a name with special characters, and escapes its commas. Such a name is left out.
  const alternatives = subjectaltname.split(', ').flatMap((name) => /^(?:DNS|URI|email):([^"]+)$/.exec(name)?.[1] ?? [])
  return [...new Set([...[subject?.CN ?? []].flat(), ...alternatives])]
}
