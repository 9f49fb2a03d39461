import { describe, expect, it } from 'vitest'
import { falseAlarms, phaseDelays, wrongPhases, type Sample } from '../../../testbed/migration/judge.ts'

describe('the phase', () => {
  // One character a second. A dash is no state.
  const stateOf = (letter: string | undefined) => (letter === '-' ? undefined : letter)
  const samplesOf = (truths: string, reports: string): Sample[] =>
    Array.from(truths, (truth, second) => ({
      at: second * 1_000,
      truth: stateOf(truth),
      reported: stateOf(reports[second]),
      problems: [],
    }))

  it.each([
    ['is late until the exporter agrees', 'aabbb', 'aaaab', { a: 0, b: 2_000 }],
    ['is late if it is never reported', 'aaaa', '----', { a: 3_000 }],
    ['is late again in a relapse', 'aaaaaa', '-abbba', { a: 3_000 }],
    ['is not late without an active controller', 'a---a', 'abbba', { a: 0 }],
  ])('%s', (_, truths, reports, delays) => {
    expect(Object.fromEntries(phaseDelays(samplesOf(truths, reports)))).toEqual(delays)
  })

  it.each([
    ['may be behind, ahead or unknown', 'aaabbb', 'a-baab', []],
    ['must not change while the state stays', 'aaaab', 'aacab', ['reported c in a']],
  ])('%s', (_, truths, reports, wrong) => expect(wrongPhases(samplesOf(truths, reports))).toEqual(wrong))
})

describe('false alarms of a migration', () => {
  const faults = [{ names: ['leftover_znode'], from: 10_000, until: 20_000 }]
  const alert = (seconds: number, status: 'firing' | 'resolved' = 'firing', problem = 'leftover_znode') => ({
    at: seconds * 1_000,
    status,
    labels: { alertname: 'KafkaMigrationUnsafe', problem },
  })

  it.each([
    ['an alert during its fault, and repeated later', [alert(15), alert(60)], []],
    ['an alert before its fault', [alert(5)], ['false alert leftover_znode']],
    ['an alert that fires again', [alert(15), alert(50, 'resolved'), alert(60)], ['false alert leftover_znode']],
    ['an alert for another problem', [alert(15, 'firing', 'finalized_early')], ['false alert finalized_early']],
  ])('%s', (_, alerts, found) => {
    expect(falseAlarms([], alerts, faults)).toEqual(found)
  })

  it('a problem that is still reported long after its repair is a false alarm', () => {
    const sample = { truth: undefined, reported: undefined, problems: ['leftover_znode'] }
    expect(falseAlarms([{ ...sample, at: 25_000 }], [], faults)).toEqual([])
    expect(falseAlarms([{ ...sample, at: 31_000 }], [], faults)).toEqual(['false problem leftover_znode'])
  })
})
