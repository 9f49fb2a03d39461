/** When each page of an outage ends in Prometheus, given what is known about its fault. */
import { expect, it } from 'vitest'
import type { AlertDecision } from '../../../../src/engine/tracking/alert-lifecycle/alert-decision.ts'
import { noDecisions } from '../../../../src/engine/tracking/alert-lifecycle/decisions.ts'
import { withPagesEndingTogether } from '../../../../src/engine/tracking/alert-lifecycle/outage-pages.ts'
import type { AlertName } from '../../../../src/engine/tracking/faults/alerts.ts'

/**
 * The characters of a timeline. Each gives what is known about a fault, and the decision that the fault would get on
 * its own. With `l` the fault is over but its alert still fires. With `r` the fault has been over for 75 s.
 */
const phases = {
  '#': { holds: true, state: 'firing' },
  p: { holds: true, state: 'pending' },
  '?': { holds: undefined, state: undefined },
  '.': { holds: false, state: 'inactive' },
  l: { holds: false, state: 'firing' },
  r: { holds: false, state: 'inactive', endsAt: 1 },
} as const
const signs = { firing: '#', pending: 'p', inactive: '.' } as const

type Timelines = Partial<Record<AlertName, string>>

/**
 * Returns the resulting timeline of each alert. An input timeline has one character of `phases` for each step. A result
 * has one character of `signs` for each step, or "?" if there is no decision.
 */
function decided(timelines: Timelines): readonly string[] {
  const entries = Object.entries(timelines) as [AlertName, string][]
  let { openPages } = noDecisions
  const results = entries.map((): string[] => [])
  for (let step = 0; step < (entries[0]?.[1].length ?? 0); step++) {
    const now = entries.map(([name, line]) => ({ name, labels: {}, ...phases[line[step] as keyof typeof phases] }))
    const alerts = now.map((each) => ({ ...each, since: 0, startsAt: 0 }))
    const known = now.flatMap(({ name, labels, state }): readonly AlertDecision[] =>
      state === undefined ? [] : [{ name, labels, state, agreement: 'any', isPlanned: false }],
    )
    const next = withPagesEndingTogether({ ...noDecisions, known, alerts: { any: alerts, all: [] }, openPages })
    openPages = next.openPages
    for (const [index, [name]] of entries.entries()) {
      const state = next.known.find((decision) => decision.name === name)?.state
      results[index]?.push(state === undefined ? '?' : signs[state])
    }
  }
  return results.map((line) => line.join(''))
}

const stall = 'KafkaAcksAllWritesStalled'
const leaders = 'KafkaPartitionLeadersUnreachable'
const groups = 'KafkaConsumerGroupsStalled'
const quorum = 'KafkaQuorumLost'

it.each<[string, Timelines, readonly string[]]>([
  ['a page waits for the last one', { [leaders]: '#...', [groups]: '###.' }, ['###.', '###.']],
  ['it waits for an unknown fault, too', { [leaders]: '#...', [groups]: '#??.' }, ['###.', '#??.']],
  ['it waits after it was unknown itself', { [leaders]: '#?..', [groups]: '###.' }, ['#?#.', '###.']],
  ['it waits for a fault that has returned', { [leaders]: '#...', [groups]: '##p.' }, ['###.', '##p.']],
  ['it waits only until its alert has resolved', { [leaders]: '#.rr', [groups]: '####' }, ['##..', '####']],
  ['it does not fire again for a later page', { [leaders]: '#...', [groups]: '..##' }, ['#...', '..##']],
  ['nor after it was unknown', { [leaders]: '#.?.', [groups]: '..##' }, ['#.?.', '..##']],
  ['it does not wait for a page that has ended', { [leaders]: '..#.', [groups]: '#.pp' }, ['..#.', '#.pp']],
  ['it does not wait for an urgent alert', { [leaders]: '#.', [quorum]: '##' }, ['#.', '##']],
  ['an urgent alert does not wait', { [quorum]: '#.', [leaders]: '##' }, ['#.', '##']],
  ['an unstable quorum still lingers', { [quorum]: '#ll', [leaders]: '#..' }, ['###', '#..']],
  ['a stall ends with the outage, and stays so', { [stall]: '#lll', [leaders]: '##.r' }, ['##..', '##..']],
  ['it also ends with an urgent alert', { [stall]: '##l', [quorum]: '#..' }, ['##.', '#..']],
  ['it fires again if it returns', { [stall]: '#l#l', [leaders]: '#.rr' }, ['#.##', '#...']],
  ['a stall that lasts keeps firing', { [stall]: '#?##', [leaders]: '#.rr' }, ['#?##', '##..']],
  ['a stall on its own lingers', { [stall]: '#ll#lr' }, ['#####.']],
  ['the end of a warning does not end it', { [stall]: '#ll', KafkaBrokerDown: '#..' }, ['###', '#..']],
  ['a page does not wait for a data loss', { [leaders]: '#.', KafkaCanaryRecordsLost: '##' }, ['#.', '##']],
  ["an untimed fault's page still lingers", { KafkaLogDirOffline: '#ll', [leaders]: '#..' }, ['###', '#..']],
])('%s', (_, timelines, expected) => {
  expect(decided(timelines)).toEqual(expected)
})
