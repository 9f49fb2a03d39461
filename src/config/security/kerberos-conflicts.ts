/** Checks that a process has only one Kerberos login, because MIT Kerberos takes its ticket cache from the environment. */
import type { Config, Sasl } from '../config.ts'

/** Returns an error for each login that differs from the first. Only the service name may differ. */
export function kerberosConflicts(configs: Iterable<Config>): readonly string[] {
  const [first, ...others] = [...configs].flatMap(({ name, kafka }) => {
    const owner = name === undefined ? 'the brokers' : `the cluster ${name}`
    const ofControllers =
      name === undefined ? '--controller-command-config' : `clusters.${name}.controller-command-config`
    return [
      ...loginsOf(kafka.sasl).map((login) => ({ origin: `clusters.${name}`, owner, login })),
      ...loginsOf(kafka.controllerSecurity?.sasl).map((login) => ({ origin: ofControllers, owner, login })),
    ]
  })
  if (first === undefined) return []
  return others.flatMap(({ origin, owner, login }) => {
    const what = [...login.keys()].find((key) => login.get(key) !== first.login.get(key))
    if (what === undefined) return []
    const remedy = owner === first.owner ? 'use the same for both' : 'run one process for each'
    return `${origin}: the Kerberos ${what} differs from that of ${first.owner}, but a process has only one Kerberos login: ${remedy}`
  })
}

function loginsOf(sasl: Sasl | undefined): readonly ReadonlyMap<string, string | undefined>[] {
  if (sasl?.mechanism !== 'gssapi') return []
  const { principal, password, keytab, configPath } = sasl
  const login = { principal, keytab: password ? '' : keytab, password: password?.reveal(), 'krb5.conf': configPath }
  return [new Map(Object.entries(login))]
}
