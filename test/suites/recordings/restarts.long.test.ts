/** Replays recordings with restarts of the exporter at random moments, and compares them with the steady replay. */
import { expect, it } from 'vitest'
import { Prng } from '../../../testbed/helpers/prng.ts'
import { recordingNames } from '../../../testbed/recordings/recording.ts'
import { importProduct } from './bundle.ts'
import { contradictions, run } from './restarts.ts'

const startExporter = await importProduct()

/** All recordings take three minutes, so the default is the four shortest that have an outage. */
const restartedRecordings =
  process.env['RESTART_RECORDINGS'] === 'all'
    ? recordingNames()
    : ['kraft-blocked-link', 'kraft-quorum-lost', 'zk-data-loss', 'zk-min-isr']

it.each(restartedRecordings)('contradicts nothing in %s if it restarts at any moment', async (name) => {
  const steady = await run(name, startExporter)
  for (const seed of [1, 2]) {
    const restarted = await run(name, startExporter, new Prng(seed))
    const context = `seed ${seed}, back at ${restarted.restarts.join(', ')} s`
    expect.soft([...contradictions(restarted, steady)], context).toEqual([])
  }
})
