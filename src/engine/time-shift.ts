/**
 * Names the Unix times in the engine from which an age is computed. They move when the system clock is set. Times that
 * another machine has stamped, such as those of log lines, do not.
 */
import type { DataLoss } from '../model/records/data-loss.ts'
import type { Instant } from '../model/time/instant.ts'
import { eachOf, someFieldsOf, time, times, valuesOf, type Shift } from '../model/time/time-shift.ts'
import type { View } from '../model/view.ts'
import type { History } from './history.ts'
import { judge } from './judgement.ts'
import type { PartitionHealth } from './subjects/partitions/health.ts'
import type { Situation } from './situation.ts'
import { shiftMemories } from './memories.ts'
import { checkMemories } from '../checks/all.ts'

const instant: Shift<Instant> = ({ mono, wall }, { byMs }) => ({ mono, wall: wall + byMs })

const health = someFieldsOf<PartitionHealth>({ since: times, unusableSince: times, unwritableSince: times })

const dataLoss = someFieldsOf<DataLoss>({
  truncations: eachOf(someFieldsOf({ at: time })),
  uncleanElections: eachOf(someFieldsOf({ at: time })),
  incompleteCheck: someFieldsOf({ at: time }),
})

const sessions = someFieldsOf<History['sessions']>({
  brokers: valuesOf(someFieldsOf({ announced: someFieldsOf({ expiresAt: time, at: instant }), missingSince: instant })),
  ends: someFieldsOf({ newest: eachOf(someFieldsOf({ at: instant })) }),
  responses: valuesOf(someFieldsOf({ answeredWall: time })),
})

const groups = someFieldsOf<NonNullable<History['groups']>>({ unloaded: valuesOf(time), askedAt: time })

const history = someFieldsOf<History>({
  partitions: someFieldsOf({ health: someFieldsOf({ value: health }) }),
  stalls: someFieldsOf({
    backlogs: (backlogs, step) => backlogs.shifted(step),
    stalls: someFieldsOf({ since: times }),
  }),
  degradation: someFieldsOf({ notWriting: valuesOf(time) }),
  disks: someFieldsOf({ brokers: valuesOf(someFieldsOf({ at: instant })) }),
  canary: someFieldsOf({ lostAt: time }),
  memories: (values, step) => shiftMemories(checkMemories, values, step),
  stalledGroups: someFieldsOf({ value: eachOf(someFieldsOf({ since: time })) }),
  dataLoss,
  sessions,
  groups,
})

const view = someFieldsOf<View>({
  coordinators: someFieldsOf({ value: someFieldsOf({ loads: eachOf(someFieldsOf({ since: time })) }) }),
  groups: someFieldsOf({ value: groups }),
})

const facts = someFieldsOf<Situation>({ at: instant, view, history, turns: eachOf(someFieldsOf({ until: instant })) })

export const shiftSituation: Shift<Situation> = (situation, step) => {
  const moved = facts(situation, step)
  return { ...moved, judgement: judge(moved.view, moved.history, moved.at) }
}
