/** Decides whether a client may make changes, and describes the rule for the log and the exporter's page. */
import type { IncomingMessage } from 'node:http'
import type { Roles } from '../../../model/settings/roles.ts'
import { fullList, list, truncate } from '../../../model/text/text.ts'
import { userOf } from './basic-auth.ts'
import { namesIn, verifiedCertificate } from './client-certificate.ts'
import { whyNotLocal } from './local-client.ts'
import { bearerTokenOf, isToken, type Token } from './token.ts'

/**
 * The roles, and how the web servers identify their clients. A reload changes only the roles and the tokens. The other
 * fields describe the checks that the servers were started with, even if a reloaded configuration differs.
 */
export interface AccessPolicy extends Roles {
  readonly token: Token | undefined
  readonly checksPasswords: boolean
  readonly verifiesCertificates: boolean
  /**
   * Whether a local client needs no credentials. A proxy on this host can look exactly like a local client, so this is
   * false once credentials or the external URL show that other hosts use the exporter.
   */
  readonly trustsLoopback: boolean
  /** undefined without the eviction webhook. */
  readonly webhook: WebhookAccess | undefined
}

/** The credentials that the eviction webhook requires. Without any, only trusted local clients pass, unless it is open. */
export interface WebhookAccess extends Pick<AccessPolicy, 'allowsRemoteChanges' | 'trustsLoopback'> {
  readonly token: Token | undefined
  readonly verifiesCertificates: boolean
}

const changes = 'take or release turns, run a failover test or reload'

/** Why this client may only read; undefined if it may make changes. Its password must have been checked already. */
export function whyForbidden(request: IncomingMessage, access: AccessPolicy | undefined): string | undefined {
  if (access === undefined) return undefined
  if (access.isReadOnly) return `this port is read-only (--web.read-only): no client may ${changes}.`
  if (hasToken(request, access)) return undefined
  const user = access.checksPasswords ? userOf(request.headers.authorization) : undefined
  const certificate = access.verifiesCertificates ? verifiedCertificate(request) : undefined
  if (access.admins === undefined) {
    if (user !== undefined || certificate !== undefined || access.allowsRemoteChanges) return undefined
    if (access.token !== undefined && bearerTokenOf(request) !== undefined)
      return "the token is not the one in the exporter's --web.token-file."
    if (!access.trustsLoopback)
      return `a client needs credentials to ${changes}, also on the exporter's own host. ${remedy(access)}`
    const why = whyNotLocal(request)
    return (
      why &&
      `without credentials, only the exporter's own host may ${changes}, and this request ${why}. ${remedy(access)}`
    )
  }
  const names = [
    ...(user === undefined ? [] : [`user:${user}`]),
    ...(certificate === undefined ? [] : namesIn(certificate).map((name) => `cert:${name}`)),
  ]
  if (access.admins.some((admin) => names.includes(admin))) return undefined
  const client = names.length === 0 ? 'is not authenticated' : `is ${list(names.map((name) => truncate(name)))}`
  return `only the clients in --web.admin may ${changes}. This client ${client}.`
}

export function hasToken(request: IncomingMessage, access: AccessPolicy | undefined): boolean {
  return isToken(bearerTokenOf(request), access?.token)
}

function remedy({ token, verifiesCertificates, trustsLoopback }: AccessPolicy): string {
  if (token !== undefined)
    return "Pass the token of the exporter's --web.token-file with --token-file or EXPORTER_TOKEN, or send it as a bearer token."
  if (verifiesCertificates) return 'Pass a client certificate with --cert-file and --key-file.'
  if (!trustsLoopback)
    return 'The scheme or port of --web.external-url shows that a proxy is in front of the exporter. Start the exporter with --web.token-file=FILE, and pass that token with --token-file.'
  return 'Use localhost on that host, or start the exporter with --web.token-file=FILE and pass that token with --token-file. To allow every client, start the exporter with --web.allow-remote-changes.'
}

export interface PortRule {
  readonly port: 'web' | 'evictions'
  /** Whether the port lets every client take turns (restart locks). */
  readonly isOpen: boolean
  readonly text: string
}

/** Describes who may make changes on each port. It does not name the admins, because read-only clients see the text. */
export function portRules(access: AccessPolicy): readonly PortRule[] {
  const web = {
    port: 'web',
    isOpen: access.allowsRemoteChanges && !access.checksPasswords,
    text: rolesText(access),
  } as const
  return access.webhook === undefined ? [web] : [web, { port: 'evictions', ...webhookRule(access.webhook) }]
}

export function rolesText(access: AccessPolicy): string {
  if (access.isReadOnly) return `Read-only: no client may ${changes}.`
  const withToken = access.token === undefined ? [] : ['clients with the token of --web.token-file']
  if (access.admins !== undefined)
    return `Only ${fullList(['the clients in --web.admin', ...withToken])} may ${changes}.`
  if (access.checksPasswords) return `Every user with a password may ${changes}. To restrict that, set --web.admin.`
  if (access.allowsRemoteChanges) return `Every client may ${changes} (--web.allow-remote-changes).`
  const withCertificate = access.verifiesCertificates ? ['clients with a verified certificate'] : []
  const allowed = access.trustsLoopback ? ["clients on the exporter's own host"] : [...withToken, ...withCertificate]
  if (allowed.length === 0)
    return `No client may ${changes}, because --web.external-url shows a proxy. Set --web.token-file.`
  return `Only ${fullList(allowed)} may ${changes}.`
}

function webhookRule(access: WebhookAccess): Omit<PortRule, 'port'> {
  const { token, verifiesCertificates, allowsRemoteChanges, trustsLoopback } = access
  const required = [
    ...(token === undefined ? [] : ['the token of --evictions.token-file']),
    ...(verifiesCertificates ? ['a certificate from --evictions.client-ca-file'] : []),
  ]
  if (required.length > 0) return { isOpen: false, text: `Only clients with ${fullList(required)} may take turns.` }
  if (allowsRemoteChanges) return { isOpen: true, text: 'Every client may take turns (--web.allow-remote-changes).' }
  if (trustsLoopback) return { isOpen: false, text: "Only clients on the exporter's own host may take turns." }
  return { isOpen: false, text: 'No client may take turns. Set --evictions.token-file.' }
}
