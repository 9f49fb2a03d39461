/**
 * Keeps a default secret from reaching servers that it was not meant for, which can happen if a cluster's entry lacks a
 * line. Such a case is an error and not a warning, because the secret would have been sent by the time a warning is
 * read. An entry that names the secret's file itself may use the secret.
 */
import type { Layer } from '../input/layer.ts'
import type { OptionName } from '../options.ts'
import type { Settings } from '../input/settings.ts'
import type { Validator } from '../validator.ts'

/** `replaced` has the options that the cluster does not inherit. */
type Check = (cluster: string, replaced: ReadonlySet<OptionName>, validator: Validator) => void

/**
 * The options that determine what a password is for, each with a function that reads its value. The function returns
 * undefined if the option does not apply.
 */
const purposes: readonly (readonly [option: OptionName, valueOf: (settings: Settings) => string | undefined])[] = [
  ['sasl.username', (settings) => settings['sasl.username'] || undefined],
  ['sasl.mechanism', recipientOf],
  [
    'sasl.oauthbearer-token-url',
    (settings) => (recipientOf(settings) === 'provider' && settings['sasl.oauthbearer-token-url']) || undefined,
  ],
]

/** Who gets to see the password; undefined if it is not used. */
function recipientOf(settings: Settings): 'brokers' | 'kerberos' | 'provider' | undefined {
  const mechanism = settings['sasl.mechanism']
  if (mechanism === 'awsiam') return undefined
  if (mechanism === 'oauthbearer') return settings['sasl.oauthbearer-token-file'] === '' ? 'provider' : undefined
  return mechanism === 'gssapi' ? 'kerberos' : 'brokers'
}

/** Returns a check that is called for one cluster after another. */
export function inheritedSecretsCheck(defaults: Layer): Check {
  /**
   * For each option, the value for which the default password is intended. It comes from the defaults, or else from the
   * first cluster that inherits the password.
   */
  const intended = new Map<OptionName, { readonly value: string; readonly by: string }>()
  for (const [option, valueOf] of purposes) {
    const value = defaults.given.has(option) ? valueOf(defaults.settings) : undefined
    if (value !== undefined) intended.set(option, { value, by: 'the default' })
  }

  function checkPassword(cluster: string, { settings, problem, warn }: Validator): void {
    for (const [option, valueOf] of purposes) {
      const value = valueOf(settings)
      if (value === undefined) continue
      const first = intended.getOrInsert(option, { value, by: `that of the cluster ${cluster}` })
      // Skip different Kerberos user names, because another check refuses them with its own message.
      if (first.value === value || (option === 'sasl.username' && recipientOf(settings) === 'kerberos')) continue
      problem(
        [option],
        `differs from ${first.by}, but would get the default password: set sasl.password-file beside it`,
      )
      return
    }
    if (settings['sasl.mechanism'] === 'plain' && defaults.settings['tls.enabled'] && !settings['tls.enabled'])
      warn('tls.enabled', 'the default password is sent without encryption')
  }

  return (cluster, replaced, validator) => {
    const { settings } = validator
    const usesPassword =
      settings['sasl.enabled'] && settings['sasl.password'].reveal() !== '' && recipientOf(settings) !== undefined
    if (usesPassword && !replaced.has('sasl.password')) checkPassword(cluster, validator)
    if (!replaced.has('alertmanager.bearer-token-file')) checkToken(defaults, validator)
  }
}

/**
 * Refuses to send the default token to other Alertmanagers than the default ones. If there are no default
 * Alertmanagers, the token can only be meant for those of the clusters, and is allowed.
 */
function checkToken(defaults: Layer, { settings, problem }: Validator): void {
  const originsOf = (of: Settings) => of['alertmanager.url'].map((url) => new URL(url.reveal()).origin)
  const intended = originsOf(defaults.settings)
  if (settings['alertmanager.bearer-token-file'] === '' || intended.length === 0) return
  if (originsOf(settings).every((origin) => intended.includes(origin))) return
  problem(
    [settings['alertmanager.url-file'] === '' ? 'alertmanager.url' : 'alertmanager.url-file'],
    "is another Alertmanager, but would get the default token: set bearer-token-file beside it, or '' for none",
  )
}
