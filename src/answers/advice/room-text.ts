/** Says how to make room on a disk. */
import { brokers, list } from '../../model/text/text.ts'
import { diskUsage, type Storage } from '../../engine/questions/brokers/disk-usage.ts'
import type { Situation } from '../../engine/situation.ts'
import { idsOf, type Step } from '../../wording/step.ts'
import { writerSteps, topicText } from '../../wording/filling-steps.ts'

/** The most disks that one text covers, the most urgent first. In the numbered list, each step has its own text. */
const maxDisks = 3

type DiskSpaceRemedy = (topics: string, isManaged: boolean, leaders: string) => string

const uploadCheck = (isManaged: boolean, leaders = 'the leaders'): string =>
  isManaged ? 'open a support case' : `check the remote storage, and the log of ${leaders} for upload errors`

const ofBacklog =
  (state: string): DiskSpaceRemedy =>
  (topics, isManaged, leaders) =>
    `Uploads of ${topics} to remote storage are ${state}, and local retention deletes only uploaded segments: ${uploadCheck(isManaged, leaders)}.`

/**
 * The remedy for a tiered topic without a known backlog. It still mentions stuck uploads: older brokers do not report
 * uploads, and a backlog below `segment.bytes` looks like the active segment.
 */
const ofTiered =
  (keys: string): DiskSpaceRemedy =>
  (topics, isManaged) =>
    `To shrink ${topics} (tiered), lower ${keys}: that loses no records. If no space is freed, uploads may be stuck: ${uploadCheck(isManaged)}.`

/** The remedy for each kind of storage. Those that lose no records come first. */
const remedies: Readonly<Record<Storage, DiskSpaceRemedy>> = {
  uploads_stuck: ofBacklog('stuck'),
  uploads_behind: ofBacklog('behind'),
  uploads_delayed: (topics) =>
    `To shrink ${topics} (tiered, with delayed uploads), set remote.copy.lag.ms=0 and lower local.retention.ms.`,
  uploads_disabled: (topics) =>
    `To shrink ${topics} (tiered, with uploads turned off), set remote.log.copy.disable=false and lower local.retention.ms.`,
  tiered: ofTiered('local.retention.ms or local.retention.bytes'),
  confluent_tiered: ofTiered('confluent.tier.local.hotset.ms'),
  plain: (topics) =>
    `To shrink ${topics}, lower retention.ms or retention.bytes: that deletes the oldest records, even unread ones.`,
  kept_forever: (topics) => `The retention of ${topics} is unlimited: ask the owners before you limit it.`,
  compacted: (topics, isManaged) =>
    `Retention does not shrink ${topics} (compacted)${isManaged ? '' : ': check log-cleaner.log for errors'}.`,
  internal: (topics, isManaged) =>
    `Do not lower the retention of ${topics} (internal)${isManaged ? '' : '; check log-cleaner.log for errors'}.`,
  unknown: (topics) =>
    `Check the configs of ${topics} before lowering any retention: a tiered topic needs a lower local retention, and a compacted one does not shrink.`,
}

/**
 * Says how to make room on the disks of these steps. The text has no sizes, and sorts topics by name, because each new
 * text is a new series of kafka_ha_alert_description.
 */
export function roomSentences(steps: readonly Step[], situation: Situation): readonly string[] {
  const { isManaged, reassignments } = situation.judgement.service
  const disks = steps.filter(({ action }) => action === 'make_room').slice(0, maxDisks)
  const usages = disks.flatMap((step) => diskUsage(situation, idsOf(step)[0] ?? -1, step.detail ?? '') ?? [])
  if ((isManaged ? disks : usages).length === 0) return []
  const problems = situation.judgement.disks.filter(({ broker, path }) =>
    disks.some((step) => idsOf(step).includes(broker) && step.detail === path),
  )
  const drivers = problems.map(({ forecast }) => forecast?.driver)
  const isCopied = drivers.includes('copying') || drivers.includes('new_replicas')
  // A step for the writer comes first, and asks the same question.
  const mayEnd = !isCopied && problems.some(({ fullAt }) => fullAt !== undefined) && writerSteps(situation).length === 0
  const hasOtherFiles = drivers.includes('other_files') || usages.some(({ otherBytes }) => otherBytes !== undefined)
  const move = reassignments === 'no' || hasOtherFiles ? '' : ', or move partitions to another disk'
  const topics = usages.flatMap((usage) => usage.topics)
  return [
    ...(isCopied ? ['If a reassignment adds the replicas, cancel it.'] : []),
    ...(mayEnd ? ['First check whether a known job causes the growth, and will end in time.'] : []),
    isManaged ? "Increase the brokers' storage in the provider's console." : `You can enlarge the volume${move}.`,
    ...(hasOtherFiles && !isManaged
      ? ['Look for other files on the volume, but delete nothing inside a log directory.']
      : []),
    ...Object.entries(remedies).flatMap(([storage, remedy]) => {
      const same = topics.filter((topic) => topic.storage === storage)
      if (same.length === 0) return []
      const ids = [...new Set(same.flatMap(({ leaders = [] }) => leaders))].sort((a, b) => a - b)
      return remedy(list([...new Set(same.map(topicText))].sort()), isManaged, brokers(ids))
    }),
  ]
}
