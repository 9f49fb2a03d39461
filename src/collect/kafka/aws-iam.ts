/**
 * IAM authentication for Amazon MSK: finds AWS credentials, and signs the OAUTHBEARER token with them.
 */
import { createHash, createHmac } from 'node:crypto'
import http from 'node:http'
import https from 'node:https'
import type { defaultProvider } from '@aws-sdk/credential-provider-node'
import { deadline } from '../net/deadline.ts'
import { explainingFailure } from './aws-failure.ts'

export type AwsCredentials = Awaited<ReturnType<ReturnType<typeof defaultProvider>>>

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')
const hmac = (key: string | Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest()

/** AWS rejects tokens with a longer lifetime. */
const maxLifetimeSeconds = 900
const lookupTimeoutMs = 5_000
/**
 * Minimum time between credential lookups. Failed authentication is retried several times a second, and without this
 * limit each retry could call AWS.
 */
const minLookupIntervalMs = 10_000
/** How long authentication waits for newer credentials while the cached credentials are still valid. */
const refreshTimeoutMs = 500
/**
 * Cached credentials that expire within this time are reloaded before use, because MSK rejects a token that is about to
 * expire ("Session too short").
 */
const minLifetimeSeconds = 30

/**
 * Returns a function that signs a token for each authentication. The function reloads the credentials in two cases:
 *
 * - They expire soon.
 * - They have no expiry time, so they may have been rotated at any moment.
 *
 * If the reload fails or is slow, the cached credentials are used until shortly before they expire.
 */
export function awsTokenProvider(region: string, find = findCredentials): () => Promise<string> {
  let cached: AwsCredentials | undefined
  let lookup: Promise<AwsCredentials> | undefined
  return async () => {
    const valid = cached && secondsLeft(cached) > minLifetimeSeconds ? cached : undefined
    if (valid?.expiration && secondsLeft(valid) > maxLifetimeSeconds) return signedToken(valid, region)
    // Only one lookup runs at a time, because a lookup may start a credential_process that hangs.
    lookup ??= find(region).finally(() => setTimeout(() => (lookup = undefined), minLookupIntervalMs).unref())
    const found = await deadline(lookup, valid ? refreshTimeoutMs : lookupTimeoutMs).catch((error: unknown) => {
      if (valid === undefined) throw error
      return valid
    })
    cached = found && secondsLeft(found) > 0 ? found : (valid ?? found)
    if (cached) return signedToken(cached, region)
    throw new Error(`no AWS credentials within ${lookupTimeoutMs} ms`)
  }
}

/** Returns Infinity for credentials that have no expiry time. */
function secondsLeft({ expiration }: AwsCredentials, now = Date.now()): number {
  return expiration === undefined ? Infinity : Math.floor((expiration.getTime() - now) / 1_000)
}

/**
 * Builds the token: a SigV4 presigned URL, which is never requested. The token expires no later than the credentials.
 */
export function signedToken(credentials: AwsCredentials, region: string, now = new Date()): string {
  const { accessKeyId, secretAccessKey, sessionToken, expiration } = credentials
  const seconds = Math.min(maxLifetimeSeconds, secondsLeft(credentials, now.getTime()))
  if (seconds <= 0) throw new Error(`the AWS credentials expired at ${expiration?.toISOString()}: provide new ones`)
  const host = `kafka.${region}.amazonaws.com`
  const time = now.toISOString().replaceAll(/[-:]|\.\d+/g, '')
  const scope = [time.slice(0, 8), region, 'kafka-cluster', 'aws4_request']
  // SigV4 requires the query parameters to be sorted by name.
  const parameters = {
    Action: 'kafka-cluster:Connect',
    'X-Amz-Algorithm': 'AWS4-HMAC-SHA256',
    'X-Amz-Credential': [accessKeyId, ...scope].join('/'),
    'X-Amz-Date': time,
    'X-Amz-Expires': seconds,
    ...(sessionToken && { 'X-Amz-Security-Token': sessionToken }),
    'X-Amz-SignedHeaders': 'host',
  }
  const query = Object.entries(parameters).map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
  const request = ['GET', '/', query.join('&'), `host:${host}`, '', 'host', sha256('')].join('\n')
  const toSign = ['AWS4-HMAC-SHA256', time, scope.join('/'), sha256(request)].join('\n')
  const key = scope.reduce<string | Buffer>((parentKey, part) => hmac(parentKey, part), `AWS4${secretAccessKey}`)
  const url = `https://${host}/?${query.join('&')}&X-Amz-Signature=${hmac(key, toSign).toString('hex')}`
  return Buffer.from(`${url}&User-Agent=kafka-ha-exporter`).toString('base64url')
}

/**
 * Searches in the order of the AWS CLI: environment variables, profiles, a web identity token, container and instance
 * credentials.
 */
async function findCredentials(region: string): Promise<AwsCredentials> {
  const fromEnvironment = keysInEnvironment()
  if (fromEnvironment) return fromEnvironment
  const { defaultProvider } = await import('@aws-sdk/credential-provider-node')
  const requestHandler = {
    connectionTimeout: lookupTimeoutMs,
    requestTimeout: lookupTimeoutMs,
    throwOnRequestTimeout: true,
    // The SDK's own agents ignore HTTPS_PROXY. The global ones use it when NODE_USE_ENV_PROXY is set.
    httpAgent: http.globalAgent,
    httpsAgent: https.globalAgent,
  }
  // The region must be in both client configurations, or the SDK may call STS in another region.
  const clientConfig = { region, requestHandler }
  // eslint-disable-next-line typescript/no-deprecated -- the SDK uses the tag to mark the option as internal
  const provider = defaultProvider({ clientConfig, parentClientConfig: clientConfig, ignoreCache: true })
  return explainingFailure(provider)
}

function keysInEnvironment(): AwsCredentials | undefined {
  // A Kubernetes secret that was created with `echo` ends with a newline.
  const read = (name: string): string => (process.env[name] ?? '').trim()
  const [accessKeyId, secretAccessKey] = [read('AWS_ACCESS_KEY_ID'), read('AWS_SECRET_ACCESS_KEY')]
  if (accessKeyId === '' || secretAccessKey === '') return undefined
  const sessionToken = read('AWS_SESSION_TOKEN')
  if (accessKeyId.startsWith('ASIA') && sessionToken === '')
    throw new Error('AWS_SESSION_TOKEN is missing: the key in AWS_ACCESS_KEY_ID is a temporary one')
  const expiresAt = Date.parse(read('AWS_CREDENTIAL_EXPIRATION'))
  return { accessKeyId, secretAccessKey, sessionToken, ...(expiresAt > 0 && { expiration: new Date(expiresAt) }) }
}
