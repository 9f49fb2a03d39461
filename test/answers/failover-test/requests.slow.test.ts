import { describe, expect, it } from 'vitest'
import type { FailoverTestStatus } from '../../../src/model/records/failover-test.ts'
import { memoize } from '../../../src/model/helpers/memoize.ts'
import { crash, Scene, type Script } from './scene.ts'

const caller = { name: 'ops@laptop', signal: new AbortController().signal }
const start = (scene: Scene, query: string) => scene.tests.start(new URLSearchParams(query), caller)

async function started(scene: Scene, query = ''): Promise<string> {
  const answer = await start(scene, `broker=2&deadline=40s&${query}`)
  expect(answer?.answer, answer?.text).toBe('yes')
  scene.pass(1_000)
  return answer?.test?.id ?? ''
}

/** Follows a test as the command does, until the cluster has recovered or the deadline has passed. */
function follow(scene: Scene, id: string): FailoverTestStatus | undefined {
  for (;;) {
    scene.pass(500)
    const test = scene.tests.progress(id)
    if (test === undefined || test.isOver || test.phase === 'recovered') return test
  }
}

interface Case {
  readonly why: string
  readonly script: Script
  readonly query?: string
  readonly scene?: ConstructorParameters<typeof Scene>[0]
  readonly expected: Partial<FailoverTestStatus>
}

const limit = 'max-unavailable=10s'
const rotated = (first: number) => [0, 1, 2].map((i) => ((first + i) % 3) + 1)

const cases: readonly Case[] = [
  {
    why: 'a crash within the limit',
    script: crash(),
    query: limit,
    expected: { result: 'passed', stalledSeconds: 9.1, lostRecords: 0, recoverySeconds: 20.5, offlineSeconds: 0 },
  },
  {
    why: 'a crash beyond the limit',
    script: crash(),
    query: 'max-unavailable=9s',
    expected: { result: 'failed', phase: 'recovered' },
  },
  {
    why: 'a clean stop stalls nothing',
    script: [
      [5, { down: [2], removed: [2] }],
      [1, {}],
    ],
    query: limit,
    expected: { result: 'passed', stalledSeconds: 0.1 },
  },
  {
    why: 'lost records fail without a limit',
    script: crash({ lost: 3 }),
    expected: { result: 'failed', lostRecords: 3 },
  },
  {
    why: 'no loss is claimed unless the canary has looked',
    script: crash({ isUnchecked: true }),
    expected: { result: 'unknown', lostRecords: undefined },
  },
  { why: 'a fault that never arrives', script: [], expected: { result: 'unknown', phase: 'waiting_for_fault' } },
  {
    why: 'the command hits the wrong broker',
    script: [
      [5, { down: [3], removed: [3] }],
      [1, {}],
    ],
    expected: { result: 'unknown', phase: 'waiting_for_fault' },
  },
  {
    why: 'a pause that is shorter than the session tests no failover',
    script: [
      [3, { down: [2] }],
      [1, {}],
    ],
    query: limit,
    expected: { result: 'unknown', stalledSeconds: 3.1 },
  },
  {
    why: 'a broker that is cut off only from its peers',
    script: [
      [8, { error: 'not_replicated' }],
      [5, { removed: [2] }],
      [1, {}],
    ],
    expected: { result: 'passed', stalledSeconds: 8.1, recoverySeconds: 13.5 },
  },
  {
    why: 'Kafka never fails over',
    script: [[1, { down: [2] }]],
    expected: { result: 'failed', phase: 'failing_over' },
  },
  {
    why: 'the broker never returns',
    script: crash().slice(0, 2),
    expected: { result: 'failed', recoverySeconds: undefined, lostRecords: undefined },
  },
  {
    why: 'the broker never catches up',
    script: crash().slice(0, 3),
    expected: { result: 'failed', phase: 'recovering' },
  },
  {
    why: 'a moment in sync is no recovery',
    script: [...crash(), [1, { behind: [2] }]],
    expected: { result: 'failed', recoverySeconds: undefined },
  },
  {
    why: 'another broker stays down',
    script: [...crash(), [1, { down: [3], removed: [3] }]],
    expected: { result: 'failed', phase: 'recovering' },
  },
  {
    why: "a quota's delay is not the cluster's",
    script: [...crash().slice(0, 1), [6, { down: [2], removed: [2], error: 'throttled' }], [1, {}]],
    query: limit,
    expected: { result: 'unknown', phase: 'recovered' },
  },
  {
    why: 'a topic with one replica is offline for longer than the canary stalls',
    script: [
      [15, { down: [2], removed: [2] }],
      [1, {}],
    ],
    scene: { orders: [2] },
    query: `${limit}&accept=single-replica`,
    expected: { result: 'failed', stalledSeconds: 0.1, offlineSeconds: 15 },
  },
  {
    why: 'a topic with one replica is unavailable from the crash on',
    script: [...crash().slice(0, 2), [1, {}]],
    scene: { orders: [2] },
    query: `${limit}&accept=single-replica`,
    expected: { result: 'failed', offlineSeconds: 15 },
  },
  {
    why: 'a topic stays under min ISR after the canary writes again',
    script: crash(),
    scene: { orders: [2, 3] },
    query: 'accept=strict-min-isr',
    expected: { result: 'passed', stalledSeconds: 9.1, unavailableSeconds: 20 },
  },
  {
    why: "a weak canary's own partition is no outage",
    script: [
      [30, { down: [2], removed: [2] }],
      [1, {}],
    ],
    scene: { canary: [[1], [2], [3]] },
    query: limit,
    expected: { result: 'passed', unavailableSeconds: 0.1, offlineSeconds: 0 },
  },
  {
    why: "with a weak canary the users' topics decide",
    script: crash(),
    scene: { canary: [[2]] },
    query: 'max-unavailable=5s',
    expected: { result: 'failed', unavailableSeconds: 9, stalledSeconds: undefined },
  },
  {
    why: 'a new leader has more partitions than the canary writes to',
    script: crash(),
    scene: { canary: Array.from({ length: 30 }, (_, i) => rotated(i)) },
    query: limit,
    expected: { result: 'passed' },
  },
  {
    why: 'without a canary its figures are absent',
    script: crash(),
    scene: { canary: [] },
    expected: { result: 'passed', stalledSeconds: undefined, lostRecords: undefined, recoverySeconds: 20 },
  },
]

