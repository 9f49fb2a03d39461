/** The cluster of bench/month.ts, and what happens to it each day. */
import { dayMs, hourMs } from '../../testbed/simulator/kafka/traffic.ts'
import type { Event, Month, TimedEvent } from '../../testbed/simulator/months/month.ts'

export const faultsPerDay = 2
/** A fault lasts until its alerts fire. */
const faultMs = 75_000

const timed = (at: number, events: readonly Event[]): TimedEvent[] => events.map((event) => ({ ...event, at }))

/** Three topics, each with a group. Their names all have the same length, so that they do not make the state file grow. */
function shortLived(hour: number): readonly TimedEvent[] {
  return ['123', '231', '312'].flatMap((replicas) => {
    const name = `job-${String(hour).padStart(6, '0')}-${replicas}`
    const reader = { name: `readers-of-${name}`, topics: [name], type: 'classic', commitEvery: 5 } as const
    return [
      ...timed(hour * hourMs, [
        { do: 'add-topic', setup: { name, replicas, minIsr: 2 } },
        { do: 'add-application', setup: reader },
      ]),
      ...timed((hour + 2) * hourMs, [{ do: 'delete-topic', topic: name }]),
    ]
  })
}

function eventsOf(day: number): readonly TimedEvent[] {
  const two = [1 + (day % 3), 1 + ((day + 1) % 3)]
  const one = two.slice(0, 1)
  const at = (hour: number): number => day * dayMs + (hour + 0.5) * hourMs
  const fault = (hour: number, ids: readonly number[], eventOf: (id: number, isRepair: boolean) => Event) =>
    [false, true].flatMap((isRepair) =>
      timed(
        at(hour) + (isRepair ? faultMs : 0),
        ids.map((id) => eventOf(id, isRepair)),
      ),
    )
  const faults = [
    fault(2, one, (broker, isRepair) => ({ do: isRepair ? 'start' : 'kill', broker })),
    fault(6, one, (broker, isRepair) => ({ do: isRepair ? 'start' : 'pause', broker })),
    fault(14, two, (broker, isRepair) => ({ do: isRepair ? 'start' : 'kill', broker })),
    fault(18, two, (voter, isRepair) => ({ do: isRepair ? 'start-voter' : 'kill-voter', voter })),
  ]
  return [
    ...faults.filter((_, i) => i % 2 === day % 2).flat(),
    { at: at(10), do: 'roll', brokers: [1, 2, 3], downSeconds: 5 },
    ...Array.from({ length: 12 }, (_, i) => shortLived(24 * day + 2 * i)).flat(),
  ]
}

export function monthOf(mode: Month['mode'], days: number): Month {
  const topics = [{ name: 'orders', replicas: '123 231 312', minIsr: 2 }]
  const events = Array.from({ length: days }, (_, day) => eventsOf(day)).flat()
  return { mode, brokers: 3, days, peakShare: 0.5, workloads: [{ name: 'plan', topics, events }] }
}
