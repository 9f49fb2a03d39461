/** Checks that a broker which the exporter names as degraded, in a metric or in a next step, is the one that was broken. */
import { holdsThroughout, impairmentAt, isBrokerUp, latest, wasStarved } from '../history.ts'
import { brokersAffectedBy, type Impairment } from '../plan.ts'
import type { Event, NightRecord } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

/**
 * For each reason of `kafka_ha_broker_degraded`, how long it may outlast the repair. A follower has to reconnect and
 * fetch, `slow` describes the last minute, and `isr_flapping` counts the drops of several minutes.
 */
const LINGER_MS: Readonly<Record<string, number>> = {
  not_replicating: 30_000,
  not_fetched_from: 30_000,
  isolated: 30_000,
  not_writing: 30_000,
  slow: 90_000,
  isr_flapping: 900_000,
}
const STARVED_WINDOW_MS = 30_000

interface Naming {
  readonly broker: number
  readonly reason: string
}

/** Returns one finding for each episode, broker, reason and outcome. */
export function judgeNamedBrokers(record: NightRecord): Finding[] {
  const findings = new Map<string, Finding>()
  for (const event of record.events)
    for (const naming of namingsIn(event)) {
      const finding = judgeNaming(record, naming, event.at)
      const key = JSON.stringify([latest(record, 'episode', event.at)?.at, naming, finding.outcome])
      if (!findings.has(key)) findings.set(key, finding)
    }
  return [...findings.values()]
}

function namingsIn(event: Event): Naming[] {
  if (event.kind === 'scrape')
    return Object.entries(event.degraded ?? {}).map(([broker, reason]) => ({ broker: Number(broker), reason }))
  if (event.kind !== 'status') return []
  return event.steps
    .filter(({ kind, reason }) => kind === 'broker' && reason in LINGER_MS)
    .flatMap(({ targets, reason }) => targets.map((broker) => ({ broker: Number(broker), reason })))
}

function judgeNaming(record: NightRecord, { broker, reason }: Naming, at: number): Finding {
  const { held, violated, undecided } = about('named broker', at)
  const ever = (condition: (impairment: Impairment | undefined, then: number) => boolean): boolean =>
    !holdsThroughout(record, at - (LINGER_MS[reason] ?? 0), at, (then) => !condition(impairmentAt(record, then), then))
  const text = `broker ${broker} was named as ${reason}`
  if (ever((impairment) => impairment?.broker === broker && impairment.type !== 'link')) {
    const change = latest(record, 'impairment', at)
    const delay = change?.isActive === true ? ` after ${((at - change.at) / 1_000).toFixed(1)} s` : ''
    return held(`${text}${delay}`)
  }
  if (ever((_, then) => !isBrokerUp(record, broker, then))) return held(`${text}; it had been paused or stopped`)
  if (ever((impairment) => impairment !== undefined && brokersAffectedBy(impairment).includes(broker)))
    return undecided(`${text}; only one of its links was blocked`)
  if (wasStarved(record, at - STARVED_WINDOW_MS, at)) return undecided(`${text}; the machine was starved`)
  return violated(`${text}, and was not broken`)
}
