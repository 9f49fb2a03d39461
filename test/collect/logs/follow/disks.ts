import { setTimeout as sleep } from 'node:timers/promises'
import { localDisk, type Disk, type FileStat } from '../../../../src/collect/logs/follow/disk.ts'

/** The real file system, with every stat result passed through `change`. */
export function withStats(change: (stat: FileStat) => FileStat): Disk {
  return {
    ...localDisk,
    stat: async (path) => change(await localDisk.stat(path)),
    open: async (path) => {
      const file = await localDisk.open(path)
      return { ...file, stat: async () => change(await file.stat()) }
    },
  }
}

/** A file system that does not record creation times. */
export const withoutBirthTimes = (): Disk => withStats((stat) => ({ ...stat, birthMs: 0 }))

/** A file system whose stat takes a millisecond once `slowDown` has been called. */
export function slowDisk(): { readonly disk: Disk; readonly slowDown: () => void } {
  let isSlow = false
  const stat: Disk['stat'] = async (path) => {
    if (isSlow) await sleep(1)
    return localDisk.stat(path)
  }
  return { disk: { ...localDisk, stat }, slowDown: () => (isSlow = true) }
}
