/** The suite `long` makes the same checks on all fixed stories and recordings, which it plays anyway. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { fixedStories } from '../../../testbed/simulator/fixed-stories.ts'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import { allDown, running } from '../../support/outages.ts'
import type { StartExporter } from '../recordings/exporter.ts'
import { bundleProduct, loadProduct, thisCheckout } from '../recordings/bundle.ts'
import { feed } from '../recordings/replay.ts'
import { lostCautions } from './opposite-faults.ts'
import type * as Stories from './stories.ts'

async function bundled(): Promise<typeof Stories & { readonly startExporter: StartExporter }> {
  const directory = mkdtempSync(join(tmpdir(), 'opposite-faults-'))
  try {
    const stories = await importOnWire<typeof Stories>(join(import.meta.dirname, 'stories.ts'))
    return { ...stories, startExporter: loadProduct(await bundleProduct(thisCheckout, directory)) }
  } finally {
    rmSync(directory, { recursive: true })
  }
}

const { OppositeFaults, play, startExporter } = await bundled()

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

  it.each(Object.entries(fixedStories).filter((_, index) => index % 10 === 0))('in the story %s', async (_, story) => {
    const faults = new OppositeFaults()
    await play(story, { skipsInvariants: true, sample: (_truth, { state }) => faults.observe(state) })
    expect([...faults.found]).toEqual([])
  })

  it.each(['kraft-quorum-lost', 'zk-state-file'])('in the recording %s', async (name) => {
    const faults = new OppositeFaults()
    await feed(name, faults.observing(startExporter))
    expect([...faults.found]).toEqual([])
    expect(faults.checked).toBeGreaterThan(0)
  })
})

it.each([
  ['Start zk1.', 1],
  ['Start zk1. Do not restart running brokers.', 0],
  ['Start zk1. Read the cautions below first.', 0],
])('"%s" loses %i cautions', (short, count) => {
  expect(lostCautions('Start zk1. Do not restart running brokers.', short)).toHaveLength(count)
})
