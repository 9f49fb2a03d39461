import { expect, it } from 'vitest'
import { fingerprintOf } from '../../../../src/collect/sources/zookeeper/sessions.ts'
import { refused, seen, upWith, viewOf } from '../../../support/views.ts'

it('the fingerprint changes when a broker goes down that responded only at an unadvertised address', () => {
  const knownBrokers = new Map([[1, { address: { host: 'inside', port: 9092 }, lastListedAt: 0 }]])
  const fingerprintWith = (forwarded: ReturnType<typeof upWith>): string => {
    const targets = new Map([
      ['inside:9092', refused],
      ['localhost:19092', forwarded],
    ])
    return fingerprintOf(viewOf({ knownBrokers, liveness: seen({ targets, cluster: 'abc' }) }))
  }
  expect(fingerprintWith(upWith({ brokerId: 1 }))).not.toBe(fingerprintWith(refused))
})
