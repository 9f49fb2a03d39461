/**
 * Kerberos (SASL/GSSAPI) authentication for Kafka and ZooKeeper: the token exchange, and a private ticket cache.
 *
 * Only the MIT programs `kinit` and `kvno` contact the KDC. The Kerberos library only reads tickets from the cache. If
 * the library contacted an unreachable KDC itself, it would block one of Node's few worker threads.
 */
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import type { KerberosClient } from 'kerberos'
import type { KerberosUser } from '../../model/settings/kerberos-user.ts'
import { Writer } from './writer.ts'

/** The error for an empty first challenge, which is how a ZooKeeper server without a SASL configuration responds. */
export const kerberosNotAccepted = 'the server does not accept Kerberos authentication'

/** The library's error if the exporter's ticket expires in the middle of the token exchange. */
export const contextExpired = /^The referenced context has expired/

/**
 * Runs the SASL/GSSAPI token exchange. `exchange` sends a length-prefixed token, and returns the length-prefixed
 * response.
 */
export async function authenticate(
  { client, token }: GssapiContext,
  exchange: (body: Buffer) => Promise<Buffer>,
): Promise<void> {
  const send = async (token: string | null): Promise<string> => {
    const bytes = Buffer.from(token ?? '', 'base64')
    const response = await exchange(new Writer().int32(bytes.length).raw(bytes).finish())
    return response.toString('base64', 4)
  }
  let challenge = await send(token)
  if (challenge === '') throw new Error(kerberosNotAccepted)
  while (!client.contextComplete) challenge = await send(await client.step(challenge))
  await client.unwrap(challenge)
  // RFC 4752: choose "no security layer" (1), with a maximum buffer size of 0.
  await send(await client.wrap(Buffer.from([1, 0, 0, 0]).toString('base64')))
}

/**
 * The interval between ticket renewals. It is much shorter than the usual ticket lifetime of ten hours, so that the
 * exporter can survive a KDC outage of almost ten hours.
 *
 * After the KDC has rejected the password, the next attempt also waits this long, because many domains lock an account
 * after five failures in half an hour.
 */
const renewMs = 15 * 60_000
const retryMs = 10_000
/** Matches the `kinit` errors after which quick retries could lock the account. */
const lockoutRisk = /^Password|^Preauth|revoked|locked|integrity/

/** A GSSAPI context for one server, and the first token to send to that server. */
interface GssapiContext {
  readonly client: KerberosClient
  readonly token: string
}

/** Starts authentication with the broker or ZooKeeper server on `host`. Rejects with the cause and a remedy. */
export type KerberosAuthenticator = (host: string, service?: string) => Promise<GssapiContext>

/** `notRenewed` is called once when the renewal of tickets starts to fail, while the old tickets still work. */
export function kerberosAuthenticator(
  user: KerberosUser,
  load = () => import('kerberos'),
  notRenewed?: (detail: string) => void,
): KerberosAuthenticator {
  const { principal, password, keytab, configPath } = user
  /** `service@host` -> the request for its service ticket, which may still be pending. */
  let tickets = new Map<string, Promise<void>>()
  let cache: string | undefined
  let renewing: Promise<void> | undefined
  let renewAt = -Infinity
  /** The error of the last renewal, if it failed. */
  let failure: Error | undefined

  const requestTicket = (server: string, into = cache ?? ''): Promise<void> => {
    const [service = '', host = ''] = server.split('@')
    // `--` is needed because a broker could advertise a host name that looks like an option.
    return run('kvno', ['-c', into, '-S', service, '--', host])
  }

  /**
   * Gets new tickets, and never rejects. The old ticket cache stays in use until the new cache has a ticket for every
   * server.
   */
  const renew = async (): Promise<void> => {
    const renewed: typeof tickets = new Map()
    try {
      cache ??= prepareCache(configPath)
      const next = `${cache}.next`
      const keys = password === undefined ? ['-k', '-t', keytab] : []
      await run('kinit', ['-c', next, ...keys, principal], password?.reveal())
      for (const server of tickets.keys()) {
        const request = requestTicket(server, next)
        const refusal = await request.catch((error: unknown) => error)
        if (isKdcUnreachable(refusal)) throw refusal
        if (refusal === undefined) renewed.set(server, request)
      }
      renameSync(next, cache)
      tickets = renewed
      failure = undefined
      renewAt = performance.now() + renewMs
    } catch (error) {
      // Report the failed renewal here. Nothing else would reveal it, because the old tickets still work.
      if (failure === undefined && tickets.size > 0) notRenewed?.((error as Error).message)
      failure = error as Error
      renewAt = performance.now() + (lockoutRisk.test(failure.message) ? renewMs : retryMs)
    }
  }

  const ticketFor = async (server: string): Promise<void> => {
    if (performance.now() >= renewAt) renewing ??= renew().finally(() => (renewing = undefined))
    if (!tickets.has(server) && failure === undefined) await renewing
    const cached = tickets.get(server)
    if (cached !== undefined) return cached
    if (failure !== undefined) throw failure
    const request = requestTicket(server)
    tickets.set(server, request)
    request.catch(() => setTimeout(() => tickets.delete(server), retryMs).unref())
    return request
  }

  return async (host: string, service = user.service) => {
    const kerberos = await load().catch((error: unknown) => {
      throw new Error(
        `install the npm package kerberos (npm install --global --allow-scripts=kerberos kerberos): ${String(error)}`,
      )
    })
    await ticketFor(`${service}@${host}`)
    try {
      const client = await kerberos.initializeClient(`${service}@${host}`, { mechOID: kerberos.GSS_MECH_OID_KRB5 })
      return { client, token: await client.step('') }
    } catch (error) {
      // The usual cause is an expired ticket, so renew soon.
      if (failure === undefined) renewAt = Math.min(renewAt, performance.now() + retryMs)
      throw failure ?? withRemedy((error as Error).message)
    }
  }
}

