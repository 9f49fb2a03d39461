/** Gives a broker a log directory that can be filled: a tmpfs, which needs root. The broker must be stopped while it is mounted or moved. */
import { appendFileSync, statfsSync } from 'node:fs'
import { cp, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { atExit } from '../helpers/at-exit.ts'
import { unitDirectoryOf } from '../servers/layout.ts'
import { runNow, runOrThrow } from '../helpers/run.ts'
import type { Cluster } from '../types.ts'

const MOUNT_DEADLINE_MS = 10_000

export class SmallDisk {
  readonly #broker: number
  #cancelCleanUp: (() => void) | undefined

  constructor(broker: number) {
    this.#broker = broker
  }

  #directoryOf({ directory }: Cluster): string {
    return join(unitDirectoryOf(directory, `kafka${this.#broker}`), 'data')
  }

  async mount(cluster: Cluster): Promise<void> {
    const data = this.#directoryOf(cluster)
    await cp(data, `${data}.copy`, { recursive: true })
    await runOrThrow('mount', ['-t', 'tmpfs', '-o', 'size=200m', 'tmpfs', data], MOUNT_DEADLINE_MS)
    this.#cancelCleanUp = atExit(() => runNow('umount', ['--lazy', data]))
    await cp(`${data}.copy`, data, { recursive: true })
    await rm(`${data}.copy`, { recursive: true })
  }

  freeBytes(cluster: Cluster): number {
    const { bavail, bsize } = statfsSync(this.#directoryOf(cluster))
    return bavail * bsize
  }

  totalBytes(cluster: Cluster): number {
    const { blocks, bsize } = statfsSync(this.#directoryOf(cluster))
    return blocks * bsize
  }

  /** Resizes the disk so that this much is free. The broker may run meanwhile. */
  async leave(cluster: Cluster, freeBytes: number): Promise<void> {
    const data = this.#directoryOf(cluster)
    const { blocks, bavail, bsize } = statfsSync(data)
    const size = Math.round((blocks - bavail) * bsize + freeBytes)
    await runOrThrow('mount', ['-o', `remount,size=${size}`, data], MOUNT_DEADLINE_MS)
  }

  /** The path for a file that is not Kafka's. */
  ballastOf(cluster: Cluster): string {
    return join(this.#directoryOf(cluster), 'ballast')
  }

  /** Fills the disk. Kafka notices at its next write. */
  fill(cluster: Cluster): void {
    const ballast = this.ballastOf(cluster)
    try {
      for (;;) appendFileSync(ballast, Buffer.alloc(100_000))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
    }
  }

  /** Moves the broker's data back to the large disk, without the ballast. */
  async enlarge(cluster: Cluster): Promise<void> {
    const data = this.#directoryOf(cluster)
    await rm(join(data, 'ballast'), { force: true })
    await cp(data, `${data}.copy`, { recursive: true })
    this.unmount(cluster)
    await rm(data, { recursive: true })
    await rename(`${data}.copy`, data)
  }

  unmount(cluster: Cluster): void {
    if (this.#cancelCleanUp === undefined) return
    runNow('umount', ['--lazy', this.#directoryOf(cluster)])
    this.#cancelCleanUp()
    this.#cancelCleanUp = undefined
  }
}
