/** Says what an incident meant for one topic. A file of its own, so that `status --topic` loads little. */
import { elapsedText } from '../../model/text/elapsed.ts'

interface Impact {
  readonly unwritableSeconds?: number | undefined
  readonly unreadableSeconds?: number | undefined
  readonly isLowerBound: boolean
  readonly hasLostRecords: boolean
  readonly isCertain: boolean
}

export function topicImpactText(impact: Impact): string {
  const { unwritableSeconds = 0, unreadableSeconds = 0, isLowerBound, hasLostRecords, isCertain } = impact
  if (!isCertain) return 'Whether this topic was affected is not known.'
  const lasted = (seconds: number): string => `for ${isLowerBound ? 'at least ' : ''}${elapsedText(seconds * 1_000)}`
  return [
    unwritableSeconds > 0 && `Partitions took no writes ${lasted(unwritableSeconds)}.`,
    unreadableSeconds > 0 && `Partitions could not be read ${lasted(unreadableSeconds)}.`,
    hasLostRecords && 'Records were lost.',
  ]
    .filter((text) => text !== false)
    .join(' ')
}
