/** What a trial observed. Times are seconds since the exporter first listed the groups. */
import { z } from 'zod'
import type { GroupTruth } from './truth.ts'

export const groupAnswer = z.object({
  id: z.string(),
  diagnosis: z.string(),
  cause: z.string().optional(),
  level: z.string(),
  text: z.string(),
  advice: z.string(),
  skippedRecords: z.number().optional(),
  partition: z
    .object({ topic: z.string(), partition: z.number(), offset: z.number().optional(), member: z.string().optional() })
    .optional(),
})

export const PATHS = ['webhook', 'prometheus'] as const
export type Path = (typeof PATHS)[number]
export type Labels = Readonly<Record<string, string>>

/** What the exporter says about one group, with the labels of the alerts that fire on each path. */
export interface Statement extends Readonly<Record<Path, readonly Labels[]>> {
  readonly answer: z.infer<typeof groupAnswer> | undefined
  /** Whether the group's page has a command that skips a record. */
  readonly offersSkip: boolean
  /** `kafka_ha_consumergroup_skipped_records_total`. */
  readonly skippedTotal: number | undefined
}

export interface Sample extends Statement {
  readonly at: number
  readonly truth: GroupTruth
}

export interface TrialRecord {
  /** A short trial asserts no delays. */
  readonly isShort: boolean
  readonly restartedAt?: number | undefined
  /** When broker 2 was killed. */
  readonly killedAt?: number | undefined
  /** By group. */
  readonly samples: Readonly<Record<string, readonly Sample[]>>
}

export const diagnosisOf = ({ answer }: Sample): string => answer?.diagnosis ?? 'absent'

/** Each case has its own value of the label `team`. */
export const teamOf = (group: string): string => `team-${group}`
