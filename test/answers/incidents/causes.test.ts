import { describe, expect, it } from 'vitest'
import {
  bystanderRuleOf,
  symptomRuleOf,
  type BystanderRule,
  type SymptomRule,
} from '../../../src/answers/incidents/cause-rules.ts'
import type { IncidentRecord, ServerFailure } from '../../../src/answers/incidents/record.ts'
import { candidateCausesOf } from '../../../src/answers/incidents/candidate-causes.ts'
import { crash, fault, noWrites, notWriting, recordOf, span, stop, told } from './records.ts'

type Facts = Partial<IncidentRecord>
type Row = readonly [matches: Facts, butNot: string, differs: Facts]

const silent: Partial<ServerFailure> = {
  cause: 'unknown',
  hasEnded: false,
  givenUpAt: undefined,
  lastReason: 'timeout',
}
const crashed = { losses: [crash(2, 0, 60)] }
const zookeeper = crash(1, 0, 90, { kind: 'zookeeper', cause: 'unknown', givenUpAt: undefined })
const noQuorum = fault('quorum_lost', [], 0, 60)
const certificate = { ...fault('certificate_expired', [], 0, 90), subject: 'broker 2' }
const hidden = { losses: [crash(2, 0, 60, silent)], unconfirmed: [span(0, 60)] }

const signs: Readonly<Record<SymptomRule, Row>> = {
  brief: [
    { ...crashed, degraded: [notWriting(1, 30, 35)] },
    'one that lasts',
    { ...crashed, degraded: [notWriting(1, 30, 45)] },
  ],
  unspecific: [
    { ...crashed, faults: [fault('controller_down', [], 20, 50)] },
    'one that came first',
    { losses: [crash(2, 20, 60)], faults: [fault('controller_down', [], 0, 50)] },
  ],
  sameServer: [
    { faults: [fault('disk_failed', [2], 20, 90)], degraded: [notWriting(2, 0, 40)] },
    'one from before the last poll of the disks',
    { faults: [fault('disk_failed', [2], 35, 90)], degraded: [notWriting(2, 0, 40)] },
  ],
  failedRepeatedly: [
    { ...crashed, faults: [{ ...fault('restart_loop', [], 10, 200), subject: 'broker 2' }] },
    'another broker',
    { ...crashed, faults: [{ ...fault('restart_loop', [], 10, 200), subject: 'broker 3' }] },
  ],
  stillStarting: [
    { ...crashed, faults: [fault('session_expired', [2], 60, 120)] },
    'a session that is lost after the recovery',
    { ...crashed, faults: [fault('session_expired', [2], 70, 120)] },
  ],
  waitsForLostBroker: [
    { ...crashed, degraded: [notWriting(1, 0, 12)] },
    'a stall that outlasts the failover',
    { ...crashed, degraded: [notWriting(1, 0, 30)] },
  ],
  waitsForController: [
    { faults: [noQuorum], degraded: [notWriting(1, 20, 70)] },
    'a stall that outlasts the election',
    { faults: [noQuorum], degraded: [notWriting(1, 20, 120)] },
  ],
  lacksVoters: [
    { losses: [zookeeper], faults: [noQuorum] },
    'a broker that is no voter',
    { ...crashed, faults: [noQuorum] },
  ],
  outOfSight: [
    { ...hidden, faults: [noQuorum] },
    'a quorum that stays lost',
    { ...hidden, faults: [fault('quorum_lost', [], 0, 120)] },
  ],
  rejectedCertificate: [
    { faults: [certificate], degraded: [notWriting(1, 20, 70)] },
    "the exporter's own certificate",
    { faults: [{ ...certificate, kind: 'exporter_certificate' }], degraded: [notWriting(1, 20, 70)] },
  ],
  failsProbes: [
    { faults: [certificate], losses: [crash(2, 3, 90, silent)] },
    'a crash',
    { faults: [certificate], losses: [crash(2, 3, 90)] },
  ],
}

function signRulesIn(facts: Facts): readonly SymptomRule[] {
  const suspects = candidateCausesOf(recordOf([], facts))
  return suspects.flatMap((suspect) => suspects.flatMap((other) => symptomRuleOf(suspect, other) ?? []))
}

describe.each(Object.entries(signs))('the rule %s', (name, [matches, butNot, differs]) => {
  it('recognizes a symptom of another fault', () => expect(signRulesIn(matches)).toEqual([name]))
  it(`does not match ${butNot}`, () => expect(signRulesIn(differs)).toEqual([]))
})

