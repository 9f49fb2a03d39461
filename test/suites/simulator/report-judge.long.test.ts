/** Falsifies a true report, to show that the judge objects to each kind of falsehood and to nothing else. */
import { describe, expect, it } from 'vitest'
import type { Cause, Ending, Incident } from '../../../src/model/records/incident.ts'
import { checkFaults } from '../../../testbed/simulator/invariants/causes.ts'
import { checkEnding } from '../../../testbed/simulator/invariants/ending.ts'
import type { Objection } from '../../../testbed/simulator/invariants/invariant.ts'
import { reportsSurviveRestart } from '../../../testbed/simulator/invariants/restart.ts'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'
import type { Story } from '../../../testbed/simulator/story.ts'
import { Tally } from '../../../testbed/simulator/tally.ts'
import type { Truth } from '../../../testbed/simulator/truth.ts'

const { play } = await importOnWire<typeof Suite>('suite.ts')

const threeFailures: Story = {
  setup: { mode: 'kraft', brokers: 4, topics: [{ name: 'a', replicas: '124 234', minIsr: 1 }], shortTimeouts: true },
  acts: [
    { after: 6, do: 'kill', broker: 1 },
    { after: 1, do: 'kill-voter', voter: 1 },
    { after: 12, do: 'pause', broker: 3 },
    { after: 16, do: 'heal' },
    { after: 14, do: 'wait' },
  ],
}

async function played(story: Story): Promise<readonly [Truth, Incident]> {
  let last: readonly [Truth, Incident | undefined] | undefined
  await play(story, { sample: (truth, exporter) => void (last = [truth, exporter.incidents()[0]]) })
  if (last?.[1] === undefined) throw new Error('the story has no incident')
  return [last[0], last[1]]
}

const [truth, report] = await played(threeFailures)
const kindsOf = (objections: Iterable<Objection>): string[] => Array.from(objections, ([kind]) => kind)

describe('the faults of a report', () => {
  const cause = (kind: string, id: string, server: 'broker' | 'controller' = 'broker'): Cause => ({
    kind,
    at: report.from,
    servers: [{ kind: server, id }],
    text: '',
  })
  const [crash, voter, hang] = [cause('crash', '1'), cause('down', '101', 'controller'), cause('hung', '3')]

  it.each<[string, Cause[], string[]]>([
    ['all faults in order', [crash, voter, hang], []],
    ['an order that the polls could not show', [voter, crash, hang], []],
    ['a later fault first', [hang, crash, voter], ['wrong first cause']],
    [
      'a healthy broker first',
      [cause('crash', '2'), crash, voter, hang],
      ['wrong first cause', 'invented fault (crash)'],
    ],
    ['no cause first', [{ ...crash, kind: 'unknown', servers: [] }, crash, voter, hang], ['no first cause']],
    ['a quorum that was never lost', [crash, voter, hang, cause('quorum_lost', '1')], ['invented fault (quorum_lost)']],
    ['a fault left out', [crash, voter], ['missing fault (pause)']],
    ['a symptom for a fault', [crash, voter, cause('not_replicating', '3')], ['missing fault (pause)']],
    ['a hang without its kind', [crash, voter, cause('down', '3')], ['vague kind of loss (pause)']],
    ['a crash without its kind', [cause('down', '1'), voter, hang], ['vague kind of loss (kill)']],
  ])('%s', (_, causes, expected) => {
    expect(kindsOf(checkFaults(truth, { ...report, causes, servers: [] }))).toEqual(expected)
  })
})

it.each<[why: string, hung: number[], seconds: number, canary: boolean, isAccepted: boolean]>([
  ['two disks hang briefly', [2, 3], 13, false, true],
  ['the canary shows them', [2, 3], 13, true, false],
  ['they hang until a disk poll shows them', [2, 3], 50, false, false],
  ['one disk hangs', [2], 13, false, false],
])('a report blames the leader of hung followers: %s', async (_, hung, seconds, canary, isAccepted) => {
  const [truth, report] = await played({
    setup: { mode: 'kraft', brokers: 3, topics: [{ name: 'a', replicas: '123 132', minIsr: 1 }], canary },
    acts: [
      { after: 6, do: 'wait' },
      ...hung.map((broker) => ({ after: 0, do: 'hang-disk' as const, broker })),
      { after: seconds, do: 'wait' },
    ],
  })
  const cause: Cause = { kind: 'not_fetched_from', at: report.from, servers: [{ kind: 'broker', id: '1' }], text: '' }
  const objections = kindsOf(checkFaults(truth, { ...report, causes: [cause], servers: [] }))
  expect(objections.includes('invented fault (not_fetched_from)')).toBe(!isAccepted)
})

describe('the ending of a report', () => {
  it.each<[Ending['kind'], string, number, boolean]>([
    ['failover', '', 20, true],
    ['failover', '', -2, false],
    ['server_back', 'brokers 1 and 3 were back', 35, true],
    ['server_back', 'brokers 1 and 3 were back', 20, false],
    ['server_back', 'brokers 1 and 2 were back', 35, false],
    ['server_stopped', 'broker 3 was stopped', 35, false],
    ['server_removed', 'broker 1 was removed', 35, false],
    ['fault_cleared', 'broker 2 worked normally again', 35, false],
    ['quorum_back', '', 35, false],
    ['unclean_election', '', 35, false],
  ])('%s "%s" after %i s is %s', (kind, text, seconds, isTrue) => {
    const ending = { kind, text, at: report.from + seconds * 1_000 }
    expect(kindsOf(checkEnding(truth, { ...report, ending }))).toEqual(isTrue ? [] : [`invented ending (${kind})`])
  })
})

it.each<[string, Incident[], number]>([
  ['is the same', [{ ...report, isProvisional: !report.isProvisional }], 0],
  ['has another title', [{ ...report, title: '' }], 1],
  ['is gone', [], 1],
])('a finished report that %s after a restart', (_, after, objections) => {
  expect([...reportsSurviveRestart({ before: [report], after })]).toHaveLength(objections)
})

it('counts a story once in each class of violation', () => {
  const tally = new Tally()
  const add = (...signatures: string[]): void => tally.add(signatures.map((signature) => ({ signature })))
  add('4: serving while writes fail (stalled)', '8: no alert while writes fail (stalled)', '9: wrong first cause')
  add('10: an incident wrongly says: stopped cleanly', '11: a restart changes a report')
  add('1: the stop loses the quorum', '10: the journal (partitions_writable) wrongly says: no write fails visibly')
  expect(tally.text).toBe('Stories by violation: wrong yes 1, false all-clear 2, wrong first cause 1, other 1.')
})
