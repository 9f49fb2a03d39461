/** Reads the claims of the unsigned token that Kafka's clients make for a test cluster (KIP-255). */
import type { Setting } from './client-properties.ts'
import { secondsIn, type Login, type TranslatedLogin } from './login-lookup.ts'

type Pairs = readonly (readonly [name: string, value: string])[]

interface Parts {
  readonly origin: string
  readonly claims: Readonly<Record<string, unknown>>
  readonly extensions: Pairs
  readonly life: Setting | undefined
}

const defaultLifetimeSeconds = 3_600

/** undefined if the file asks for no such token. */
export function unsecuredLogin(login: Login): TranslatedLogin | undefined {
  const parts = ofJava(login) ?? ofLibrdkafka(login)
  if (parts === undefined) return undefined
  const { origin, claims, extensions, life } = parts
  return {
    'sasl.oauthbearer-extensions':
      extensions.length > 0 ? { origin, value: Object.fromEntries(extensions) } : undefined,
    oauth: {
      token: { header: { alg: 'none' }, claims, lifeSeconds: secondsIn(login, life) ?? defaultLifetimeSeconds },
    },
  }
}

function ofJava({ properties, jaas }: Login): Parts | undefined {
  const handler = properties.unresolved('sasl.login.callback.handler.class')
  const options: Pairs = [...jaas].map(([name, { value }]) => [name, value])
  const texts = withPrefix(options, 'unsecuredLoginStringClaim_')
  if (texts.length === 0 || handler?.value.includes('Unsecured') === false) return undefined
  const claims: Record<string, unknown> = Object.fromEntries(texts)
  for (const [name, value] of withPrefix(options, 'unsecuredLoginNumberClaim_')) claims[name] = Number(value)
  // The first character of a list claim is its separator.
  for (const [name, value] of withPrefix(options, 'unsecuredLoginListClaim_'))
    claims[name] = value.length > 1 ? value.slice(1).split(value.charAt(0)) : []
  const extensions = withPrefix(options, 'unsecuredLoginExtension_')
  return {
    origin: properties.originOf('sasl.jaas.config'),
    claims,
    extensions,
    life: jaas.get('unsecuredLoginLifetimeSeconds'),
  }
}

function ofLibrdkafka({ properties }: Login): Parts | undefined {
  const isEnabled = properties.setting('enable.sasl.oauthbearer.unsecure.jwt')?.value.toLowerCase() === 'true'
  const config = isEnabled ? properties.setting('sasl.oauthbearer.config') : undefined
  if (config === undefined) return undefined
  const options: Pairs = config.value
    .split(' ')
    .map((word) => [word.replace(/=.*/, ''), word.slice(word.indexOf('=') + 1)])
  const {
    principal,
    principalClaimName = 'sub',
    scope,
    scopeClaimName = 'scope',
    lifeSeconds,
  } = Object.fromEntries(options)
  if (principal === undefined) properties.problem(config, 'needs principal=NAME')
  return {
    origin: config.origin,
    claims: { [principalClaimName]: principal, [scopeClaimName]: scope?.split(',') },
    extensions: withPrefix(options, 'extension_'),
    life: lifeSeconds === undefined ? undefined : { ...config, value: lifeSeconds },
  }
}

function withPrefix(options: Pairs, prefix: string): Pairs {
  return options.filter(([name]) => name.startsWith(prefix)).map(([name, value]) => [name.slice(prefix.length), value])
}
