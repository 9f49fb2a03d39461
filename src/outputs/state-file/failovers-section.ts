/** The state file's section for failovers, and for the record of downtime from which their costs come. */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import type { Section } from './file.ts'
import { monoAfterRestart } from './schemas.ts'
import type { Store } from '../../engine/store.ts'
import {
  allUnresponsiveOutcomes,
  type Failover,
  type FailoverCost,
  type FailoverDataLoss,
  type AllUnresponsivePeriod,
} from '../../engine/records/failovers.ts'
import { failureRunsOf } from '../../engine/questions/servers/unstable.ts'
import { failuresOf, type FailureRun } from '../../engine/subjects/episodes/failure-runs.ts'
import { lifecycleKey } from '../../engine/subjects/server-lifecycle/lifecycle.ts'
import { noDowntime } from '../../engine/tracking/downtime/downtime.ts'
import { downtimeOf, downtimeRows } from './downtime-part.ts'
import { isObject } from './unknown-fields.ts'
import { savedMember } from './failed-server.ts'
import { amount, objectOf, savedTime as time } from '../../model/helpers/schemas.ts'

const cost = objectOf<FailoverCost>({
  unwritable: z.number(),
  unwritableMs: z.number(),
  unwrittenRecords: z.number(),
  groups: arrayOf(z.string()),
})
const record = objectOf<Failover>({
  from: time,
  until: time.optional(),
  members: arrayOf(savedMember),
  quorumElectedAt: time.optional(),
  controllerElectedAt: time.optional(),
  quorumLostMs: z.number(),
  coordinatorLoadMs: z.number().optional(),
  cost,
  unrecordedCost: cost.optional(),
  shifted: z.object({ from: time, until: time }).optional(),
  earlierImpactMs: amount.optional(),
  hasGap: z.boolean().optional(),
  isConfirmed: z.boolean().optional(),
  totalSilence: objectOf<AllUnresponsivePeriod>({
    epoch: z.number().optional(),
    until: time,
    outcome: z.enum(allUnresponsiveOutcomes).optional().catch('unknown'),
  }).optional(),
  dataLoss: objectOf<FailoverDataLoss>({
    at: time,
    records: amount,
    topics: arrayOf(z.object({ topic: z.string(), records: amount })),
  }).optional(),
})
const run = objectOf<FailureRun>({
  broker: z.number(),
  failures: z.number(),
  disprovable: amount.optional(),
  firstAt: time,
  lastAt: time,
  failedStartAt: time.optional(),
  upSince: time.optional(),
})
const failovers = z.object({
  records: arrayOf(z.looseObject({})),
  served: arrayOf(z.string()),
  runs: arrayOf(run).optional(),
})

/**
 * Saves the ongoing failover and the most recent failovers. The objects are written as they are, so renaming one of
 * their fields changes the file format.
 */
export function failoverSection(store: Store): Section {
  return {
    write() {
      const { records, seen } = store.state.failovers
      const runs = failureRunsOf(store.state)
      // The times of a run are converted anew for each write, and may differ by a millisecond.
      const counts = runs.map(({ broker, failures, disprovable, failedStartAt, upSince }) => [
        broker,
        failures,
        disprovable,
        failedStartAt,
        upSince === undefined,
      ])
      // A failover's impact grows continuously, so leave it out of `changes`. Otherwise the file would be rewritten
      // constantly.
      const steps = records.map(({ from, until, members }) => ({ from, until, members }))
      return {
        parts: {
          failovers: { records, served: [...seen], ...(runs.length > 0 && { runs }) },
          downtime: downtimeRows(store.state.downtime),
        },
        changes: [JSON.stringify([steps, counts]), seen],
      }
    },
    read(found, writtenAt) {
      const { records, served, runs = [] } = failovers.parse(found['failovers'] ?? { records: [], served: [] })
      // Skip a record that does not parse. A later release may have written a cause that this one cannot describe.
      const known = records.flatMap((row) => record.safeParse(row).data ?? [])
      // A release that does not know the part copies it unchanged, so that it no longer matches the rest of the file.
      const isOutdated = isObject(found['keptSince']) && 'downtime' in found['keptSince']
      const downtime = isOutdated ? undefined : downtimeOf(found['downtime'], writtenAt)
      const resumed = known.map((each) => ({
        ...each,
        ...(each.until === undefined && { hasGap: true }),
        ...(downtime === undefined && { unrecordedCost: each.cost }),
      }))
      const keptFrom = found['failovers'] === undefined ? 0 : writtenAt
      store.restoreFailovers({ records: resumed, seen: new Set(served) }, downtime ?? { ...noDowntime, keptFrom })
      const monoOf = monoAfterRestart(writtenAt, store.state.at)
      const keyOf = ({ broker }: FailureRun): string => lifecycleKey({ kind: 'broker', id: String(broker) })
      store.restoreEpisodes('failures', new Map(runs.map((each) => [keyOf(each), failuresOf(each, monoOf)])))
      if (found['failovers'] !== undefined) store.continueFrom(writtenAt)
    },
  }
}
