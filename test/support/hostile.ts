import { expect } from 'vitest'
import type { Result } from '../../src/model/helpers/result.ts'
import { failureOf } from './results.ts'

const hugeNumbers = [
  [0x7f, 0xff, 0xff, 0xff],
  [0xff, 0xff, 0xff, 0xff, 0x0f],
  [0x80, 0x00, 0x00, 0x00],
  [0xff, 0xff, 0xff, 0xff, 0x7f],
  [0x00, 0xff, 0xff, 0xff],
]

/**
 * Asserts that every truncation of `reply` is a `protocol` failure, and that a huge number at any position never makes
 * `decode` throw.
 */
export function expectRejectsBadLengths(decode: (reply: Buffer) => Result<unknown>, reply: Buffer): void {
  expect(decode(reply).ok).toBe(true)
  for (let length = 0; length < reply.length; length++) {
    expect([length, failureOf(decode(reply.subarray(0, length))).reason]).toEqual([length, 'protocol'])
  }
  for (let at = 0; at < reply.length; at++) {
    for (const bytes of hugeNumbers) {
      const copy = Buffer.from(reply)
      copy.set(bytes.slice(0, reply.length - at), at)
      const result = decode(copy)
      if (!result.ok) expect(result.failure.reason).toBe('protocol')
    }
  }
}
