/** Maps `KAFKA_HA_*` environment variables to options. */
import { type GivenValue, type GivenValues } from './settings.ts'
import { showName } from '../values/invalid.ts'
import { nearest } from './nearest.ts'
import { optionMeantBy } from './suggestions.ts'
import { environmentName, OPTION_NAMES, optionNamed, type OptionName } from '../options.ts'

/**
 * Variables to ignore instead of rejecting them as unknown options. Kubernetes and Docker links inject variables for
 * every service. For a service called kafka-ha-exporter these have our prefix, such as KAFKA_HA_EXPORTER_SERVICE_HOST
 * and KAFKA_HA_EXPORTER_PORT_10308_TCP_ADDR.
 */
const serviceVariable =
  /^KAFKA_HA_(?:\w+_)?(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT(?:_\d+_(?:TCP|UDP|SCTP)(?:_(?:PROTO|PORT|ADDR))?)?)$/

/**
 * The options whose empty flag falls back to kafka_exporter's variable, each with the flag that makes that variable
 * unnecessary.
 */
const variablesOfEmptyFlags = [
  ['sasl.password', 'sasl.password-file'],
  ['sasl.oauthbearer-token-url', 'sasl.oauthbearer-token-file'],
] as const

/** An empty variable is treated as unset, because deployment templates often leave variables empty. */
export function parseEnvironment(env: Readonly<Record<string, string | undefined>>): GivenValues {
  const given = new Map<OptionName, GivenValue>()
  const known = new Set<string>()
  for (const name of OPTION_NAMES) {
    const variable = environmentName(name)
    known.add(variable)
    const alias = optionNamed(name).alias
    for (const origin of alias === undefined ? [variable] : [variable, alias]) {
      const value = env[origin]
      if (value && !given.has(name)) given.set(name, { value, origin })
    }
  }
  const unknown = Object.keys(env).filter(
    (key) => key.startsWith('KAFKA_HA_') && !known.has(key) && !serviceVariable.test(key),
  )
  const problems = unknown.sort().map((key) => {
    const meant = optionMeantBy(key)
    const near = meant === undefined ? nearest(key, [...known]) : environmentName(meant)
    return `${showName(key)}: unknown variable; ${near === undefined ? 'see --help-all' : `did you mean ${near}?`}`
  })
  return { given, problems }
}

/**
 * Fills the empty flags of `variablesOfEmptyFlags` from their variables. kafka_exporter does the same, so templates for
 * it always write these flags. Any other empty flag switches its variable off.
 */
export function fillEmptyFlags(
  flags: GivenValues['given'],
  env: Readonly<Record<string, string | undefined>>,
): GivenValues['given'] {
  const filled = new Map(flags)
  for (const [name, otherSource] of variablesOfEmptyFlags) {
    const origin = optionNamed(name).alias ?? ''
    const value = env[origin]
    if (value && flags.get(name)?.value === '' && !flags.get(otherSource)?.value) filled.set(name, { value, origin })
  }
  return filled
}
