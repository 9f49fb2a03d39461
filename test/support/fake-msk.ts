import { ConnectionLimiter } from '../../src/collect/kafka/connection-limiter.ts'
import type { ConnectionOptions, Authenticator } from '../../src/collect/kafka/connection.ts'
import { saslAuthenticator } from '../../src/collect/kafka/sasl.ts'
import { plain } from './connections.ts'
import type { FakeBroker } from '../../testbed/fake-kafka/broker.ts'
import { requireSasl } from '../../testbed/fake-kafka/sasl.ts'

/** Makes a fake broker limit authentications as Amazon MSK does with IAM. It accepts every token. */
export class MskLimit {
  /** The maximum number of authentications in any one second. */
  perSecond = 4
  /** If set, every authentication fails with this message, even below the rate limit. */
  error: string | undefined
  refused = 0
  readonly #acceptedAt: number[] = []

  constructor(broker: FakeBroker, sessionMs = 0) {
    const authenticate = () => {
      if (this.error !== undefined) return { error: this.error }
      const now = performance.now()
      if (this.#acceptedAt.filter((at) => now - at < 1_000).length >= this.perSecond) {
        this.refused++
        return { error: '[446c81dc-0000-4d4b-b174-4ecd9baa406c]: Too many connects' }
      }
      this.#acceptedAt.push(now)
      return { bytes: '' }
    }
    requireSasl(broker, 'OAUTHBEARER', () => authenticate, sessionMs)
  }

  get accepted(): number {
    return this.#acceptedAt.length
  }
}

/**
 * The options of `--sasl.mechanism=awsiam`, with a backoff without jitter. `onAuthenticated` is called when the client
 * has read a successful response. A test that depends on the client's state must wait for that call: the broker counts
 * an authentication earlier.
 */
export function iamOptions(onAuthenticated: () => void): ConnectionOptions {
  const limiter = new ConnectionLimiter({ isLimitKnown: true, random: () => 0 })
  const authenticate = saslAuthenticator({ mechanism: 'OAUTHBEARER', token: () => Promise.resolve('token') })
  const authenticator: Authenticator = async (...args) => {
    const result = await authenticate(...args)
    if (result.ok) onAuthenticated()
    return result
  }
  return { ...plain, authenticator, limiter }
}
