/** The steps for a disk that is filling up: stop what fills it, and make room. */
import type { DiskProblem } from '../engine/subjects/brokers/disk-problem.ts'
import { isInternalTopic } from '../engine/questions/brokers/disk-usage.ts'
import type { Situation } from '../engine/situation.ts'
import { isAboutToFail } from '../engine/subjects/brokers/disks.ts'
import { brokerStep, type Step } from './step.ts'
import { truncate } from '../model/text/text.ts'

const maxTopics = 5

/** Whether a disk is full or will be within the hour, as far as its last report shows. */
export const isUrgent = (disk: DiskProblem): boolean =>
  disk.state === 'full' || isAboutToFail(disk) || (disk.state === 'filling' && disk.forecast?.pages === true)

/**
 * The step for the topic that grows fastest on each urgent disk. Slower topics may be innocent, and get their turn if
 * the disk keeps filling. Internal topics have no producer that an operator could stop.
 */
export function writerSteps({ judgement }: Situation): readonly Step[] {
  const fastest = judgement.disks.filter(isUrgent).flatMap(({ forecast }) => forecast?.topics[0]?.topic ?? [])
  const names = [...new Set(fastest)].filter((topic) => !isInternalTopic(topic))
  const targets = names
    .slice(0, maxTopics)
    .toSorted()
    .map((name) => ({ id: name, name }))
  if (targets.length === 0) return []
  return [{ action: 'limit_writes', kind: 'topic', targets, needed: targets.length, reason: 'topic_growing' }]
}

/** The steps for a disk that still works, or did when its broker last answered. */
export function fillingSteps(situation: Situation, disk: DiskProblem): readonly Step[] {
  const { broker, path, usableBytes, isNearlyFull } = disk
  const isDown = situation.judgement.brokers.get(broker)?.state === 'down'
  const room: Step = {
    ...brokerStep('make_room', [broker], 'disk_filling'),
    detail: path,
    lastFreeBytes: isDown ? usableBytes : undefined,
    ...(!isDown && isNearlyFull !== true && { hasRoomLeft: true }),
  }
  return [...(isUrgent(disk) ? writerSteps(situation) : []), room]
}

export const topicText = ({ topic }: { readonly topic: string }): string => truncate(topic, 80)
