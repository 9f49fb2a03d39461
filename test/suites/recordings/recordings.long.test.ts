/** Replays what real clusters reported. After an intended change, run this with `-u` and read the diff. */
import { expect, it } from 'vitest'
import { recordingNames } from '../../../testbed/recordings/recording.ts'
import { checkNews } from '../../../testbed/monitoring/message-checks.ts'
import { directMessagesIn, faultsOf } from '../../outputs/rules/rendered-messages.ts'
import { cautionFlaws } from '../../support/cautions.ts'
import { OppositeFaults } from '../advice/opposite-faults.ts'
import { importProduct } from './bundle.ts'
import { wrongVerdicts } from './outages.ts'
import { expectedFileOf, replay } from './replay.ts'

const startExporter = await importProduct()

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
