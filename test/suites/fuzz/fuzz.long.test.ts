import { describe, expect, it } from 'vitest'
import { saslAuthenticator } from '../../../src/collect/kafka/sasl.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useSteppedClock } from '../../support/stepped-clock.ts'
import { decoderCase, newTally, randomOf, truncated } from './decoders.ts'
import { HostileServer } from './exchanges.ts'
import { hostile } from './mutations.ts'
import { streamCase } from './streams.ts'
import { targets } from './targets.ts'

/** A violation reports its seed and case number. Change the seed to explore other cases. */
const seed = 20261125

describe('decoders', () => {
  it.each(targets)('$name: decodes valid responses, and never throws on a truncated one', (target) => {
    for (const reply of target.valid) expect(target.judge(reply).wrong).toBeUndefined()
    const tally = newTally()
    truncated(target, tally)
    expect(tally.violations).toEqual([])
    expect(tally.values).toBeGreaterThan(0)
    expect(tally.failures).toBeGreaterThan(tally.values)
  })

  it('handle 50,000 mutated responses within their limits', () => {
    const tally = newTally()
    for (let number = 0; number < 50_000; number++) decoderCase(targets, seed, number, tally)
    expect(tally.violations).toEqual([])
    // Check that the mutations produce a useful mix of valid and invalid responses.
    expect(tally.values).toBeGreaterThan(5_000)
    expect(tally.failures).toBeGreaterThan(5_000)
  })
})

describe('the framer', () => {
  it('splits 10,000 mutated streams like a parser that sees the whole stream', () => {
    const tally = newTally()
    for (let number = 0; number < 10_000; number++) streamCase(seed, number, tally)
    expect(tally.violations).toEqual([])
    expect(tally.values).toBeGreaterThan(1_000)
    expect(tally.failures).toBeGreaterThan(1_000)
  })
})

describe('connections', () => {
  useSteppedClock()

  it('settle every request of 600 hostile exchanges with its own response or the correct failure reason', async () => {
    const server = await HostileServer.start()
    const tally = newTally()
    let next = 0
    const worker = async (): Promise<void> => {
      while (next < 600) await server.run(seed, next++, tally)
    }
    await Promise.all(Array.from({ length: 32 }, worker))
    expect(tally.violations).toEqual([])
    expect(tally.values).toBeGreaterThan(100)
    expect(tally.failures).toBeGreaterThan(100)
    await waitUntil('every connection closed', () => server.open === 0, 10_000, 2)
    await server.stop()
  })
})

describe('a SASL server', () => {
  const prefixed = (bytes: Buffer): Buffer =>
    Buffer.concat([Buffer.from([0, 0, bytes.length >> 8, bytes.length]), bytes])

  it.each(['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'] as const)(
    'that sends arbitrary data to %s never causes an exception',
    async (mechanism) => {
      const authenticator = saslAuthenticator({
        mechanism,
        username: 'u',
        password: 'p',
        token: () => Promise.resolve('t'),
      })
      const outcomes = { in: 0, auth: 0, other: 0 }
      let finalMessages = 0
      for (let number = 0; number < 400; number++) {
        const random = randomOf(seed, number)
        // The handshake succeeds. All later messages are mutated, and some contain the client's nonce.
        const request = (call: { readonly api: string; readonly body: Buffer }): Promise<never> => {
          const nonce = /r=([^,]*)/.exec(call.body.toString())?.[1] ?? ''
          if (call.body.includes(',p=')) finalMessages++
          const first = Buffer.from(`r=${nonce},s=c29tZSBzYWx0,i=4096`)
          const message = random.chance(0.2) ? first : hostile(random, [first]).subarray(0, 0xffff)
          return Promise.resolve({
            ok: true,
            value: call.api === 'SaslHandshake' ? undefined : { bytes: prefixed(message), sessionMs: 0 },
          } as never)
        }
        const result = await authenticator(
          { request, login: request, versions: new Map() },
          { host: 'h', port: 1 },
          1_000,
        )
        outcomes[result.ok ? 'in' : result.failure.reason === 'auth' ? 'auth' : 'other']++
      }
      expect(outcomes.other).toBe(0)
      if (!mechanism.startsWith('SCRAM')) return
      expect(outcomes.auth).toBe(400)
      expect(finalMessages).toBeGreaterThan(50)
    },
  )
})
