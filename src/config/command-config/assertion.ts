/** Reads `sasl.oauthbearer.assertion.*` (KIP-1139): a JWT in a file, or the key and the claims for signing one. */
import { createPrivateKey, type KeyObject } from 'node:crypto'
import type { JwtTemplate } from '../../model/settings/jwt-template.ts'
import { pemOf } from '../../model/helpers/pem.ts'
import type { Credential } from '../config.ts'
import { Secret } from '../values/secret.ts'
import { isMapping } from '../values/values.ts'
import type { Setting } from './client-properties.ts'
import { fileAt, secondsIn, type Login } from './login-lookup.ts'
import { pemOfKey } from './stores.ts'

const prefix = 'sasl.oauthbearer.assertion'

/**
 * The assertion from its file, or else a template for signing one. Undefined if client.properties has neither an
 * assertion file nor a private key, and after an error.
 */
export function assertionOf(login: Login): Credential | undefined {
  const { properties } = login
  const ready = fileAt(login, properties.setting(`${prefix}.file`))
  if (ready !== undefined) return new Secret(ready.value)
  const keyText =
    fileAt(login, properties.setting(`${prefix}.private.key.file`)) ?? properties.secret(`${prefix}.private.key.pem`)
  const key = keyText && keyIn(login, keyText)
  if (key === undefined) return undefined
  const template = templateOf(login)
  const claims = Object.fromEntries(
    (['aud', 'iss', 'sub'] as const).flatMap((name) => {
      const claim = properties.setting(`${prefix}.claim.${name}`)
      return claim ? [[name, claim.value] as const] : []
    }),
  )
  // If both set a claim, Kafka's clients prefer the template, and librdkafka prefers the `claim.*` keys.
  const isLibrdkafka = properties.has(`${prefix}.jwt.template.file`)
  return {
    header: { ...template?.header, alg: algorithmFor(login, key), typ: 'JWT' },
    claims: isLibrdkafka ? { ...template?.claims, ...claims } : { ...claims, ...template?.claims },
    lifeSeconds: secondsIn(login, properties.setting(`${prefix}.claim.exp.seconds`)) ?? 300,
    earlySeconds: secondsIn(login, properties.setting(`${prefix}.claim.nbf.seconds`)) ?? 60,
    hasId: properties.setting(`${prefix}.claim.jti.include`)?.value.toLowerCase() === 'true',
    key: new Secret(pemOfKey(key)),
  }
}

function keyIn({ properties }: Login, text: Setting): KeyObject | undefined {
  const passphrase = properties.secret(`${prefix}.private.key.passphrase`)?.value ?? ''
  const pem = pemOf('PRIVATE KEY', text.value)
  try {
    if (pem !== '') return createPrivateKey({ key: pem, passphrase })
    // Kafka also reads the Base64 without its BEGIN and END lines.
    return createPrivateKey({ key: Buffer.from(text.value, 'base64'), format: 'der', type: 'pkcs8', passphrase })
  } catch {
    const encrypted = `is encrypted, and ${prefix}.private.key.passphrase is ${passphrase === '' ? 'missing' : 'wrong'}`
    properties.problem(text, pem.includes('ENCRYPTED') ? encrypted : 'has no PEM private key')
    return undefined
  }
}

function algorithmFor({ properties }: Login, key: KeyObject): string {
  const algorithm = properties.setting(`${prefix}.algorithm`)?.value.toUpperCase() ?? 'RS256'
  const fits =
    (algorithm === 'RS256' && key.asymmetricKeyType === 'rsa') ||
    (algorithm === 'ES256' && key.asymmetricKeyDetails?.namedCurve === 'prime256v1')
  const origin = properties.originOf(`${prefix}.algorithm`)
  if (!fits) properties.problem({ origin }, 'must be RS256 with an RSA key, or ES256 with an EC key on the curve P-256')
  return algorithm
}

function templateOf(login: Login): Pick<JwtTemplate, 'header' | 'claims'> | undefined {
  const text = fileAt(login, login.properties.setting(`${prefix}.template.file`, `${prefix}.jwt.template.file`))
  if (text === undefined) return undefined
  const json = jsonIn(text.value)
  if (isMapping(json)) {
    const { header = {}, payload: claims = {} }: { header?: unknown; payload?: unknown } = json
    if (isMapping(header) && isMapping(claims)) return { header: { ...header }, claims: { ...claims } }
  }
  login.properties.problem(text, 'is not JSON of the form {"header": {...}, "payload": {...}}')
  return undefined
}

function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
