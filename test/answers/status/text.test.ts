import { describe, expect, it } from 'vitest'
import { statusOf } from '../../../src/answers/status/status.ts'
import { statusText } from '../../../src/answers/status/text.ts'
import { allDown, onlyAnswering, rf3, running, statusIn } from '../../support/outages.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

it('the terminal names a followed log that is not read, and why', () => {
  const status = statusOf(new TestStore().state, { version: 'test', name: undefined, changes: [] })
  expect(statusText(status)).not.toContain('log files')
  const logs = { files: 2, unread: 1, troubled: [{ path: 'nginx.log', text: 'no line is recognised' }] }
  expect(statusText({ ...status, logs })).toContain('Unread or lagging log files\n  nginx.log: no line is recognised\n')
})

it('the terminal lists five changes, and an older one that names a cause', () => {
  const status = statusOf(new TestStore().state, { version: 'test', name: undefined, changes: [] })
  const change = { at: undefined, text: 'routine', count: 1 }
  const cause = { ...change, text: 'disk full', severity: 'critical' } as const
  const text = statusText({ ...status, changes: [...Array.from({ length: 25 }, () => change), cause] })
  expect(text).toContain(`(UTC)\n${'  routine\n'.repeat(5)}  disk full\n  and 20 more on the status page`)
})

it('the terminal gives the same advice for two consumer groups once', () => {
  const group = { diagnosis: 'stuck', label: 'stuck', text: '', advice: 'Check the consumer.' } as const
  const groupsInTrouble = { count: 2, worst: ['a', 'b'].map((id) => ({ id, ...group })) }
  expect(statusText({ ...statusIn(new TestStore()), groupsInTrouble })).toMatch(
    /consumer\.\n {2}b stuck: +See the advice for a\./,
  )
})

describe('a high risk', () => {
  const single = { leader: 1, replicas: [1] }
  const sentence = 'High risk: one broker failure would take partitions offline.'

  it('is beside the verdict, and leaves the level as it is', () => {
    const [first] = statusText(statusIn(running([single]))).split('\n')
    expect(first).toMatch(/^OK: Serving/)
    expect(first).toContain(sentence)
  })

  it('follows the advice of a warning on a line of its own', () => {
    const store = onlyAnswering(running([single, rf3(1)]), [1, 2], [single, rf3(1, [1, 2])])
    expect(statusText(statusIn(store)).split('\n', 2)).toEqual([expect.stringMatching(/^WARNING: /), sentence])
  })

  it('is not named without one, or in an outage', () => {
    expect(statusIn(running([rf3(1)])).highRisk).toBeUndefined()
    expect(statusIn(allDown(running([single]))).highRisk).toBeUndefined()
    const offline = onlyAnswering(running([single]), [2, 3], [{ ...single, leader: -1 }])
    expect(statusIn(offline)).toMatchObject({ level: 'critical', highRisk: undefined })
  })
})
