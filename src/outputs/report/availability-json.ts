/** The JSON of the availability. It is a compatibility contract, like the JSON of an incident. */
import type { Availability, AvailabilityFigures } from '../../model/records/availability.ts'

export interface AvailabilityJson {
  readonly from: string
  readonly until: string
  readonly maintenance: 'included' | 'excluded'
  readonly countedSince: string | null
  readonly detailedSince: string | null
  readonly observedSeconds: number
  readonly unobservedSeconds: number
  /** A part of `unobservedSeconds`. */
  readonly notKeptSeconds: number
  readonly mayLackTopics: boolean
  readonly cluster: FiguresJson
  readonly topics: readonly TopicAvailabilityJson[]
  readonly offset: number
  readonly moreTopics: number
}

export interface FiguresJson {
  readonly ratio: number | null
  readonly unwritableSeconds: number
  readonly maintenanceSeconds: number
  readonly observedSeconds: number
  readonly unobservedSeconds: number
}

export interface TopicAvailabilityJson extends FiguresJson {
  readonly topic: string
  readonly isInternal: boolean
  readonly isDeleted: boolean
  readonly isNeverWritable: boolean
}

const iso = (at: number): string => new Date(at).toISOString()

export function availabilityJson(availability: Availability): AvailabilityJson {
  const { from, until, countedSince, detailedSince, observedMs, topics, offset, moreTopics } = availability
  return {
    from: iso(from),
    until: iso(until),
    maintenance: availability.excludesMaintenance ? 'excluded' : 'included',
    countedSince: countedSince === undefined ? null : iso(countedSince),
    detailedSince: detailedSince === undefined ? null : iso(detailedSince),
    observedSeconds: observedMs / 1_000,
    unobservedSeconds: (until - from - observedMs) / 1_000,
    notKeptSeconds: availability.notKeptMs / 1_000,
    mayLackTopics: availability.mayLackTopics,
    cluster: figuresJson(availability.cluster),
    topics: topics.map(({ topic, isInternal, isDeleted, isNeverWritable, ...figures }) => {
      return { topic, isInternal, isDeleted, isNeverWritable, ...figuresJson(figures) }
    }),
    offset,
    moreTopics,
  }
}

export function figuresJson(figures: AvailabilityFigures): FiguresJson {
  return {
    ratio: figures.ratio ?? null,
    unwritableSeconds: figures.unwritableMs / 1_000,
    maintenanceSeconds: figures.maintenanceMs / 1_000,
    observedSeconds: figures.observedMs / 1_000,
    unobservedSeconds: figures.unobservedMs / 1_000,
  }
}
