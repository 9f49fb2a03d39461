/** The schema of a failed server, for the records of both failovers and incidents. */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import type { FailureReason } from '../../model/helpers/result.ts'
import { confirmations, serverFailureCauses, type FailedServer } from '../../engine/records/failovers.ts'
import type { ServerFailure } from '../../answers/incidents/record.ts'
import { savedExitCause } from './schemas.ts'
import { isObject } from './unknown-fields.ts'
import { amount, objectOf, savedTime as time, type Shape } from '../../model/helpers/schemas.ts'

const flag = z.boolean().optional()

const member: Shape<FailedServer> = {
  kind: z.enum(['broker', 'zookeeper', 'controller']),
  id: z.string(),
  host: z.string(),
  cause: z.enum(serverFailureCauses),
  reason: savedExitCause.optional(),
  failedStartAt: time.optional(),
  failedStartSeenAt: time.optional(),
  earlyStartAt: time.optional(),
  startError: z.string().optional(),
  hasNeverServed: flag,
  earlierCauses: arrayOf(z.enum(serverFailureCauses)).optional(),
  losses: amount,
  isFoundLost: z.boolean(),
  lostAt: time,
  neededAt: time.optional(),
  givenUpAt: time.optional(),
  sessionMs: amount.optional(),
  led: amount.optional(),
  electedAt: time.optional(),
  leaderless: amount.optional(),
  relistedAt: time.optional(),
  backAt: time.optional(),
  recoveredAt: time.optional(),
  overAt: time.optional(),
  isRemoved: flag,
  hasEnded: z.boolean(),
  // Accept any string, because a later release may have written a reason that this one does not know.
  lastReason: z
    .string()
    .transform((reason) => reason as FailureReason)
    .optional(),
  isUnregistered: flag,
  isOnlyBroker: flag,
  hadNoQuorum: flag,
  confirmation: z.enum(confirmations).optional().catch(undefined),
  wasAlive: flag,
  leadersBefore: amount.optional(),
  inSyncBefore: amount.optional(),
}

/**
 * Releases 1.2.0 to 1.8.0 saved some exit causes under the key `startReason`. If the record also has a `reason`, that
 * one wins, because release 1.1.0 found it later, after a rollback.
 */
function decodeReason(saved: unknown): unknown {
  if (!isObject(saved) || !savedExitCause.safeParse(saved['startReason']).data) return saved
  const { startReason, ...others } = saved
  return { reason: startReason, ...others }
}

export const savedMember = z.preprocess(decodeReason, objectOf<FailedServer>(member))

export const savedFailure = z.preprocess(
  decodeReason,
  objectOf<ServerFailure>({
    ...member,
    isInTurn: flag,
    turnUntil: time.optional(),
    isLostAgain: flag,
    isSpare: flag,
    lostHost: z.string().optional(),
    nodeId: z.string().optional(),
  }),
)
