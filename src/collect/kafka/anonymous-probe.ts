/**
 * Probes a broker without logging in, while the exporter sends it no logins because earlier ones are unanswered
 * (logins.ts). This works because a broker responds to ApiVersions before the authentication.
 */
import { loginWithheld } from '../../model/facts/throttling.ts'
import type { Address } from '../../model/helpers/address.ts'
import type { Failure, Result } from '../../model/helpers/result.ts'
import { firstAnswer } from '../net/first-answer.ts'
import { Connection, type ConnectionOptions } from './connection.ts'

/**
 * How many connections a probe tries. A broker assigns new connections to its network threads in turn, and the
 * exporter's logins may block two of those threads.
 */
const maxAttempts = 3
const nextAttemptMs = 50
/**
 * How many connections `doAllThreadsRespond` opens. That is enough to reach each of the default three network threads,
 * even if clients connect in between.
 */
const connectionsForAllThreads = 8

interface Setup {
  readonly connection: ConnectionOptions
  readonly deadlineMs: number
  readonly sent: (api: string) => void
}

async function greet(address: Address, { connection, deadlineMs, sent }: Setup): Promise<Result<Connection>> {
  const options = { ...connection, authenticator: undefined, limiter: undefined }
  const opened = await Connection.open(address, options, { sent }, deadlineMs)
  if (opened.ok) opened.value.destroy()
  return opened
}

/** Whether all network threads of the broker seem to respond. */
export async function doAllThreadsRespond(address: Address, setup: Setup): Promise<boolean> {
  const greetings = await Promise.all(Array.from({ length: connectionsForAllThreads }, () => greet(address, setup)))
  return greetings.every(({ ok }) => ok)
}

/**
 * Returns why the broker cannot be read. If the broker responds, the reason is that the exporter sends it no login.
 * Otherwise it is the probe's failure.
 */
export async function probeAnonymously(address: Address, setup: Setup): Promise<Failure> {
  const failures: Failure[] = []
  const attempt = async (): Promise<Result<Connection>> => {
    const opened = await greet(address, setup)
    if (!opened.ok) failures.push(opened.failure)
    return opened
  }
  const attempts = Array.from({ length: maxAttempts }, () => address)
  const response = await firstAnswer(attempts, nextAttemptMs, attempt)
  const [failure] = failures
  return response === undefined && failure !== undefined ? failure : loginWithheld.failure
}
