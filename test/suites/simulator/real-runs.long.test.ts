/** The model of Kafka can be wrong. So each kind of fault must raise the same alerts in a story as on a real cluster. */
import { expect, it } from 'vitest'
import type { AlertSubject } from '../../../src/engine/tracking/faults/alerts.ts'
import { Firings } from '../../../testbed/judges/alert-order.ts'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import type { Story } from '../../../testbed/simulator/story.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'
import { cases } from '../../../testbed/trials/faults/cases.ts'
import { importProduct } from '../recordings/bundle.ts'
import { feed } from '../recordings/replay.ts'
import { pairs } from './real-runs.ts'

const { play } = await importOnWire<typeof Suite>('suite.ts')
const startExporter = await importProduct()

/** Today's engine judges the recorded facts, so a change of an alert needs no new real run. */
async function firingsOfRecording(name: string): Promise<Firings> {
  const firings = new Firings()
  let beganAt: number | undefined
  await feed(name, (setup) => {
    const exporter = startExporter(setup)
    async function timer(): Promise<void> {
      await exporter.timer()
      const { wall } = setup.clock()
      firings.note(
        wall - (beganAt ??= wall),
        exporter.read((routes) => routes.alerts() as AlertSubject[]),
      )
    }
    return { ...exporter, timer }
  })
  return firings
}

async function firingsOfStory(story: Story): Promise<Firings> {
  const firings = new Firings()
  const errors = await play(story, {
    skipsInvariants: true,
    isOver({ cluster }, exporter) {
      firings.note(cluster.now, exporter.firingAlerts())
      return false
    },
  })
  expect(errors).toEqual([])
  return firings
}

it.each(Object.entries(pairs))('%s', async (_, { recording, story, alerts }) => {
  const [real, simulated] = [await firingsOfRecording(recording), await firingsOfStory(story)]
  const times = `real: ${real.toString()}\nstory: ${simulated.toString()}\n`
  expect({ real: real.inOrder(alerts), story: simulated.inOrder(alerts) }, times).toEqual({
    real: alerts,
    story: alerts,
  })
})

it('has a story for each case of the trial faults', () => {
  const recordings = Object.values(pairs).map(({ recording }) => recording)
  expect(recordings).toEqual(expect.arrayContaining(Object.keys(cases).map((name) => `faults/${name}`)))
})
