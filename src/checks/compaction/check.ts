/** Warns when a replica of a compacted topic is no longer compacted. */
import type { Check, CheckFault } from '../check.ts'
import { memory } from './memory.ts'
import { compactionText, coverageText } from './text.ts'
import {
  type CompactionStop,
  compactionStops,
  subjectOf,
  compactionStopped,
  isCompactionWorking,
  compactionCoverage,
} from './verdict.ts'
import { providerAdvice } from '../../wording/sentences.ts'

const stopped = {
  detect: compactionStopped,
  forecasts: { resource: 'compaction', coverage: (situation) => coverageText(compactionCoverage(situation)) },
  severity: 'warning',
  forStop: { harmless: 'the replica is complete and in sync, and a restart may be the repair' },
  withoutBrokers: true,
  shows: 'text',
  text: compactionText,
  managedAdvice: providerAdvice,
  alert: {
    name: 'KafkaCompactionStopped',
    summary: 'A replica of a compacted topic is no longer compacted, and keeps growing.',
    severity: 'warning',
    component: 'kafka',
    agreement: 'any',
    forMs: 60_000,
    isOver: isCompactionWorking,
    ifUnknown: { isObservable: ({ view }) => view.disks?.value.sizes !== undefined },
    when: 'the log cleaner has marked a partition uncleanable or died, or a growing replica has been far larger than its peers for an hour',
    title: () => 'stopped compaction',
    otherwise: "Search the brokers' logs for errors of kafka-log-cleaner-thread.",
  },
} as const satisfies CheckFault<CompactionStop>

export const compaction = {
  memory,
  faults: { compaction_stopped: stopped },
  series: [
    {
      name: 'kafka_ha_compaction_stopped',
      help: '1 for a replica that is no longer compacted. reason: uncleanable or thread_died (from the logs), or oversized (from the sizes). Unknown labels are empty.',
      aggregate: 'max',
      labels: ['topic', 'partition', 'broker', 'reason'],
      samples: (situation) =>
        compactionStops(situation).map((stop) => ({ labels: { ...subjectOf(stop), reason: stop.reason }, value: 1 })),
    },
  ],
} satisfies Check
