/**
 * A connection that failed only because the broker limits the rate of new connections, as Amazon MSK does with IAM,
 * or because the exporter limits its own logins. That is neither a broker failure nor a problem with the credentials.
 */
import { failed, type Failure, type Result } from '../helpers/result.ts'

interface ThrottledFailure extends Failure {
  readonly isThrottled: true
}

/** Sets `isExporterSide`, so that the broker's state becomes unknown instead of down. */
export function throttled(cause: string): Result<never> {
  const { failure: plain } = failed('auth', `the broker limits the rate of new connections: ${cause}`)
  const failure: ThrottledFailure = { ...plain, isExporterSide: true, isThrottled: true }
  return { ok: false, failure }
}

const withheld: ThrottledFailure = {
  reason: 'auth',
  detail: 'the exporter postpones its authentication, because an earlier one is unanswered',
  sign: 'login_withheld',
  isExporterSide: true,
  isThrottled: true,
}

export const loginWithheld = { ok: false, failure: withheld } as const

export function isLoginWithheld({ sign }: Failure): boolean {
  return sign === 'login_withheld'
}

/** Whether the broker's rate limit caused the failure, rather than the exporter's own limit on authentications. */
export function isRateLimited(failure: Failure): boolean {
  return isThrottled(failure) && !isLoginWithheld(failure)
}

export function isThrottled(failure: Failure): boolean {
  return 'isThrottled' in failure
}
