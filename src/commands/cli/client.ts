/** The HTTP client that `status` and `may-stop` use to query a running exporter, with its flags and error messages. */
import type { RequestOptions } from 'node:https'
import { parseArgs, type ParseArgsConfig } from 'node:util'
import { readSecretText, readSmallFile, readText } from '../../config/input/read-file.ts'
import { isInvalid, showName } from '../../config/values/invalid.ts'
import { httpText } from '../../collect/net/http-text.ts'
import { isLoopback } from '../../model/helpers/host.ts'
import { startedAs } from '../../model/helpers/program.ts'

export const defaultUrl = `http://localhost:${startedAs().port}`
const maxResponseBytes = 8 * 1024 * 1024
const maxTimeoutSeconds = 600

export const connectionHelp = `  --cluster=NAME       The cluster, if the exporter watches several. An exporter of one cluster must have this name
                       as its kafka_cluster label.
  --timeout=8          Request timeout in seconds.
  --token-file=FILE    File with the token of the exporter's --web.token-file [or set EXPORTER_TOKEN]. To take or
                       release a turn, you may need this token, a password or a certificate. Default for an exporter
                       on this host: the file in KAFKA_HA_WEB_TOKEN_FILE.
  --username=NAME      User for basic authentication [EXPORTER_USERNAME].
  --password-file=FILE File with the password on its first line [or set EXPORTER_PASSWORD]. There is no password
                       flag, because other users can see flags in the process list.
  --ca-file=FILE       CA certificate that signed the exporter's certificate, or that certificate if self-signed.
  --insecure-skip-verify
                       Do not verify the exporter's certificate.
  --cert-file=FILE --key-file=FILE
                       Client certificate and private key, if the exporter requires them.
  -h, --help           Show this help.
`

const text = { type: 'string' } as const

