/** The suite `long` makes the same checks on all fixed stories and recordings, which it plays anyway. */
import { describe, expect, it } from 'vitest'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { allDown, running } from '../../support/outages.ts'
import { lostCautions, OppositeFaults } from './opposite-faults.ts'

describe('short texts keep their cautions, and waits end', () => {
  const unclean = (isr: number[]) => () =>
    allDown(running([{ leader: 1, replicas: [1, 2, 3], isr }], { unclean: true }))

  it.each(
    Object.entries({ ...scenes, 'unclean, in any order': unclean([1, 2, 3]), 'unclean, one first': unclean([1]) }),
  )('in the scene %s', (_, scene) => {
    const faults = new OppositeFaults()
    faults.observe(scene().state)
    expect([...faults.found]).toEqual([])
  })
})

it.each([
  ['Start zk1.', 1],
  ['Start zk1. Do not restart running brokers.', 0],
  ['Start zk1. Read the cautions below first.', 0],
])('"%s" loses %i cautions', (short, count) => {
  expect(lostCautions('Start zk1. Do not restart running brokers.', short)).toHaveLength(count)
})
