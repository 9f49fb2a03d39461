import { expect, it } from 'vitest'
import { DiskSlots } from '../../../src/collect/net/disk-slots.ts'

it('one hung operation blocks no other, and two take no further thread', async () => {
  const disk = new DiskSlots(2)
  const begun: string[] = []
  let respond = (): void => undefined
  const hung = new Promise<void>((resolve) => (respond = resolve))
  const run = (name: string, work: () => Promise<void>) => disk.run(() => (begun.push(name), work()))
  void run('hung', () => hung)
  await expect(run('failing', () => Promise.reject(new Error('full')))).rejects.toThrow('full')
  await run('quick', () => Promise.resolve())
  void run('also hung', () => hung)
  const waiting = run('waiting', () => Promise.resolve())
  await new Promise(setImmediate)
  expect(begun).toEqual(['hung', 'failing', 'quick', 'also hung'])
  respond()
  await waiting
  expect(begun.at(-1)).toBe('waiting')
})

it('many hung operations in one directory leave a slot for another directory', async () => {
  const total = new DiskSlots(3)
  const [frozen, healthy] = [new DiskSlots(2, total), new DiskSlots(2, total)]
  for (let n = 0; n < 10; n++) void frozen.run(() => new Promise(() => undefined))
  expect(await healthy.run(() => Promise.resolve('written'))).toBe('written')
})

it("the check of a starting cluster's state file does not wait for the queued writes of the others", async () => {
  const disk = new DiskSlots(1, new DiskSlots(1))
  const begun: string[] = []
  const work = (name: string) => () => Promise.resolve(begun.push(name))
  await Promise.all([...['a', 'b', 'c'].map((name) => disk.run(work(name))), disk.run(work('check'), 'first')])
  expect(begun).toEqual(['a', 'check', 'b', 'c'])
})
