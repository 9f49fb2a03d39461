import { describe, expect, it } from 'vitest'
import type { Incident } from '../../../src/model/records/incident.ts'
import { importOnWire } from '../../../testbed/simulator/bundle.ts'
import type * as Suite from '../../../testbed/simulator/suite.ts'
import type { Setup, TimedAct } from '../../../testbed/simulator/story.ts'
import { checkExtents } from '../../../testbed/judges/reports/cost.ts'

const { play } = await importOnWire<typeof Suite>('suite.ts')

/** The newest incident of a story that must keep every invariant. */
async function incidentOf(setup: Setup, acts: readonly TimedAct[]): Promise<Incident | undefined> {
  let incidents: readonly Incident[] = []
  expect(await play({ setup, acts }, { sample: (_, exporter) => void (incidents = exporter.incidents()) })).toEqual([])
  return incidents[0]
}

const topic = (name: string, replicas: string, minIsr = 2) => ({ name, replicas, minIsr })
const topicsOf = (incident: Incident | undefined) => incident?.topics.map((each) => each.topic)

describe('a broker that only the exporter cannot reach', () => {
  it('is not confirmed as failed by the hung disk of another broker', async () => {
    const topics = [topic('orders', '23 13'), topic('payments', '2', 1)]
    const incident = await incidentOf({ mode: 'kraft', brokers: 3, topics, shortTimeouts: true }, [
      { after: 6, do: 'hang-disk', broker: 3 },
      { after: 8, do: 'hide', broker: 2 },
      { after: 20, do: 'wait' },
    ])
    expect(topicsOf(incident)).toEqual(['orders'])
    expect(incident?.title).toMatch(/^Broker 3 /)
  })

  it('does not end the stall of a partition that it leads', async () => {
    const incident = await incidentOf({ mode: 'kraft', brokers: 3, topics: [topic('orders', '132')] }, [
      { after: 6, do: 'block-fetches', broker: 2 },
      { after: 10, do: 'hide', broker: 1 },
      { after: 16, do: 'wait' },
    ])
    expect(incident?.summary.end).toMatch(/^Whether it has ended is not known/)
  })

  it('neither hides a later failure, nor is blamed for a partition under min ISR', async () => {
    const topics = [topic('orders', '231 321 123', 3), topic('payments', '21')]
    const incident = await incidentOf({ mode: 'zookeeper', brokers: 3, topics, shortTimeouts: true }, [
      { after: 6, do: 'hide', broker: 2 },
      { after: 6, do: 'pause', broker: 3 },
      { after: 28, do: 'wait' },
    ])
    expect(topicsOf(incident)).toEqual(['orders'])
    expect(incident?.title).toBe('Broker 3 hung')
    expect(incident?.impactMs).toBeGreaterThan(26_000)
  })
})

it("exempts the canary's partitions at the moment of a reload", async () => {
  const setup: Setup = {
    mode: 'kraft',
    brokers: 3,
    topics: [topic('orders', '312 213 132')],
    combined: true,
    timing: 694,
  }
  const acts: TimedAct[] = [
    { after: 6, do: 'kill', broker: 1 },
    { after: 3, do: 'reload' },
  ]
  expect(await play({ setup, acts })).toEqual([])
})

it('does not backdate a hung disk to canary writes that waited for a follower', async () => {
  const topics = [topic('orders', '132 231'), topic('payments', '21')]
  const incident = await incidentOf({ mode: 'kraft', brokers: 3, topics, canary: true }, [
    { after: 8, do: 'block-fetches', broker: 3 },
    { after: 10, do: 'hang-disk', broker: 2 },
    { after: 14, do: 'wait' },
  ])
  expect(incident?.title).toMatch(/^Broker 3 /)
  expect(incident?.topics.find((each) => each.topic === 'payments')?.unwritableMs).toBeLessThan(16_000)
})

it('does not backdate a failed disk to the ISR shrink of a blocked link', async () => {
  const topics = [topic('orders', '123 312 213 123', 3)]
  const incident = await incidentOf({ mode: 'elr', brokers: 3, topics, shortTimeouts: true, timing: 466 }, [
    { after: 5, do: 'block-link', broker: 2, leader: 3 },
    { after: 24, do: 'fail-disk', broker: 2 },
    { after: 7, do: 'wait' },
  ])
  expect(incident?.causes.map(({ kind }) => kind)).toEqual(['link_broken', 'disk_failed'])
})

describe('a peak', () => {
  it('is stated with its own duration', async () => {
    const topics = [topic('orders', '123 231 312'), topic('logs', '1', 1)]
    const incident = await incidentOf({ mode: 'kraft', brokers: 3, topics, shortTimeouts: true }, [
      { after: 6, do: 'kill', broker: 1 },
      { after: 26, do: 'wait' },
    ])
    expect(incident?.worst?.text).toMatch(
      /^At least 1 partition without writes for 2\d s, and 4 partitions for [3-6].* of that time$/,
    )
    expect(incident?.summary.impact).toMatch(
      /: logs \(1 partition\) took no writes with acks=all for 2\d s, and partitions of orders for [3-6]/,
    )
  })

  it.each([
    ['Up to 8 partitions without writes for at least 6 min 57 s', '', 'violated'],
    ['At least 1 partition without writes for 6 min 57 s, and 8 partitions for 60 s of that time', '', 'violated'],
    ['', 'a (1 partition) took no writes with acks=all for 59 min 1 s', 'violated'],
    ['', 'Clients were affected for 6 min 57 s: 8 partitions of a took no writes with acks=all.', 'violated'],
    ['At least 1 partition without writes for 6 min 57 s, and 8 partitions for 16 s of that time', '', 'held'],
  ])('of 16 s in "%s%s" is judged as %s', (text, summary, outcome) => {
    const whole = { from: 0, until: 417_000 }
    const possible = [whole, ...Array.from({ length: 7 }, () => ({ from: 0, until: 16_000 }))]
    const told = { ...whole, id: '', kind: 'outage', title: '', worst: { ...whole, text }, impactMs: whole.until }
    expect(checkExtents(told, summary, { injections: [], certain: [], possible })?.outcome).toBe(outcome)
  })
})

it('counts one failure for a broker that is killed early in a hang', async () => {
  const setup: Setup = { mode: 'zookeeper', brokers: 1, topics: [topic('orders', '1 1 1', 1)], shortTimeouts: true }
  const incident = await incidentOf({ ...setup, timing: 144 }, [
    { after: 6, do: 'pause', broker: 1 },
    { after: 5, do: 'stop', broker: 1 },
    { after: 18, do: 'wait' },
  ])
  expect(incident?.title).toMatch(/^Broker 1 (?:hung|crashed)$/)
})
