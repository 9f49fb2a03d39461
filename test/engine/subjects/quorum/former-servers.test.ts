import { expect, it } from 'vitest'
import { maxFormerServers, withoutLongGone } from '../../../../src/model/facts/former-servers.ts'
import type { QuorumAnswer } from '../../../../src/model/facts/kraft.ts'
import { nextKraft, type KraftMemory } from '../../../../src/engine/subjects/quorum/kraft.ts'

const many = Array.from({ length: 3 * maxFormerServers }, (_, i) => `pod-${i}:9093`)

it('keeps every current server, and the latest of the former ones', () => {
  expect(withoutLongGone(many, () => true)).toEqual(many)
  expect(withoutLongGone(many, (each) => each === many[0])).toEqual([many[0], ...many.slice(-maxFormerServers)])
})

it('forgets the old addresses of a controller, but not a listed one that once responded', () => {
  let memory: KraftMemory | undefined
  for (const [i, address] of many.entries()) {
    const controllers = new Map<string, QuorumAnswer>([
      ['fixed:9093', i === 0 ? { kind: 'not_leader' } : { kind: 'refused', detail: '' }],
      [address, { kind: 'not_leader' }],
    ])
    memory = nextKraft(memory, { controllers }, true, i)
  }
  expect(memory?.answered).toEqual(new Set(['fixed:9093', ...many.slice(-maxFormerServers - 1)]))
})
