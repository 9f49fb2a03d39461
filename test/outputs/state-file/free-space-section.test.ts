import { expect, it } from 'vitest'
import { freeSpaceSection } from '../../../src/outputs/state-file/free-space-section.ts'
import { isTrendKnown } from '../../../src/engine/tracking/faults/disk-space.ts'
import { FillingDisks, flood, steady } from '../../../testbed/scenes/filling-disks.ts'

const slowly = flood(16 * 60)
const sectionOf = (scene: FillingDisks) => freeSpaceSection(scene.store, () => scene.now)
const hoursLeft = ({ state }: FillingDisks) =>
  state.judgement.disks.map(({ forecast }) => Math.round((forecast?.fullInMs ?? 0) / 3_600_000))

const before = new FillingDisks().play(5 * 60, slowly)
const written = JSON.parse(JSON.stringify(sectionOf(before).write()?.parts)) as Record<string, unknown>

function restarted(parts: Record<string, unknown>, downMinutes = 0): FillingDisks {
  const scene = new FillingDisks().setClock(before.now.wall - new FillingDisks().now.wall + downMinutes * 60_000)
  sectionOf(scene).read(parts, before.now.wall)
  return scene.play(3, (broker, minute) => slowly(broker, minute + before.minute))
}

it('keeps a forecast of hours over a restart', () => {
  expect(hoursLeft(before)).toEqual([11, 11, 11])
  expect(hoursLeft(restarted(written))).toEqual([11, 11, 11])
})

it('keeps a forecast of minutes from the first poll on', () => {
  const scene = new FillingDisks().play(9, flood(20))
  const next = new FillingDisks().setClock(scene.now.wall - new FillingDisks().now.wall)
  sectionOf(next).read(sectionOf(scene).write()?.parts ?? {}, scene.now.wall)
  const { state } = next.play(1, (broker) => flood(20)(broker, 9))
  expect(state.judgement.disks.map(({ forecast }) => forecast?.pages)).toEqual([true, true, true])
})

it.each([
  ['a file without the part', {}, 0],
  ['a damaged part', { freeSpace: [{ broker: 'one' }] }, 0],
  ['a part from two days ago', written, 48 * 60],
])('starts afresh from %s', (_, parts, downMinutes) => {
  expect(hoursLeft(restarted(parts, downMinutes))).toEqual([])
})

it('lets an alert from before the restart resolve only once the trend is known again', () => {
  const subject = { broker: '1', log_dir: '/data' }
  const scene = new FillingDisks().play(3, steady)
  expect(isTrendKnown(scene.state, subject, true)).toBe(false)
  expect(isTrendKnown(scene.play(4, steady).state, subject, true)).toBe(true)
})
