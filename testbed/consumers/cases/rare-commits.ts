/** Healthy consumers that read all the time, and commit every 90 s. Their first pause looks like a hang. */
import { busyTopic, commitsAt, LONG_LIMIT, PAUSE_TEXTS, START_RARE, type Case } from '../case.ts'

const IN_FIRST_PAUSE = ['keeping_up', 'periodic', 'behind', 'not_committing']
const rare = { client: 'classic', entry: LONG_LIMIT, healthy: IN_FIRST_PAUSE, says: PAUSE_TEXTS } as const

const purge: Pick<Case, 'steps' | 'phases'> = {
  steps: [
    ...commitsAt([0, 20, 110, 200, 290]),
    // The producer pauses, so that the purge deletes only records that have been read.
    [126, { do: 'write', perSecond: 0 }],
    [132, { do: 'delete records' }],
    [133, { do: 'write', perSecond: 2 }],
  ],
  phases: [
    [132, 'unknown'],
    [200, 'keeping_up', 'periodic'],
  ],
}

export const RARE_COMMITS: readonly Case[] = [
  {
    ...rare,
    ...purge,
    group: 'purged-subscribed',
    truth: 'its topic is purged between two commits',
    setUp: [...busyTopic(), START_RARE],
  },
  {
    ...rare,
    ...purge,
    group: 'purged-assigned',
    truth: 'uses assign(); its topic is purged between two commits',
    setUp: [...busyTopic(), { ...START_RARE, assign: [0] }],
    // With `assign()` the group has no members, so only a commit can show that it is consuming.
    healthy: [...IN_FIRST_PAUSE, 'no_consumers'],
  },
  {
    ...rare,
    group: 'staggered-sink',
    truth: 'commits each partition at its own time',
    setUp: [...busyTopic({ partitions: 2 }), START_RARE],
    steps: [...commitsAt([0, 5, 95, 185, 275], { partition: 0 }), ...commitsAt([0, 45, 135, 225], { partition: 1 })],
    phases: [[135, 'periodic', 'keeping_up']],
  },
]