/**
 * Creates the ticket cache's directory and returns the cache's path. Sets the environment variables that MIT Kerberos
 * reads.
 */
function prepareCache(configPath: string): string {
  // In a container with a read-only root file system, /dev/shm may be the only writable directory.
  const directory = mkdtempSync(`${existsSync('/dev/shm') ? '/dev/shm' : tmpdir()}/kafka-ha-exporter-`)
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
  // Unless krb5.conf says otherwise, try the broker's advertised name before its canonical DNS name.
  writeFileSync(`${directory}/krb5.conf`, '[libdefaults]\ndns_canonicalize_hostname = fallback\n')
  const config = configPath || (process.env['KRB5_CONFIG'] ?? '/etc/krb5.conf')
  Object.assign(process.env, {
    KRB5_CONFIG: `${config}:${directory}/krb5.conf`,
    KRB5CCNAME: `${directory}/tickets`,
    // Disable the client keytab, so that the library never requests initial credentials from the KDC itself.
    KRB5_CLIENT_KTNAME: 'none:',
  })
  return `${directory}/tickets`
}

const kdcUnreachable = /^Cannot (contact|find|resolve)|^no KDC/

/** Error messages of MIT Kerberos, each with the remedy that is shown to the user. The first match wins. */
const remedies: readonly (readonly [pattern: RegExp, remedy: string])[] = [
  [kdcUnreachable, 'check that the KDC in krb5.conf is running'],
  [/^Client .* not found|default realm/, 'correct --sasl.username or --sasl.realm'],
  [
    /^Server .* not found/,
    'add this principal to the KDC, or correct --sasl.service-name (--zookeeper.kerberos-service)',
  ],
  [/no suitable keys/, 'the keytab in --sasl.keytab-path is for another principal; check it with klist -k'],
  [/^Password incorrect|^Preauth/, 'correct the password, or export the keytab again'],
  [/^Password/, 'give the user a new password'],
  [/has expired|revoked|locked/, 'have the account unlocked or extended'],
  [/skew|not yet valid/, "correct this host's clock"],
  [/ENOENT/, 'install krb5-user (Debian) or krb5-workstation (Red Hat)'],
  [/table|^Permission/, '--sasl.keytab-path has to be a keytab that the exporter may read'],
]

function withRemedy(message: string): Error {
  const remedy = remedies.find(([pattern]) => pattern.test(message))?.[1]
  return new Error(remedy === undefined ? message : `${message}: ${remedy}`)
}

function isKdcUnreachable(failure: unknown): boolean {
  return failure instanceof Error && kdcUnreachable.test(failure.message)
}

/** Runs an MIT Kerberos program. Rejects with its error message and a remedy. */
function run(program: 'kinit' | 'kvno', args: readonly string[], input = ''): Promise<void> {
  // The timeout is long because the programs wait several seconds before they try the next KDC.
  const options = { env: { ...process.env, LC_ALL: 'C' }, timeout: 30_000, killSignal: 'SIGKILL' } as const
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      const reason = /Password expired|(?<=^k\w+: ).*?(?= while getting initial|$)/m.exec(stdout + stderr)?.[0]
      const message = error?.killed === true ? 'no KDC answered in time' : (reason ?? error?.message ?? '')
      if (error === null) resolve()
      else reject(withRemedy(message))
    })
    child.stdin?.on('error', () => undefined).end(`${input}\n`)
  })
}
