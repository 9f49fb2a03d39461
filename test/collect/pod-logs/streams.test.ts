import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { KubernetesClient } from '../../../src/collect/kubernetes/client.ts'
import type { LogsUpdate } from '../../../src/collect/logs/remote/origin.ts'
import { deadline } from '../../../src/collect/net/deadline.ts'
import { detailedPodOf } from '../../../src/collect/pod-logs/pod-details.ts'
import { failureText, PodFollower } from '../../../src/collect/pod-logs/pod-follower.ts'
import { StampedLines } from '../../../src/collect/pod-logs/stamped-lines.ts'
import { runs } from '../../support/property-runs.ts'
import { ago, podObject } from './pods.ts'

it('passes on each line once, wherever the streams break', async () => {
  const pauses = fc.array(fc.constantFrom(0, 1, 400, 1_500), { minLength: 1, maxLength: 30 })
  const property = fc.property(
    pauses,
    fc.array(fc.nat(600)),
    fc.integer({ min: 1, max: 99 }),
    (pausesMs, breaks, size) => {
      let ms = Date.UTC(2026, 0)
      const log = pausesMs.map((pauseMs, i) => `${new Date((ms += pauseMs)).toISOString()} ${i}\n`)
      const seen: string[] = []
      const lines = new StampedLines((text) => seen.push(text))
      for (const length of [...breaks, Infinity]) {
        const since = lines.begin().sinceTime?.slice(0, -1) ?? ''
        const body = log
          .filter((line) => line >= since)
          .join('')
          .slice(0, length)
        for (let i = 0; i < body.length; i += size) lines.take(body.slice(i, i + size))
        expect(lines.hasGap).toBe(false)
      }
      expect(seen).toEqual(pausesMs.map((_, i) => String(i)))
    },
  )
  await fc.assert(property, runs(200))
})

it('passes on a line only once, even if its timestamp is older than that of the line before it', () => {
  const seen: string[] = []
  const lines = new StampedLines((text) => seen.push(text))
  const log = '2026-01-01T00:00:00.5Z a\n2026-01-01T00:00:00.4Z b\n'
  for (const body of [log, log, `${log}2026-01-01T00:00:00.45Z c\n`]) {
    lines.begin()
    lines.take(body)
  }
  expect(seen).toEqual(['a', 'b', 'c'])
})

/** Follows a container's log for `forMs`, against a fake API server whose responses each end at once. */
async function follow(container: object, respond: (query: string) => string | number, forMs: number) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const seen = { requests: 0, gaps: 0, failure: '', updates: [] as LogsUpdate[] }
  const text: KubernetesClient['text'] = (path, { onAccepted }, onText) => {
    seen.requests++
    const body = respond(path)
    if (typeof body === 'number') return Promise.resolve({ ok: false, status: body, detail: '' })
    onAccepted?.()
    onText(body)
    return Promise.resolve({ ok: true, value: undefined })
  }
  const follower = new PodFollower(
    { text } as KubernetesClient,
    { namespace: 'shop', name: 'kafka-0', container: 'kafka', program: 'kafka' },
    { take: (update) => seen.updates.push(update), fail: (reason) => (seen.failure = reason), gap: () => seen.gaps++ },
  )
  follower.update(detailedPodOf(podObject('kafka-0', container))?.containers[1])
  void follower.run()
  await vi.advanceTimersByTimeAsync(forMs)
  follower.stop()
  return seen
}

it.each([
  [5, [{ event: 'kafka_fatal', at: Date.parse(ago(5)), isPast: true }]],
  [3_600, []],
])('reads the previous container only if its exit is part of this outage (%i s ago)', async (seconds, events) => {
  const terminated = { containerID: 'old', exitCode: 1, finishedAt: ago(seconds) }
  const fatal = `${ago(seconds)} 2001-01-01 00:00:00 ERROR [main] Kafka$:28 - Exiting Kafka due to fatal exception\n`
  const { updates } = await follow(
    { lastState: { terminated } },
    (query) => (query.includes('previous') ? fatal : ''),
    300_000,
  )
  expect(updates.flatMap(({ newest, isPast }) => newest.map((event) => ({ ...event, isPast })))).toMatchObject(events)
})

it('hides a secret in the quote from a log that it cannot read', async () => {
  const banner = `${ago(0)} + export KAFKA_SSL_KEYSTORE_PASSWORD=hunter2\n`.repeat(1_100)
  const { updates } = await follow({}, () => banner, 2_000)
  expect(updates.at(-1)?.files[0]?.failure).toContain('KAFKA_SSL_KEYSTORE_PASSWORD')
  expect(JSON.stringify(updates)).not.toContain('hunter2')
})

it('backs off after a refusal, and names the remedy', async () => {
  const { requests, failure } = await follow({}, () => 403, 120_000)
  expect(requests).toBe(8)
  expect(failure).toContain('Grant get on pods/log in the namespace shop')
})

it('pauses in a flood, and reports the gap', async () => {
  let second = 0
  const { requests, gaps, updates } = await follow({}, () => `${ago(second--)} ${'x'.repeat(5 << 20)}\n`, 9_000)
  expect([requests, gaps]).toEqual([4, 3])
  expect(updates.at(-1)?.files[0]?.failure).toContain('lines are skipped')
})

it("reports the kubelet's own error message as a failure to read the log", async () => {
  const { failure } = await follow({}, () => 'failed to create fsnotify watcher: too many open files', 2_000)
  expect(failure).toMatch(/^the kubelet reports .*too many open files.*max_user_instances/)
  const detail = 'HTTP 500: Get "https://node:10250/containerLogs/shop/kafka-0/kafka": dial tcp: i/o timeout'
  expect(failureText({ ok: false, status: 500, detail }, '')).toContain('cannot reach the kubelet')
})

it.each([
  { lateMs: -500, events: ['kafka_signal'], gaps: 0 },
  { lateMs: 1_000, events: ['kafka_signal'], gaps: 0 },
  { lateMs: 60_000, events: [], gaps: 1 },
])("reads a deleted pod's last lines, or counts a gap: %j", async ({ lateMs, ...expected }) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const seen = { events: [] as string[], gaps: 0 }
  const deletedAtMs = 20_000
  let firstLine = `${ago(9)} Starting\n`
  const text: KubernetesClient['text'] = async (path, { onAccepted, signal, timeoutMs }, onText) => {
    onAccepted?.()
    onText(firstLine)
    if (path.includes('follow')) {
      const end = new Promise((resolve) => void setTimeout(resolve, deletedAtMs + lateMs, true))
      if ((await deadline(end, timeoutMs, signal)) === undefined) return { ok: false, detail: '' }
      onText(`${ago(5)} [2026-01-01 00:00:00,000] INFO Terminating process due to signal SIGTERM\n`)
    }
    return { ok: true, value: undefined }
  }
  const follower = new PodFollower(
    { text } as KubernetesClient,
    { namespace: 'shop', name: 'kafka-0', container: 'kafka', program: 'kafka' },
    {
      take: ({ newest }) => seen.events.push(...newest.map(({ event }) => event)),
      fail: (reason) => expect.fail(reason),
      gap: () => seen.gaps++,
    },
  )
  const start = (containerID: string) =>
    follower.update(detailedPodOf(podObject('kafka-0', { containerID }))?.containers[1])
  start('a')
  void follower.run()
  await vi.advanceTimersByTimeAsync(deletedAtMs)
  firstLine = `${ago(0)} Starting\n`
  start('b')
  await vi.advanceTimersByTimeAsync(5_000)
  follower.stop()
  expect(seen).toEqual(expected)
})