it.each<[why: string, facts: Facts]>([
  ['a stall beside a broker that only the exporter misses', { ...hidden, degraded: [notWriting(1, 20, 50)] }],
  ['a broken link between two other brokers', { ...crashed, faults: [fault('link_broken', [1, 3], 0, 12)] }],
  ['a controller that stays down after the recovery', { ...crashed, faults: [fault('controller_down', [], 20, 200)] }],
  ['a stall that outlasts a rejected certificate', { faults: [certificate], degraded: [notWriting(1, 20, 200)] }],
])('no rule hides %s', (_, facts) => expect(signRulesIn(facts)).toEqual([]))

describe('an unresponsive broker whose failure is confirmed', () => {
  const isolated = { ...notWriting(1, 0, 12), reason: 'isolated' } as const
  const rulesFor = (degraded: IncidentRecord['degraded'][number], more: Partial<ServerFailure> = {}) =>
    signRulesIn({ losses: [crash(2, 0, 60, { ...silent, confirmation: 'confirmed', ...more })], degraded: [degraded] })

  it('does not explain the stuck replicas of another broker', () => expect(rulesFor(isolated)).toEqual([]))

  it('explains them if they end when Kafka drops it', () =>
    expect(rulesFor(isolated, { givenUpAt: isolated.until })).toEqual(['waitsForLostBroker']))

  it('explains writes that wait', () => expect(rulesFor(notWriting(1, 0, 12))).toEqual(['waitsForLostBroker']))
})

const olderAddress = { ...fault('address_wrong', [3], 0, 300), isOlder: true }

const bystanders: Readonly<Record<BystanderRule, Row>> = {
  onlyOurs: [hidden, 'a broker that Kafka dropped', { losses: [crash(2, 0, 60, { ...silent, givenUpAt: 9_000 })] }],
  notNeeded: [
    { losses: [stop(4, 0, 60, { isRemoved: true })] },
    'a removal that left partitions offline',
    { losses: [stop(4, 0, 60, { isRemoved: true, leaderless: 1 })] },
  ],
  older: [
    { ...crashed, faults: [olderAddress] },
    'a fault that the exporter found at its start',
    { ...crashed, faults: [olderAddress], isStartSeen: false },
  ],
  finishedRestart: [
    { losses: [stop(1, 0, 20), crash(2, 30, 60)] },
    'a restart that the failure overlapped',
    { losses: [stop(1, 0, 40), crash(2, 30, 60)] },
  ],
}

function bystanderRulesIn(facts: Facts): readonly BystanderRule[] {
  const record = recordOf([], facts)
  const suspects = candidateCausesOf(record)
  return suspects.flatMap((suspect) => bystanderRuleOf(suspect, suspects, record) ?? [])
}

describe.each(Object.entries(bystanders))('the rule %s', (name, [matches, butNot, differs]) => {
  it('recognizes a fault that is unrelated to the impact', () => expect(bystanderRulesIn(matches)).toEqual([name]))
  it(`does not match ${butNot}`, () => expect(bystanderRulesIn(differs)).toEqual([]))
})

it.each<[why: string, facts: Facts, title: string, opening: string]>([
  [
    'a later fault of the same broker',
    { degraded: [notWriting(3, 0, 40)], losses: [crash(3, 40, 90)] },
    'Broker 3 was not writing; then broker 3 crashed',
    'It began when',
  ],
  [
    'a disk that was found within a poll of a crash',
    { ...crashed, faults: [fault('disk_failed', [1], 12, 90)] },
    'Broker 2 crashed; a log directory of broker 1 failed (order not known)',
    'Which fault came first is not known',
  ],
  [
    'a disk whose replicas left their ISRs after the crash',
    { ...crashed, faults: [fault('disk_failed', [1], 12, 90)], demotions: [11_000] },
    'Broker 2 crashed; then a log directory of broker 1 failed',
    'It began when',
  ],
  [
    'a setting that was read long after a crash',
    { ...crashed, faults: [fault('min_isr_raised', [], 40, 90)] },
    'Broker 2 crashed; then a change put min.insync.replicas of several topics above the replication factor',
    'It began when',
  ],
  [
    'replication that stays broken after a disk has failed',
    { faults: [fault('disk_failed', [1], 0, 90)], degraded: [{ ...notWriting(1, 5, 90), reason: 'not_replicating' }] },
    'A log directory of broker 1 failed; then broker 1 was not replicating',
    'It began when',
  ],
  ['no fault', {}, 'Partitions took no writes: cause not known', 'The cause is not known'],
])('orders faults only as far as the polls show their order: %s', (_, facts, title, opening) => {
  const incident = told([noWrites(0, 9)], facts)
  expect([incident.title, incident.summary.cause.slice(0, opening.length)]).toEqual([title, opening])
})
