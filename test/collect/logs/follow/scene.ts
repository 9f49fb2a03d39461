import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFollower, type FollowerOverrides } from '../../../../src/collect/logs/follow/create-follower.ts'
import type {
  LogFollower,
  FollowerOptions,
  LinesSink,
  LogStream,
} from '../../../../src/collect/logs/follow/follower.ts'
import type { LogFile } from '../../../../src/model/facts/logs.ts'

/** A temporary directory, a manual clock, and a record of everything that a follower emits. */
export class FollowerScene {
  readonly directory: string
  now = 1_000_000
  readonly failures: string[] = []
  readonly warnings: string[] = []
  /** The complete text of each stream, by stream id. */
  readonly streams = new Map<number, { readonly stream: LogStream; text: string }>()
  /** The sink calls in order, such as `lines 1`, `quiet 1`, `ended 1`. */
  readonly calls: string[] = []
  text = ''
  largest = 0

  readonly sink: LinesSink = {
    lines: (stream, text) => {
      this.largest = Math.max(this.largest, text.length)
      this.calls.push(`lines ${stream.id}`)
      this.text += text
      const known = this.streams.get(stream.id) ?? { stream, text: '' }
      this.streams.set(stream.id, { stream, text: known.text + text })
    },
    quiet: (stream) => void this.calls.push(`quiet ${stream.id}`),
    ended: (stream) => void this.calls.push(`ended ${stream.id}`),
  }

  constructor(parent = tmpdir()) {
    this.directory = mkdtempSync(join(parent, 'follower-'))
  }

  path(name: string): string {
    return join(this.directory, name)
  }

  follow(
    options: Partial<FollowerOptions> & { readonly files?: readonly string[] } = {},
    overrides: FollowerOverrides = {},
  ): LogFollower {
    const { files = ['server.log'], ...rest } = options
    return createFollower(
      {
        patterns: files.map((file) => ({ pattern: file === '-' ? '-' : this.path(file), component: 'kafka' as const })),
        positions: undefined,
        fromStart: false,
        clock: () => ({ mono: this.now, wall: Date.now() }),
        events: {
          failed: (path, { reason }) => this.failures.push(`${path.slice(this.directory.length + 1)} ${reason}`),
          warn: (message, { bytes }) => this.warnings.push(bytes === undefined ? message : `${message}: ${bytes}`),
        },
        ...rest,
      },
      // A busy machine can exceed the default disk timeout. Tests of a hung disk set their own.
      { timeoutMs: 60_000, ...overrides },
    )
  }

  /** Reads until nothing is left, and returns the new lines. */
  async read(follower: LogFollower, bytes = 64 * 1024 * 1024): Promise<readonly string[]> {
    const before = this.text.length
    for (let more = true, times = 0; more; times++) {
      if (times > 10_000) throw new Error('there is always more to read')
      more = await follower.read(bytes, new AbortController().signal, this.sink)
    }
    return this.text.slice(before).split('\n').slice(0, -1)
  }

  file(follower: LogFollower, name = 'server.log'): LogFile | undefined {
    return follower.files().find(({ path }) => path === (name === '-' ? '-' : this.path(name)))
  }

  clean(): void {
    rmSync(this.directory, { recursive: true, force: true })
  }
}
