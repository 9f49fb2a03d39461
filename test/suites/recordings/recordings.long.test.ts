/** Replays what real clusters reported. After an intended change, run this with `-u` and read the diff. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { Prng } from '../../../testbed/helpers/prng.ts'
import { recordingNames } from '../../../testbed/recordings/recording.ts'
import { checkNews } from '../../../testbed/monitoring/transcripts/message-checks.ts'
import { directMessagesIn, faultsOf } from '../../outputs/rules/rendered-messages.ts'
import { cautionFlaws } from '../../support/cautions.ts'
import { OppositeFaults } from '../advice/opposite-faults.ts'
import { bundleProduct, loadProduct, thisCheckout } from './bundle.ts'
import type { StartExporter } from './exporter.ts'
import { wrongVerdicts } from './outages.ts'
import { expectedFileOf, replay } from './replay.ts'
import { contradictions, run } from './restarts.ts'

let startExporter: StartExporter

beforeAll(async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-ha-replay-'))
  startExporter = loadProduct(await bundleProduct(thisCheckout, directory))
  return () => rmSync(directory, { recursive: true, force: true })
})

/** A line of a text family has the pieces of several alerts, as `ID/PIECE/TEXT`. Returns a line for each alert. */
const joinPieces = (line: string): string => line.replaceAll(/ \d+\/000\//g, '\n').replaceAll(/ \d+\/\d{3}\//g, '')

it.each(recordingNames())('gives the expected outputs for %s', async (name) => {
  const faults = new OppositeFaults()
  const { timeline } = await replay(name, faults.observing(startExporter))
  expect.soft([...faults.found]).toEqual([])
  expect.soft(wrongVerdicts(name, timeline)).toEqual([])
  const whole = timeline
    .replaceAll(/^kafka_ha_alert_brief.*/gm, '')
    .replaceAll(/^kafka_ha_alert_description.*/gm, joinPieces)
  const advice = whole.match(/(?<=^status\.advice = ).*|(?<=To do: (?=\S)|"steps":")(?:\\"|[^"\\\n])*/gm) ?? []
  expect(advice.flatMap(cautionFlaws)).toEqual([])
  expect.soft(faultsOf(directMessagesIn(timeline), 'Kafka')).toEqual([])
  expect.soft(checkNews(directMessagesIn(timeline))).toEqual([])
  await expect(timeline).toMatchFileSnapshot(expectedFileOf(name))
})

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
