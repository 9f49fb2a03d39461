import { describe, expect, it } from 'vitest'
import { UnansweredRequests, type AskedBroker } from '../../../src/collect/sources/unanswered-requests.ts'

const minute = 60_000
const broker = (text: string, returnedAt?: number): AskedBroker => ({ text, returnedAt })
const all = ['a', 'b', 'c'].map((text) => broker(text))

function askable(unanswered: UnansweredRequests, now: number, brokers = all): string {
  return unanswered
    .askable(brokers, now)
    .map(({ text }) => text)
    .join('')
}

/** The first request failed at time 0, and each further request five minutes later. */
function waitingFor(...texts: readonly string[]): UnansweredRequests {
  const unanswered = new UnansweredRequests()
  texts.forEach((text, i) => unanswered.add(broker(text), i * 5 * minute, false))
  return unanswered
}

describe('a broker that has not responded', () => {
  it('gets no second request, and no other broker gets one for five minutes', () => {
    expect(askable(new UnansweredRequests(), 0)).toBe('abc')
    const unanswered = waitingFor('a')
    expect([5 * minute - 1, 5 * minute, 600 * minute].map((now) => askable(unanswered, now))).toEqual(['', 'bc', 'bc'])
    unanswered.answered('a')
    expect(askable(unanswered, 1)).toBe('abc')
  })

  it('delays the others only until one of them has responded', () => {
    const unanswered = waitingFor('a', 'b')
    expect([askable(unanswered, 10 * minute - 1), unanswered.waitingSince]).toEqual(['', 0])
    unanswered.answered('a')
    expect([askable(unanswered, 6 * minute), unanswered.waitingSince]).toEqual(['ac', 5 * minute])
  })

  it('still has a blocked thread after it was paused', () => {
    expect(askable(waitingFor('a'), 40_000, [broker('a', 30_000), ...all.slice(1)])).toBe('')
  })

  it('may be queried immediately after a restart, shown by a closed connection and its return', () => {
    const unanswered = waitingFor('a')
    unanswered.connectionClosed('a')
    expect([askable(unanswered, 10_000), unanswered.waitingSince]).toEqual(['', undefined])
    expect(askable(unanswered, 20_000, [broker('a', 15_000), ...all.slice(1)])).toBe('abc')
  })

  it('delays no other broker while it is down, or once it is no longer a known broker', () => {
    expect(askable(waitingFor('a'), 1_000, all.slice(1))).toBe('bc')
    const unanswered = waitingFor('a')
    unanswered.keep(new Set(['b']))
    expect(askable(unanswered, 1_000)).toBe('abc')
  })

  it('is retried after ten minutes, then after twenty, if its connection has closed', () => {
    const unanswered = new UnansweredRequests()
    const at = (...minutes: readonly number[]) => minutes.map((now) => askable(unanswered, now * minute, [broker('a')]))
    unanswered.add(broker('a'), 0, true)
    expect(at(9.99, 10)).toEqual(['', 'a'])
    unanswered.add(broker('a'), 10 * minute, true)
    expect(at(29, 30)).toEqual(['', 'a'])
    unanswered.add(broker('a'), 30 * minute, true)
    expect(at(49, 50)).toEqual(['', 'a'])
  })
})
