import { expect, it } from 'vitest'
import { exposition, series } from '../../../../testbed/scenes/exposition.ts'
import { partition, Story } from './story.ts'

/**
 * Each scraper causes a poll, so several scrapers make the polls uneven. Each row is a repeating cycle of pauses
 * between polls.
 */
it.each([[[15]], [[3.4, 11.6]], [[1.6, 13.4]], [[7, 8]], [[3.4, 6.6]], [[3.4, 13.3, 13.3]], [[2]]])(
  'a slow group stays too_slow with polls after %j seconds',
  (pauses) => {
    for (const commitEvery of [5, 5.03, 5.4]) {
      const story = new Story().with({ partitions: [partition()] })
      story.ageOf = (_, offset) => ((story.partitions[0]?.end ?? 0) - offset) / 48
      const kinds = new Set<string | undefined>()
      for (let poll = 0, seconds = 0; seconds < 900; poll++) {
        const pause = pauses[poll % pauses.length] ?? 0
        seconds += pause
        const committed = Math.round(30 * (seconds - (seconds % commitEvery)))
        story.set({ end: Math.round(48 * seconds), committed }).runQuietly(pause, pause)
        if (seconds > 200) kinds.add(story.verdict?.diagnosis.kind)
      }
      expect([...kinds]).toEqual(['too_slow'])
    }
  },
)

it('exports the lag in time as of its poll', () => {
  const { state } = new Story().set({ reads: 0 }).run(2, 2)
  const later = { ...state, at: { mono: state.at.mono + 14_000, wall: state.at.wall + 14_000 } }
  expect(Object.values(series(exposition(later), 'kafka_ha_consumergroup_lag_seconds') ?? {})).toEqual([2, 2])
})
