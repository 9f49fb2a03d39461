/** Log directories that can hang: each is a file system of its own on a loop device, which `fsfreeze` blocks. Needs root. */
import { spawn } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { unitDirectoryOf } from '../servers/layout.ts'
import { runNow, runOrThrow } from '../helpers/run.ts'

const DEADLINE_MS = 30_000
/** The image is sparse, so only what the broker writes takes space. */
const IMAGE_BYTES = 8 * 2 ** 30

/** Waits for the end of its standard input, which comes however this process ends, even by SIGKILL. */
const THAW_AT_END_OF_INPUT = 'read -r _; mountpoint -q "$1" && fsfreeze --unfreeze "$1"'

export class FreezableDisk {
  readonly #mountPoint: string
  #dismissGuard: (() => void) | undefined

  constructor(clusterDirectory: string, broker: number) {
    this.#mountPoint = mountPointOf(clusterDirectory, `kafka${broker}`)
  }

  get isFrozen(): boolean {
    return this.#dismissGuard !== undefined
  }

  /** Call before the broker's storage is formatted. */
  async mount(): Promise<void> {
    const image = `${this.#mountPoint}.img`
    mkdirSync(this.#mountPoint, { recursive: true })
    writeFileSync(image, '')
    truncateSync(image, IMAGE_BYTES)
    await runOrThrow('mkfs.ext4', ['-q', '-O', '^has_journal', '-T', 'largefile', image], DEADLINE_MS)
    await runOrThrow('mount', ['-o', 'loop,noatime,noinit_itable', image, this.#mountPoint], DEADLINE_MS)
    // Kafka refuses a log directory that contains anything but partitions.
    rmSync(join(this.#mountPoint, 'lost+found'), { recursive: true })
  }

  /** Every write blocks from now on. Reads still work. */
  async freeze(): Promise<void> {
    if (this.isFrozen) throw new Error(`${this.#mountPoint} is frozen already`)
    // fsfreeze takes any path, and would freeze the file system of the machine.
    if (!isMountPoint(this.#mountPoint)) throw new Error(`${this.#mountPoint} is not mounted`)
    const guard = spawn('sh', ['-c', THAW_AT_END_OF_INPUT, 'sh', this.#mountPoint], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    })
    this.#dismissGuard = () => guard.kill()
    await runOrThrow('fsfreeze', ['--freeze', this.#mountPoint], DEADLINE_MS)
  }

  async thaw(): Promise<void> {
    if (!this.isFrozen) throw new Error(`${this.#mountPoint} is not frozen`)
    await runOrThrow('fsfreeze', ['--unfreeze', this.#mountPoint], DEADLINE_MS)
    this.#dismissGuard?.()
    this.#dismissGuard = undefined
  }
}

/**
 * Thaws and unmounts the disks in a cluster's directory. Do this before killing its servers: a process that waits for
 * a frozen disk cannot exit.
 */
export function releaseDisks(clusterDirectory: string): void {
  if (statSync(clusterDirectory, { throwIfNoEntry: false }) === undefined) return
  const brokers = readdirSync(clusterDirectory).filter((name) => /^kafka\d+$/.test(name))
  for (const mountPoint of brokers.map((unit) => mountPointOf(clusterDirectory, unit)).filter(isMountPoint)) {
    runNow('fsfreeze', ['--unfreeze', mountPoint])
    runNow('umount', ['--lazy', mountPoint])
  }
}

function mountPointOf(clusterDirectory: string, unit: string): string {
  return join(unitDirectoryOf(clusterDirectory, unit), 'data')
}

function isMountPoint(path: string): boolean {
  const device = statSync(path, { throwIfNoEntry: false })?.dev
  return device !== undefined && device !== statSync(dirname(path)).dev
}