const connectionOptions = {
  cluster: { ...text, multiple: true },
  timeout: { ...text, default: '8' },
  'token-file': text,
  username: text,
  'password-file': text,
  'ca-file': text,
  'cert-file': text,
  'key-file': text,
  'insecure-skip-verify': { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const

/** Parses a subcommand's flags together with the connection flags. Throws an error that is fit to show to the user. */
export function parseCommandFlags<Options extends NonNullable<ParseArgsConfig['options']>>(
  argv: readonly string[],
  commandOptions: Options,
) {
  // A subcommand has only one help text, so --help-all means --help.
  const args = argv.map((word) => (word === '--help-all' ? '--help' : word))
  try {
    return parseArgs({ args, allowPositionals: true, options: { ...connectionOptions, ...commandOptions } })
  } catch (error) {
    // Keep only the first sentence, which identifies the flag. The rest of Node's message is about parseArgs itself.
    const message = error instanceof Error ? (error.message.split(/\. |\n/, 1)[0] ?? '') : String(error)
    const shown = message.replace(/(?<=^Unknown option ')(.*?)'?$/, (_, flag: string) => `${showName(flag)}'`)
    throw new Error(`${shown}; see --help`, { cause: error })
  }
}

export interface ClientOptions {
  /** The value of --cluster. */
  readonly cluster: string | undefined
  readonly timeoutMs: number
  readonly headers: Readonly<Record<string, string>>
  readonly tls: RequestOptions
  /** The Authorization header for an exporter on this host, if `headers` has none. */
  readonly localAuthorization?: string | undefined
}

type Flags = ReturnType<typeof parseCommandFlags<{ help: { type: 'boolean' } }>>['values']

/** The given flags that another command needs to reach the same cluster with the same credentials. None holds a secret. */
export function connectionFlags(values: Flags): readonly string[] {
  const names = ['token-file', 'username', 'password-file', 'ca-file', 'cert-file', 'key-file'] as const
  return [
    ...(values.cluster ?? []).slice(0, 1).map((name) => `--cluster=${name}`),
    ...names.flatMap((name) => (values[name] === undefined ? [] : `--${name}=${values[name]}`)),
    ...(values['insecure-skip-verify'] === true ? ['--insecure-skip-verify'] : []),
  ]
}

/** Throws an error that is fit to show to the user. */
export function connectionOf(values: Flags, env: Readonly<Record<string, string | undefined>>): ClientOptions {
  const seconds = Number(values.timeout)
  if (!(seconds > 0 && seconds <= maxTimeoutSeconds))
    throw new Error(`--timeout=${values.timeout}: must be a number of seconds, at most ${maxTimeoutSeconds}`)
  const [cluster, ...otherClusters] = new Set(values.cluster)
  // An empty name usually comes from an unset shell variable.
  if (cluster === '' || otherClusters.length > 0) throw new Error('--cluster takes the name of one cluster')
  const authorization = authorizationOf(values, env)
  const ca = values['ca-file']
  const cert = values['cert-file']
  const key = values['key-file']
  return {
    cluster,
    timeoutMs: seconds * 1_000,
    headers: { Accept: 'application/json', ...(authorization !== undefined && { Authorization: authorization }) },
    localAuthorization: localAuthorizationOf(env),
    tls: {
      rejectUnauthorized: values['insecure-skip-verify'] !== true,
      ...(ca !== undefined && { ca: fileText('ca-file', ca) }),
      ...(cert !== undefined && { cert: fileText('cert-file', cert) }),
      ...(key !== undefined && { key: fileText('key-file', key) }),
    },
  }
}

/** The Authorization header. A token has precedence over a password, because it permits at least as much. */
function authorizationOf(values: Flags, env: Readonly<Record<string, string | undefined>>): string | undefined {
  const firstLineOf = (flag: 'token-file' | 'password-file'): string | undefined => {
    const path = values[flag]
    return path === undefined ? undefined : (fileText(flag, path, readSecretText).split(/\r?\n/)[0] ?? '')
  }
  // An empty variable counts as unset, and a flag has precedence over a variable.
  const isInVariable = env['EXPORTER_TOKEN'] !== '' && values.username === undefined
  const token = firstLineOf('token-file') ?? (isInVariable ? env['EXPORTER_TOKEN'] : undefined)
  if (token !== undefined) return bearerOf(token)
  const username = values.username ?? env['EXPORTER_USERNAME']
  const password = firstLineOf('password-file') ?? env['EXPORTER_PASSWORD']
  if ((username === undefined) !== (password === undefined)) {
    throw new Error(
      'basic authentication requires --username and --password-file, or EXPORTER_USERNAME and EXPORTER_PASSWORD',
    )
  }
  return username === undefined ? undefined : `Basic ${Buffer.from(`${username}:${password ?? ''}`).toString('base64')}`
}

/**
 * The token of the exporter in whose environment the command runs, as with `kubectl exec`. An unusable file is no
 * error, because most commands need no token.
 */
function localAuthorizationOf(env: Readonly<Record<string, string | undefined>>): string | undefined {
  const path = env['KAFKA_HA_WEB_TOKEN_FILE']
  try {
    return path ? bearerOf(fileText('token-file', path, readSecretText)) : undefined
  } catch {
    return undefined
  }
}

function bearerOf(token: string): string {
  if (!/^[!-~]+$/.test(token.trim())) throw new Error('the token must be one word of ASCII characters')
  return `Bearer ${token.trim()}`
}

/** Accepts the exporter's base URL, or the URL of its metrics or status JSON. A reverse proxy's path prefix is kept. */
export function pageUrl(address: string, page: string): URL {
  const full = /^https?:\/\//i.test(address) ? address : `http://${address}`
  if (!URL.canParse(full)) throw new Error(`not a URL such as ${defaultUrl}`)
  const url = new URL(full)
  if (url.username !== '' || url.password !== '') {
    throw new Error('a password in the URL is visible in the process list: use --username and --password-file')
  }
  // Do not strip `/metrics` from `/clusters/metrics`, where it is the name of a cluster.
  const base = url.pathname.replace(/((?<!\/clusters)\/metrics|\/api\/v1\/status|\/)\/?$/, '')
  url.pathname = `${base}${page}`
  return url
}

function fileText(flag: string, path: string, reader = readText): string {
  const read = reader(path, readSmallFile)
  if (isInvalid(read)) throw new Error(`--${flag}: ${read.problem}`)
  return read.text
}

/** A failure that retrying cannot fix, such as a wrong password. */
export class PermanentFailure extends Error {}

/** The exporter lets this client only read, or rejects its certificate. */
export class Forbidden extends PermanentFailure {
  constructor(origin: string, reason: string) {
    super(`No permission at ${origin}: ${reason}`)
  }
}

/** Node's error codes for a certificate that either side rejects, and for a TLS handshake with a plaintext port. */
const tlsCodes = /CERT|SELF_SIGNED|UNABLE_TO_(?:VERIFY|GET_ISSUER)|^ERR_(?:SSL|OSSL|TLS)_|^EPROTO$/

function isPermanent(error: unknown): boolean {
  return (
    error instanceof PermanentFailure ||
    (error instanceof Error && 'code' in error && tlsCodes.test(String(error.code)))
  )
}

/**
 * Returns the response body, or throws an error that is fit to show to the user. `isAnswer` selects the accepted HTTP
 * statuses.
 */
export async function requestExporter(
  url: URL,
  { timeoutMs, headers, tls, localAuthorization }: ClientOptions,
  method: 'GET' | 'POST' | 'DELETE' = 'GET',
  isAnswer: (status: number) => boolean = (status) => status === 200,
): Promise<string> {
  const signal = AbortSignal.timeout(timeoutMs)
  const isLocal = isLoopback(url.hostname.replace(/^\[(.*)\]$/, '$1'))
  try {
    const answer = await httpText(url, {
      method,
      headers: {
        ...(isLocal && localAuthorization !== undefined && { Authorization: localAuthorization }),
        ...headers,
      },
      tls,
      maxBytes: maxResponseBytes,
      signal,
      agent: false,
      isAnswer: (status) => status === 403 || isAnswer(status),
    })
    const forbidden = answer.status === 403 ? parseJsonObject(answer.text ?? '')['forbidden'] : undefined
    if (typeof forbidden === 'string') throw new Forbidden(url.origin, forbidden)
    if (!isAnswer(answer.status)) {
      const Failure = [401, 403, 405].includes(answer.status) ? PermanentFailure : Error
      throw new Failure(statusMessage(answer.status, url))
    }
    if (answer.text === undefined) throw new Error('the response is too long: is this the exporter?')
    return answer.text
  } catch (error) {
    if (error instanceof Forbidden) throw error
    const reason = signal.aborted
      ? `no response within ${timeoutMs / 1_000} s`
      : error instanceof Error
        ? error.message
        : ''
    if (isReset(error) && (await rejectsCertificate(url, tls, signal))) {
      throw new Forbidden(
        url.origin,
        'it closes connections that use this --cert-file. Check that the certificate has not expired, and that the exporter trusts its CA.',
      )
    }
    const Failure = isPermanent(error) ? PermanentFailure : Error
    throw new Failure(`request to the exporter at ${url.origin} failed: ${reason}`, { cause: error })
  }
}

function isReset(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ECONNRESET'
}

/**
 * Whether the exporter resets connections because it rejects the client certificate. Node's server closes such a
 * connection without a TLS alert. A restarting exporter looks the same, but would also reset a connection without a
 * certificate, so both are tried.
 */
async function rejectsCertificate(url: URL, tls: RequestOptions, signal: AbortSignal): Promise<boolean> {
  if (url.protocol !== 'https:' || tls.cert === undefined) return false
  const errorWith = (options: RequestOptions): Promise<unknown> =>
    httpText(`${url.origin}/-/healthy`, { tls: options, maxBytes: 1_000, signal, agent: false }).then(
      () => undefined,
      (error: unknown) => error,
    )
  const without = await errorWith({ ...tls, cert: undefined, key: undefined })
  return (without === undefined || isPermanent(without)) && isReset(await errorWith(tls))
}

function statusMessage(status: number, { pathname }: URL): string {
  const cluster = /\/clusters\/([^/]+)\/api\/v1\//.exec(pathname)?.[1]
  if (status === 404 && cluster !== undefined) return `page not found: does this exporter watch the cluster ${cluster}?`
  return statusMessages[status] ?? `HTTP status ${status}: is this the exporter?`
}

const statusMessages: Readonly<Record<number, string>> = {
  401: 'authentication failed: check --username and --password-file, or the token',
  403: 'access is forbidden',
  405: 'method not allowed: is this an exporter of this version?',
  404: 'page not found: is this an exporter of this version?',
  503: 'too many authentication attempts are pending',
}

/** Returns an empty object unless the text is a JSON object. */
export function parseJsonObject(text: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
  } catch {
    return {}
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