describe('the result of a failover test', () => {
  const run = memoize(async ({ script, query, scene: setup }: Case) => {
    const scene = new Scene(setup)
    const id = await started(scene, query)
    scene.play(script)
    return follow(scene, id)
  })

  it.each(cases)('$why', async (row) => {
    expect(await run(row)).toMatchObject(row.expected)
  })

  it('is put into words', async () => {
    const lines: string[] = []
    for (const row of cases) lines.push(`${row.why}\n  ${(await run(row))?.text ?? ''}\n`)
    await expect(lines.join('')).toMatchFileSnapshot('results.txt')
  })

  it('does not say that writes succeed while a topic rejects them', async () => {
    const scene = new Scene({ orders: [2, 3] })
    const id = await started(scene, 'accept=strict-min-isr')
    scene.play(crash())
    scene.pass(13_000)
    expect(scene.tests.progress(id)?.progress).toContain('Broker 2 is down. Writes to orders fail or stall.')
  })

  it('is unknown if the test is ended before the recovery', async () => {
    const scene = new Scene()
    const id = await started(scene)
    scene.play(crash())
    scene.pass(12_000)
    expect(scene.tests.end(id)).toMatchObject({ result: 'unknown', isOver: true })
  })

  it('gives a lower bound for a short stall that outlasts the test', async () => {
    const scene = new Scene()
    const id = await started(scene)
    scene.play([
      [5, { down: [2], removed: [2] }],
      [1, {}],
    ])
    follow(scene, id)
    scene.play([[1, { error: 'not_replicated' }]])
    scene.pass(1_500)
    expect(scene.tests.end(id)?.text).toContain('Writes stalled for at least 1.5 s.')
  })

  it('does not blame the cluster for a pause of the exporter', async () => {
    const scene = new Scene()
    const id = await started(scene, limit)
    scene.store.pass(11_000)
    scene.play(crash())
    expect(follow(scene, id)).toMatchObject({ result: 'unknown', phase: 'recovered' })
  })

  it('names only an incident that overlaps the test', async () => {
    const scene = new Scene()
    const id = await started(scene)
    expect(scene.tests.progress(id)?.incident).toBeUndefined()
    scene.incidents.unshift({ id: 'new', until: undefined })
    expect(scene.tests.end(id)?.incident).toBe('new')
  })
})

describe('starting a failover test', () => {
  it.each([
    ['may-stop says no', { orders: [2] }, '', 'no'],
    ['a limit needs the canary', { canary: [] }, limit, 'unknown'],
    ['the broker leads no partition of the canary', { canary: [[1, 2, 3]] }, '', 'unknown'],
    ['a test cannot be forced', {}, 'force=true', undefined],
    ['the deadline is bounded', {}, 'deadline=2h', undefined],
    ['a limit must be a duration', {}, 'max-unavailable=soon', undefined],
    ['a misspelt key is not ignored', {}, 'max-unavailible=1s', 'unknown'],
  ])('is refused, and leaves nothing behind: %s', async (_, setup, query, answer) => {
    const scene = new Scene(setup)
    expect((await start(scene, `broker=2&${query}`))?.answer).toBe(answer)
    expect([scene.store.state.turns, scene.shortened]).toEqual([[], undefined])
  })

  it.each([
    ['the broker is already down', { down: [2], removed: [2] }],
    ['the canary is denied', { error: 'denied' }],
  ] as const)('is refused if %s', async (_, moment) => {
    const scene = new Scene()
    scene.play([[1, moment]])
    scene.pass(10_000)
    expect((await start(scene, 'broker=2'))?.answer).not.toBe('yes')
  })

  it('takes a turn that blocks other callers', async () => {
    const scene = new Scene()
    await started(scene)
    expect(scene.store.state.turns).toMatchObject([{ holder: 'ops@laptop', reason: 'failover test' }])
    expect((await scene.turns.takeTurn(new URLSearchParams('broker=1'), { ...caller, name: 'b' }))?.answer).toBe('no')
  })

  it('runs one test at a time', async () => {
    const scene = new Scene()
    const answers = await Promise.all([start(scene, 'broker=2'), start(scene, 'broker=2')])
    expect(answers.map((answer) => answer?.answer)).toEqual(['yes', 'unknown'])
    expect((await start(scene, 'broker=2'))?.answer).toBe('unknown')
  })

  it('restores the canary and keeps the turn if the caller disappears', async () => {
    const scene = new Scene()
    const id = (await start(scene, 'broker=2'))?.test?.id ?? ''
    expect(scene.shortened).toEqual([100, 60_000])
    scene.pass(60_000)
    expect(scene.shortened).toEqual([100, 0])
    expect(scene.tests.progress(id)).toMatchObject({ isOver: true, result: 'unknown' })
    expect(scene.shortened).toEqual([100, 0])
    expect(scene.store.state.turns).toHaveLength(1)
  })
})
