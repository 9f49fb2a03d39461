import { expect, it } from 'vitest'
import { endingOf } from '../../../src/answers/incidents/ending.ts'
import type { IncidentRecord } from '../../../src/answers/incidents/record.ts'
import type { Ending } from '../../../src/model/records/incident.ts'
import { crash, fault, noWrites, notWriting, recordOf, span, stop, told } from './records.ts'

const stalled = { degraded: [notWriting(3, 0, 200)] }

// The impact lasts from 0 to 60 s.
it.each<[why: string, facts: Partial<IncidentRecord>, kind: Ending['kind'], text: string]>([
  [
    'an unclean election',
    { uncleanAt: 59_000 },
    'unclean_election',
    'an unclean election made an out-of-sync replica the leader',
  ],
  ['an unclean election long before', { uncleanAt: 20_000 }, 'unknown', ''],
  [
    'a restored setting, beside a restart',
    { faults: [fault('min_isr_raised', [], 0, 60)], losses: [stop(1, 40, 59)] },
    'fault_cleared',
    'min.insync.replicas no longer exceeded the replication factor',
  ],
  [
    'a voter that restores the quorum',
    { faults: [fault('quorum_lost', [2], 0, 52)], losses: [crash(2, 0, 52)] },
    'quorum_back',
    'broker 2 was running again and the quorum was restored',
  ],
  ['a quorum that returns later', { faults: [fault('quorum_lost', [], 0, 66)] }, 'unknown', ''],
  [
    'an expired session',
    { losses: [crash(2, 0, 200, { givenUpAt: 60_000 })] },
    'failover',
    'Kafka failed over from broker 2 to the rest of the cluster',
  ],
  [
    'the kill of a stalling broker',
    { degraded: [notWriting(3, 0, 51)], losses: [crash(3, 51, 200)] },
    'server_stopped',
    'broker 3 exited and other brokers took over',
  ],
  [
    'one of two brokers returns',
    { losses: [crash(1, 0, 59), crash(2, 0, 66)] },
    'server_back',
    'broker 1 was running again',
  ],
  [
    'a broker that had to catch up',
    { losses: [crash(1, 0, 20, { overAt: 60_000 })] },
    'server_back',
    'broker 1 was running again',
  ],
  ['a broker that was in sync long before', { losses: [crash(1, 0, 20)] }, 'unknown', ''],
  [
    'a shrunk ISR',
    { ...stalled, demotions: [60_000] },
    'failover',
    'Kafka moved leaders or removed replicas from the ISR',
  ],
  ['a symptom that is gone', { degraded: [notWriting(3, 0, 62)] }, 'fault_cleared', 'broker 3 worked normally again'],
  [
    'a symptom that is gone with its broker',
    { degraded: [notWriting(3, 0, 66)], losses: [crash(3, 66, 200)] },
    'unknown',
    '',
  ],
  [
    'a broker that was only out of reach',
    { losses: [crash(1, 0, 59, { cause: 'unknown', hasEnded: false, givenUpAt: undefined })] },
    'unknown',
    '',
  ],
  ['no change', stalled, 'unknown', ''],
  [
    'a gap',
    { losses: [crash(1, 0, 59)], gaps: [span(50, 70)] },
    'unknown',
    'the exporter could not observe the cluster',
  ],
])('the ending after %s', (_, facts, kind, text) => {
  expect(endingOf(recordOf([noWrites(0, 60)], facts), 300_000, false)).toMatchObject({ kind, text })
})

const hidden = crash(5, 100, 104, { cause: 'unknown', hasEnded: false, givenUpAt: undefined, lastReason: 'timeout' })

it.each<[why: string, losses: IncidentRecord['losses'], kind: Ending['kind'], text: string]>([
  ['alone', [hidden], 'unknown', 'nothing confirmed that broker 5 was down'],
  ['beside a crash', [crash(1, 0, 200), hidden], 'server_back', 'broker 1 was back and in sync'],
])('a broker that only the exporter could not reach is not said to be back: %s', (_, losses, kind, text) => {
  const record = recordOf([], { losses, unconfirmed: [span(100, 104)] })
  expect(endingOf(record, 300_000, false)).toMatchObject({ kind, text })
})

it('reports an overload without naming a cause or singling out a broker', () => {
  const degraded = [90, 70, 85].map((until, i) => ({ ...notWriting(i + 1, 0, until), reason: 'slow' as const }))
  expect(told([], { degraded }).summary).toMatchObject({
    cause: 'Why brokers 1, 2 and 3 were slow is not known.',
    end: 'It ended when brokers 1, 2 and 3 worked normally again.',
  })
})
