import { describe, expect, it } from 'vitest'
import { BEHIND, LOST, type Case } from '../../../testbed/consumers/case.ts'
import { CASES, SHORT_CASES } from '../../../testbed/consumers/cases/index.ts'
import { losesCoordinator } from '../../../testbed/consumers/failover.ts'
import { judgeCase } from '../../../testbed/consumers/judge.ts'
import type { Sample } from '../../../testbed/consumers/record.ts'
import { Truth } from '../../../testbed/consumers/truth.ts'

describe('the cases of the consumer trial', () => {
  it('have unique groups', () => expect(new Set(CASES.map(({ group }) => group)).size).toBe(CASES.length))

  it('kill the coordinator of the groups that are named for it', () => {
    const groups = CASES.map(({ group }) => group).filter((group) => group.startsWith('failover-'))
    expect(groups.map(losesCoordinator)).toEqual([true, true])
  })

  it('use every client in the short trial', () => {
    expect(new Set(SHORT_CASES.map(({ client }) => client))).toEqual(new Set(CASES.map(({ client }) => client)))
  })
})

describe('the ground truth', () => {
  function afterTenWrites(): Truth {
    const truth = new Truth()
    for (let id = 0; id < 10; id++)
      truth.take({ type: 'wrote', group: 'g', id, partition: 't-0', offset: id }, id * 1_000)
    return truth
  }

  it('counts as skipped only what the consumer has passed, and a repeated record once', () => {
    const truth = afterTenWrites()
    for (const id of [1, 2, 2, 6]) truth.take({ type: 'read', id }, 10_000)
    expect(truth.of('g', 10_000)).toMatchObject({ read: 3, skipped: 3 })
  })

  it('keeps the lag when the offsets expire', () => {
    const truth = afterTenWrites()
    truth.take({ type: 'commits', group: 'g', offsets: { 't-0': 4 } }, 10_000)
    truth.take({ type: 'commits', group: 'g', offsets: {} }, 20_000)
    expect(truth.of('g', 30_000)).toMatchObject({
      lagSeconds: 26,
      offsets: { 't-0': { committed: undefined, end: 10 } },
    })
  })
})

describe('the judge', () => {
  const healthy: Case = { group: 'g', client: 'classic', truth: '', setUp: [] }
  const stuck: Case = { ...healthy, phases: [[0, 'stuck']], partition: 1, alert: { name: BEHIND, within: 90 } }
  const recovers: Case = { ...stuck, alert: { name: BEHIND, resolvesAfter: 100 } }
  const loses: Case = { ...stuck, alert: { name: LOST } }
  const ambiguous: Case = { ...stuck, says: { stuck: /checkpoint/ } }
  const DIAGNOSES: Record<string, string> = { k: 'keeping_up', s: 'stuck', t: 'too_slow', u: 'unknown' }

  /**
   * Builds a trial's result. `letters` has one diagnosis for every 20 s. A capital letter means that the alert fires.
   */
  function resultOf(
    played: Case,
    letters: string,
    {
      team = 'team-g',
      offset = 7,
      skipped = 0,
      counted = 0,
      isRuled = true,
      killedAt = Infinity,
      resetAt = Infinity,
      advice = '',
      cause = undefined as string | undefined,
      offersSkip = false,
    },
  ) {
    const samples = letters.split('').map((letter, index): Sample => {
      const alerts = letter in DIAGNOSES ? [] : [{ alertname: played.alert?.name ?? BEHIND, team }]
      const partition = { topic: 'g-in', partition: 1, offset, member: 'g-a' }
      const diagnosis = DIAGNOSES[letter.toLowerCase()] ?? ''
      return {
        at: index * 20,
        truth: { read: 7, skipped, lagSeconds: index * 20, offsets: { 'g-in-1': { committed: 7, end: 9 } } },
        answer: { id: 'g', diagnosis, cause, level: '', text: '', advice, partition, skippedRecords: counted },
        offersSkip,
        skippedTotal: index * 20 < resetAt ? counted : 0,
        webhook: alerts,
        prometheus: isRuled ? alerts : [],
      }
    })
    return judgeCase(played, { isShort: false, killedAt, samples: { g: samples } }).result
  }

  it.each([
    ['a healthy group, unknown at the start', 'right', healthy, 'ukkk', {}],
    ['a healthy group, unknown later', 'silent', healthy, 'kkuk', {}],
    ['a passing false diagnosis', 'wrong', healthy, 'kksk', {}],
    ['a passing false alert', 'wrong', healthy, 'kkKk', {}],
    ['invented skipped records', 'wrong', healthy, 'kkkk', { counted: 1 }],
    ['a fault that is found in time', 'right', stuck, 'kkssSSS', {}],
    ['a diagnosis that never comes', 'wrong', stuck, 'kkkkKKK', {}],
    ['a diagnosis that flaps', 'wrong', stuck, 'kkssSKS', {}],
    ['another cause at first', 'wrong', stuck, 'kktsSSS', {}],
    ['an early alert', 'wrong', stuck, 'kkSSSSS', {}],
    ['a late alert', 'silent', stuck, 'kksssSS', {}],
    ['an alert on one path only', 'silent', stuck, 'kkssSSS', { isRuled: false }],
    ['a false all-clear', 'wrong', stuck, 'kkssSsS', {}],
    ["another team's label", 'wrong', stuck, 'kkssSSS', { team: 'x' }],
    ['another offset', 'wrong', stuck, 'kkssSSS', { offset: 8 }],
    ['clients that stay within the limit', 'not played', stuck, 'kks', {}],
    ['an alert that resolves after the recovery', 'right', recovers, 'kkssSSs', {}],
    ['an alert that outlasts the recovery', 'wrong', recovers, 'kkssSSS', {}],
    ['a fair count of skipped records', 'right', loses, 'kSS', { skipped: 100, counted: 80 }],
    ['a tenth of the skipped records', 'silent', loses, 'kSS', { skipped: 100, counted: 10 }],
    ['a counter that falls', 'wrong', loses, 'kSS', { skipped: 100, counted: 80, resetAt: 40 }],
    ['no diagnosis during a failover', 'right', stuck, 'kkssSUS', { killedAt: 90 }],
    ['no diagnosis after a failover', 'silent', stuck, 'kkssSUU', { killedAt: 90 }],
    ['another diagnosis during a failover', 'wrong', stuck, 'kkssSKS', { killedAt: 90 }],
    ['a command that skips a record of a healthy group', 'wrong', healthy, 'kkkk', { offersSkip: true }],
    ['a command that skips a record of a stuck group', 'wrong', stuck, 'kkssSSS', { offersSkip: true }],
    ['a text that names the other truth', 'right', ambiguous, 'kkssSSS', { advice: 'Or a checkpoint.' }],
    ['a cause without evidence', 'wrong', stuck, 'kkssSSS', { cause: 'application' }],
    ['a text that leaves it out', 'silent', ambiguous, 'kkssSSS', {}],
  ])('%s: %s', (_reason, result, played, letters, changes) => {
    expect(resultOf(played, letters, changes)).toBe(result)
  })
})
