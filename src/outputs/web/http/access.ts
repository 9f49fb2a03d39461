/** Decides whether a client may make changes, and describes the rule for the log and the exporter's page. */
import type { IncomingMessage } from 'node:http'
import type { Roles } from '../../../model/settings/roles.ts'
import { list, truncate } from '../../../model/text/text.ts'
import { userOf } from './basic-auth.ts'
import { namesIn, verifiedCertificate } from './client-certificate.ts'

/**
 * The roles, and how the web servers identify their clients. A reload changes only the roles. The other fields describe
 * the checks that the servers were started with, even if a reloaded configuration differs.
 */
export interface AccessPolicy extends Roles {
  readonly checksPasswords: boolean
  readonly verifiesCertificates: boolean
  /** undefined without the eviction webhook. */
  readonly webhook: 'open' | 'verified' | undefined
}

const changes = 'take or release turns, run a failover test or reload'

/** Why this client may only read; undefined if it may make changes. Its password must have been checked already. */
export function whyForbidden(request: IncomingMessage, access: AccessPolicy | undefined): string | undefined {
  if (access?.isReadOnly === true) return `this port is read-only (--web.read-only): no client may ${changes}.`
  if (access?.admins === undefined) return undefined
  const user = access.checksPasswords ? userOf(request.headers.authorization) : undefined
  const certificate = access.verifiesCertificates ? verifiedCertificate(request) : undefined
  const names = [
    ...(user === undefined ? [] : [`user:${user}`]),
    ...(certificate === undefined ? [] : namesIn(certificate).map((name) => `cert:${name}`)),
  ]
  if (access.admins.some((admin) => names.includes(admin))) return undefined
  const client = names.length === 0 ? 'is not authenticated' : `is ${list(names.map((name) => truncate(name)))}`
  return `only the clients in --web.admin may ${changes}. This client ${client}.`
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
    isOpen: !access.isReadOnly && access.admins === undefined,
    text: rolesText(access),
  } as const
  if (access.webhook === undefined) return [web]
  const isOpen = access.webhook === 'open'
  const text = isOpen
    ? 'Every client that reaches this port may take turns. To restrict that, use a network policy or --evictions.client-ca-file.'
    : 'Only clients with a certificate from --evictions.client-ca-file may take turns.'
  return [web, { port: 'evictions', isOpen, text }]
}

export function rolesText({ isReadOnly, admins }: Roles): string {
  if (isReadOnly) return `Read-only: no client may ${changes}.`
  if (admins !== undefined) return `Only the clients in --web.admin may ${changes}.`
  return 'Every client that may scrape may also take, force and release turns. To restrict that, set --web.admin or --web.read-only.'
}
