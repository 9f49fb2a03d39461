/**
 * The state file's section for failovers.
 */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import type { Section } from './file.ts'
import { savedExitCause, savedTime } from './schemas.ts'
import type { Store } from '../../engine/store.ts'
import { sourceOfKind } from '../../engine/tracking/failovers/server-loss.ts'
import { lossCauses, type Failover } from '../../engine/records/failovers.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { decodeReason, encodeReason } from './start-reasons.ts'

const record = z.looseObject({
  from: savedTime,
  until: savedTime.optional(),
  quorumLostMs: z.number(),
  members: arrayOf(
    z.preprocess(
      decodeReason,
      z.looseObject({ kind: z.string(), id: z.string(), cause: z.string(), lostAt: savedTime }),
    ),
  ),
  cost: z.looseObject({ unwritable: z.number(), groups: arrayOf(z.string()) }),
})
const run = z.object({
  broker: z.number(),
  failures: z.number(),
  firstAt: savedTime,
  lastAt: savedTime,
  failedStartAt: savedTime.optional(),
  upSince: savedTime.optional(),
})
const failovers = z.object({ records: arrayOf(record), served: arrayOf(z.string()), runs: arrayOf(run).optional() })

/** A later release may have more values, for which this one has no words. */
const knownMember = z.object({
  kind: z.enum(Object.keys(sourceOfKind)),
  cause: z.enum(lossCauses),
  reason: savedExitCause.optional(),
})

const encodeRecords = memoize((records: readonly Failover[]) =>
  records.map((each) => ({ ...each, members: each.members.map(encodeReason) })),
)

/**
 * Saves the ongoing failover and the most recent failovers. The objects are written as they are, so renaming one of
 * their fields changes the file format.
 */
export function failoverSection(store: Store): Section {
  return {
    write() {
      const { records, seen, runs } = store.state.failovers
      // A failover's impact grows continuously, so leave it out of `changes`. Otherwise the file would be rewritten
      // constantly.
      const steps = records.map(({ from, until, members }) => ({ from, until, members }))
      return {
        parts: { failovers: { records: encodeRecords(records), served: [...seen], ...(runs.length > 0 && { runs }) } },
        changes: [JSON.stringify([steps, runs]), seen],
      }
    },
    read(found, writtenAt) {
      const { records, served, runs = [] } = failovers.parse(found['failovers'] ?? { records: [], served: [] })
      const known = records.filter(({ members }) => members.every((member) => knownMember.safeParse(member).success))
      store.restoreFailovers({ records: known as unknown as readonly Failover[], seen: new Set(served), runs })
      if (found['failovers'] !== undefined) store.continueFrom(writtenAt)
    },
  }
}
