/**
 * The steps against full disks, in the order that ends the trouble: stop what fills them, make room on every disk, and
 * only then start a broker. A start lets writes flow again, and they would fill the disks that are left.
 */
import { list, truncate } from '../../model/text/text.ts'
import { mayBeCompacted } from '../../engine/questions/brokers/disk-usage.ts'
import { lostQuorum } from '../../engine/questions/quorum/proof.ts'
import type { Situation } from '../../engine/situation.ts'
import { isFreeSpaceKnown } from '../../engine/questions/brokers/log-dirs.ts'
import { toolsDuringFault } from '../../wording/commands.ts'
import { downBrokerIds, isRecovery, repairBeforeStart } from './recovery.ts'
import { withCommand, type AdviceLine } from '../../wording/sentences.ts'
import { byNumber, targetsText, type Words } from '../../wording/step-words.ts'
import { brokerStep, idsOf, type Step } from '../../wording/step.ts'
import { isUrgent, writerSteps, fillingSteps } from '../../wording/filling-steps.ts'

/** If a full disk has or may have taken something offline, puts the steps for all disks before the first start. */
export function withRoomFirst(situation: Situation, steps: readonly Step[]): readonly Step[] {
  if (!steps.some((step) => isRecovery(step) || step.action === 'restart')) return steps
  const first = stepsAfterCrash(situation)
  // If there is only one such step, it makes room on the broker that is to be started, and `steps` already has it.
  if (first.length < 2) return steps
  const isCovered = (step: Step): boolean =>
    first.some(({ action, targets }) => action === step.action && targets.some(({ id }) => step.targets[0]?.id === id))
  return [...first, ...steps.filter((step) => !isCovered(step))]
}

function stepsAfterCrash(situation: Situation): readonly Step[] {
  const down = downBrokerIds(situation)
  const ofDown = down
    .flatMap((id) => repairBeforeStart(situation, id) ?? [])
    .filter(({ action }) => action === 'make_room')
  const running = situation.judgement.disks.filter(
    (disk) =>
      !down.includes(disk.broker) && (isUrgent(disk) || (disk.state === 'filling' && disk.isNearlyFull === true)),
  )
  const ofRunning = running.flatMap((disk): readonly Step[] =>
    disk.state === 'full'
      ? [{ ...brokerStep('make_room', [disk.broker], 'disk_full'), detail: disk.path, error: disk.error }]
      : fillingSteps(situation, disk).slice(-1),
  )
  // A running broker that is short of space suggests why brokers died before the exporter could see their disks.
  const unseen = down.filter(
    (id) => running.length > 0 && !isFreeSpaceKnown(situation, id) && !ofDown.flatMap(idsOf).includes(id),
  )
  if (ofDown.length + unseen.length === 0 && running.every(({ state }) => state !== 'full')) return []
  const checks = unseen.length === 0 ? [] : [brokerStep('make_room', unseen, 'disk_unknown')]
  return [...writerSteps(situation), ...ofRunning, ...ofDown, ...checks]
}

export const unknownDiskWords: Words = (step) => ({
  clause: `make sure that the ${byNumber(step, 'disk', 'disks')} of ${targetsText(step)} ${byNumber(step, 'has', 'have')} free space`,
  details: ['If producers have filled the disks, stop those producers before any start.'],
  cautions: [],
})

/**
 * Kafka has no quota for a topic, but it rejects every batch above the topic's `max.message.bytes`. This limit leaves
 * room for a transaction marker (78 bytes), so that open transactions can still end.
 */
const rejectsRecords = 'max.message.bytes=100'

export const writerWords: Words = (step, situation) => {
  const names = step.targets.map(({ name }) => name)
  const topics = `${byNumber(step, 'topic', 'topics')} ${list(names.map((name) => truncate(name, 80)))}`
  return {
    instruction: `Check whether a known job writes to ${topics}. Unless it will end while every disk still has room, stop or limit the producers.`,
    details: rejectionText(names, situation),
    cautions: [],
  }
}

function rejectionText(topics: readonly string[], situation: Situation): readonly AdviceLine[] {
  // No config can change without a quorum.
  if (situation.judgement.reachable !== true || lostQuorum(situation) !== undefined) return []
  // The log cleaner sizes its buffers by `max.message.bytes`, so a low limit would stop compaction.
  if (topics.some((topic) => mayBeCompacted(situation, topic))) return []
  const tools = toolsDuringFault(situation)
  return [
    withCommand(
      "If you cannot in time, note the topic's max.message.bytes (--describe), then make Kafka reject their records with",
      tools.setTopicConfig(topics, rejectsRecords),
    ),
    'The producers then get RecordTooLargeException, and most drop the records.',
    withCommand(
      'Afterwards, restore the noted value. If there was none, run',
      tools.deleteConfigs('topic', topics, 'max.message.bytes'),
    ),
  ]
}
