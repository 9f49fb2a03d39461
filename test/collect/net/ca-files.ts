/** CA files and server chains as users assemble them, and what a client makes of each pair. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { onTestFinished } from 'vitest'
import { bundle, dayMs, issue, type Issued } from '../../support/certificates.ts'

const ca = (name: string, request: Parameters<typeof issue>[1] = {}) => issue(name, { isCa: true, ...request })
const [expired, future] = [{ untilMs: -dayMs }, { fromMs: dayMs }]
const [root, other, retired] = [ca('root'), ca('other'), ca('retired', expired)]
const oldRoot = ca('root', { keys: root.keys, ...expired })
const issuing = ca('issuing', { by: root })
const oldIssuing = ca('issuing', { by: root, keys: issuing.keys, ...expired })
const nextIssuing = ca('issuing', { by: root, keys: issuing.keys, ...future })
const leaf = issue('leaf', { by: issuing })
const selfSigned = issue('leaf')
const chain = [leaf, issuing]

export type Outcome = 'connects' | 'dates' | 'untrusted'

/** Java ignores the dates of the certificates in its trust store, so it accepts more than Go. */
type Case = readonly [what: string, presented: readonly Issued[], file: string, outcome: Outcome, java?: 'connects']

export const caFiles: readonly Case[] = [
  ['the root', chain, root.cert, 'connects'],
  ['only the issuing CA', chain, issuing.cert, 'connects'],
  ['only the issuing CA, which the server omits', [leaf], issuing.cert, 'connects'],
  ['only the issuing CA, and a server that sends the root', [...chain, root], issuing.cert, 'connects'],
  ["only the server's certificate", chain, leaf.cert, 'connects'],
  ['a self-signed server', [selfSigned], selfSigned.cert, 'connects'],
  ['the root and an expired copy of the issuing CA', chain, bundle(oldIssuing, root), 'connects'],
  ['the root and a future copy of the issuing CA', chain, bundle(root, nextIssuing), 'connects'],
  ['the issuing CA and its expired root', chain, bundle(oldRoot, issuing), 'connects'],
  ['a renewed issuing CA, and a server with the old one', [leaf, oldIssuing], bundle(issuing, root), 'connects'],
  ['an old and a renewed root', chain, bundle(oldRoot, root), 'connects'],
  ['an unused expired root', chain, bundle(retired, root), 'connects'],
  [
    'an expired cross-signature',
    [...chain, ca('root', { by: retired, keys: root.keys, ...expired })],
    bundle(retired, root),
    'connects',
  ],
  [
    'an expired root that another has cross-signed',
    [...chain, ca('root', { by: other, keys: root.keys })],
    bundle(oldRoot, other),
    'connects',
  ],
  ['a chain in the wrong order', [leaf, root, issuing], root.cert, 'connects'],
  [
    'comments, duplicates and CRLF',
    chain,
    `Bag Attributes\n${bundle(root, root)}`.replaceAll('\n', '\r\n'),
    'connects',
  ],
  ['another root', [...chain, root], bundle(other, retired), 'untrusted'],
  ["another CA of the server's root", [...chain, root], ca('sibling', { by: root }).cert, 'untrusted'],
  ['a CA with the same name and another key', chain, ca('issuing', { by: root }).cert, 'untrusted'],
  ["another server's certificate", chain, issue('leaf', { by: issuing }).cert, 'untrusted'],
  ['the root, and a server that omits the issuing CA', [leaf], root.cert, 'untrusted'],
  ['a certificate that a server has signed', [issue('forged', { by: leaf }), ...chain], issuing.cert, 'untrusted'],
  ['a certificate that a trusted server has signed', [issue('forged', { by: leaf })], leaf.cert, 'untrusted'],
  ['a certificate for another host', [ca('elsewhere', { by: issuing })], issuing.cert, 'untrusted'],
  ['an expired server', [issue('leaf', { by: issuing, ...expired })], issuing.cert, 'dates'],
  ['a server with an expired issuing CA', [leaf, oldIssuing], root.cert, 'dates'],
  ['only an expired root', chain, oldRoot.cert, 'dates', 'connects'],
  ['only an expired issuing CA', chain, oldIssuing.cert, 'dates', 'connects'],
  ['an expired root among valid ones', chain, bundle(oldRoot, other), 'dates', 'connects'],
  ['an expired issuing CA that the server omits', [leaf], bundle(oldIssuing, root), 'dates', 'connects'],
  ['a future issuing CA that the server omits', [leaf], bundle(nextIssuing, root), 'dates', 'connects'],
]

/** An HTTPS server on loopback until the end of the test. Resolves with its port. */
export async function serveChain(presented: readonly Issued[], body = '{}'): Promise<number> {
  const server = createServer({ cert: bundle(...presented), key: presented[0]?.key }, (_, response) =>
    response.end(body),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return (server.address() as AddressInfo).port
}
