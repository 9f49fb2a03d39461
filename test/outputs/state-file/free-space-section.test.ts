import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { freeSpaceSection } from '../../../src/outputs/state-file/free-space-section.ts'
import { isDiskHealthy, isTrendKnown } from '../../../src/checks/disk-space/verdict.ts'
import { FillingDisks, flood, gib, steady, type Volumes } from '../../support/filling-disks.ts'

const subject = { broker: '1', log_dir: '/data' }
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
  const scene = new FillingDisks().play(3, flood(70))
  expect(isTrendKnown(scene.state, subject, true)).toBe(false)
  expect(isTrendKnown(scene.play(4, flood(70)).state, subject, true)).toBe(true)
  expect(isTrendKnown(new FillingDisks().play(3, steady).state, subject, true)).toBe(true)
})

const growing =
  (usedGib: number, gibPerHour: number, toothGib = 0): Volumes =>
  (_, minute) => ({ topics: { audit: (usedGib + (gibPerHour * minute) / 60 + (toothGib * (minute % 5)) / 5) * gib } })

it.each([
  ['still fills within a day', growing(70, 1.5, 1), 90, false],
  ['is busy, and has not been watched for an hour', growing(70, 0, 1), 30, false],
  ['is busy, but has not lost space in an hour', growing(70, 0, 1), 80, true],
  ['gets too few writes to fill', growing(70, 0.2), 5, true],
  ['is half empty', growing(40, 3), 5, true],
  ['has been watched for long enough, and has more than a day left', growing(60, 1.2), 370, true],
])("decides on the day's warning from before a restart if the volume %s", (_, volumes, minutes, isOver) => {
  const { state } = new FillingDisks().play(minutes, volumes)
  expect([state.judgement.disks, isDiskHealthy(state, subject, true)]).toEqual([[], isOver])
})

it('keeps the usual low of a week ago, and the trend, over a restart', () => {
  const scene = new FillingDisks().play(2, growing(85, 0))
  for (let hour = 0; hour < 7 * 24; hour++) scene.pass(59 * 60_000).play(1, growing(50, 0))
  scene.play(10, growing(50, 0))
  const parts = JSON.parse(JSON.stringify(sectionOf(scene).write()?.parts)) as Record<string, unknown>
  const pagesInLoad = (saved: Record<string, unknown>) => {
    const next = new FillingDisks().setClock(scene.now.wall - new FillingDisks().now.wall)
    sectionOf(next).read(saved, scene.now.wall)
    const isTrendKept = isTrendKnown(next.play(1, growing(50, 30)).state, subject, true)
    return [isTrendKept, next.play(65, growing(50, 30)).state.judgement.disks.map(({ forecast }) => forecast?.pages)]
  }
  expect(pagesInLoad(parts)).toEqual([true, []])
  expect(pagesInLoad({})).toEqual([false, [true, true, true]])
})

it('opens the part as 2.0.0 wrote it, with all its samples', () => {
  const path = new URL('../../fixtures/free-space-2.0.0.json', import.meta.url)
  const { savedAt, freeSpace } = JSON.parse(readFileSync(path, 'utf8')) as { savedAt: number; freeSpace: unknown }
  const scene = new FillingDisks().setClock(savedAt - new FillingDisks().now.wall)
  sectionOf(scene).read({ freeSpace }, savedAt)
  const { restored = [] } = scene.state.history.disks
  expect(restored.map(({ lows, recent }) => [lows.length, recent.length])).toEqual([[11, 26]])
  expect(hoursLeft(scene.play(3, (broker, minute) => slowly(broker, minute + before.minute)))).toEqual([11])
})
