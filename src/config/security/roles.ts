/** Validates `--web.admin` against the ways in which the web server identifies its clients. */
import type { Roles } from '../../model/settings/roles.ts'
import type { WebAccess, WebConfig } from '../config.ts'
import { show } from '../values/invalid.ts'
import type { Validator } from '../validator.ts'

export function rolesConfig(validator: Validator, access: WebAccess): Roles {
  const { 'web.admin': admins, 'web.read-only': isReadOnly } = validator.settings
  const refuse = (text: string): void => validator.problem(['web.admin'], text)
  if (isReadOnly) {
    const unused = ['web.admin', 'web.allow-remote-changes', 'web.enable-lifecycle'] as const
    validator.warnIfNotDefault(unused, '--web.read-only is set')
    return { isReadOnly, admins: undefined, allowsRemoteChanges: false }
  }
  // Refuse an empty list, so that an unset shell variable or an empty template cannot make every user an admin.
  if (admins.length === 0 && validator.isGiven('web.admin'))
    refuse('is empty: name an admin, set --web.read-only, or remove it')
  if (admins.some((name) => name.startsWith('user:')) && access.users === undefined)
    refuse('user:NAME requires basic_auth_users in --web.config.file')
  if (admins.some((name) => name.startsWith('cert:')) && !verifiesClients(access)) {
    refuse(
      'cert:NAME requires verified client certificates: set --server.tls.mutual-auth-enabled, or client_auth_type VerifyClientCertIfGiven or RequireAndVerifyClientCert in --web.config.file',
    )
  }
  if (admins.length === 0)
    return { isReadOnly, admins: undefined, allowsRemoteChanges: validator.settings['web.allow-remote-changes'] }
  validator.warnIfNotDefault(['web.allow-remote-changes'], '--web.admin is set')
  return { isReadOnly, admins, allowsRemoteChanges: false }
}

export function verifiesClients({ tls }: WebAccess): boolean {
  return tls?.clientAuth === 'verify_if_given' || tls?.clientAuth === 'require_and_verify'
}

/**
 * Reports the admins that are not among the basic-auth users. This is an error at the start and in a reload, but not in
 * a renewal of the users. If the renewal were refused, an admin who has been deleted from the file would keep a working
 * password.
 */
export function unknownAdminsProblem({ roles, users = {} }: WebConfig): string | undefined {
  const named = (roles.admins ?? []).flatMap((name) => /^user:(.*)/.exec(name)?.[1] ?? [])
  const unknown = named.filter((user) => !Object.hasOwn(users, user)).map(show)
  if (unknown.length === 0) return undefined
  return `--web.admin: basic_auth_users in --web.config.file has no user ${unknown.join(', ')}`
}
