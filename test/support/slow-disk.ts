import { afterEach, beforeEach, vi } from 'vitest'

/** Freezes timers in the calling test file, because a busy machine can exceed the exporter's disk timeouts. */
export function withoutDiskDeadlines(): void {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
  afterEach(() => void vi.useRealTimers())
}
