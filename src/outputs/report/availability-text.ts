/**
 * The words for the availability, which the pages and the commands share. They are made from the JSON, because that is
 * what a command receives. No percentage is ever rounded up.
 */
import { elapsedText } from '../../model/text/elapsed.ts'
import { capitalize } from '../../model/text/text.ts'
import type { AvailabilityJson, FiguresJson, TopicAvailabilityJson } from './availability-json.ts'
import { clockText, dateText, dayMs, momentText, utc } from './time.ts'

export function percentText(ratio: number | null): string {
  if (ratio === null) return 'not known'
  // Adding 1e-6 only undoes a floating-point error. It cannot hide downtime: one millisecond in 66 days is 17 times as
  // much.
  return ratio === 1 ? '100 %' : `${(Math.floor(ratio * 100_000 + 1e-6) / 1_000).toFixed(3)} %`
}

/** `2026-12-01 to 2026-12-31 (UTC)`, or with the time of day if the last day is not over. */
export function periodText(availability: AvailabilityJson): string {
  const [from, until] = [Date.parse(availability.from), Date.parse(availability.until)]
  const isWhole = until > from && until % dayMs === 0
  const end = isWhole ? dateText(until - 1, utc) : `${dateText(until, utc)} ${clockText(until, utc).slice(0, 5)}`
  return end === dateText(from, utc) ? `${end} (UTC)` : `${dateText(from, utc)} to ${end} (UTC)`
}

/** `Last month` for `last-month`. */
export const periodName = (period: string): string => capitalize(period.replaceAll('-', ' '))

/** Less than a second is shown as none, because a day begins with its first poll and not exactly at midnight. */
const timeText = (seconds: number): string => (seconds < 1 ? 'none' : elapsedText(seconds * 1_000))

function downtimeText(seconds: number, { observedSeconds }: FiguresJson): string {
  if (seconds > 0) return elapsedText(seconds * 1_000)
  return observedSeconds === 0 ? 'not known' : 'none seen'
}

/** The names of the values of `figureTexts`. */
export const figureNames = ({ maintenance }: Pick<AvailabilityJson, 'maintenance'>): readonly string[] => [
  'available while observed',
  'no writes',
  maintenance === 'excluded' ? 'maintenance, left out' : 'of that in maintenance',
  'observed',
  'not observed',
]

export const figureTexts = (figures: FiguresJson): readonly string[] => [
  percentText(figures.ratio),
  downtimeText(figures.unwritableSeconds, figures),
  downtimeText(figures.maintenanceSeconds, figures),
  timeText(figures.observedSeconds),
  timeText(figures.unobservedSeconds),
]

/** One subject's figures in one line, such as `99.979 % of 30 days 23 h observed; no writes for 9 min; ...`. */
export function figuresLine(figures: FiguresJson, { maintenance }: Pick<AvailabilityJson, 'maintenance'>): string {
  const { ratio, unwritableSeconds, maintenanceSeconds, observedSeconds, unobservedSeconds } = figures
  const planned = elapsedText(maintenanceSeconds * 1_000)
  const parts = [
    ratio === null ? 'not known' : `${percentText(ratio)} of ${elapsedText(observedSeconds * 1_000)} observed`,
    unwritableSeconds > 0 && `no writes for ${elapsedText(unwritableSeconds * 1_000)}`,
    maintenanceSeconds > 0 &&
      (maintenance === 'excluded' ? `${planned} of maintenance left out` : `${planned} of that in maintenance`),
    unobservedSeconds >= 1 && `${timeText(unobservedSeconds)} not observed`,
  ]
  return parts.filter((part) => part !== false).join('; ')
}

/** What the figures leave out, and why. */
export function coverageNotes(availability: AvailabilityJson): readonly string[] {
  const { countedSince, detailedSince, notKeptSeconds, mayLackTopics } = availability
  const moment = (time: string): string => momentText(Date.parse(time), utc)
  return [
    countedSince !== null && `Counting began ${moment(countedSince)}, and includes no earlier incident.`,
    notKeptSeconds >= 1 && `No longer kept, and so shown as not observed: ${timeText(notKeptSeconds)}.`,
    detailedSince !== null &&
      `Until ${moment(detailedSince)}, an earlier release recorded only the topics. For that time the cluster has no figure, and maintenance counts as downtime.`,
    mayLackTopics && "ACLs may hide topics from the exporter. The cluster's figure does not include those.",
  ].filter((note) => note !== false)
}

export const definition =
  'A topic is available while all its partitions take writes with acks=all, and the cluster while all topics do. A topic whose min ISR has always been above its replication factor is left out. Time that was not observed counts as neither up nor down.'

export const maintenanceText = ({ maintenance }: AvailabilityJson): string =>
  maintenance === 'excluded' ? 'without maintenance' : 'with maintenance'

export function tagOf({ isDeleted, isNeverWritable, isInternal }: TopicAvailabilityJson): string | undefined {
  if (isDeleted) return 'no longer listed by Kafka'
  if (isNeverWritable) return 'rejects acks=all: min ISR is above the replication factor'
  return isInternal ? 'internal' : undefined
}
