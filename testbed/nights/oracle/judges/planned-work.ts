/** Checks that the canary's topic does not stand in the operator's way, and that leftovers of planned work are named. */
import { eventsOf, wasStarved } from '../history.ts'
import type { Leftover } from '../plan.ts'
import type { KafkaView, NightRecord } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

/**
 * How soon the exporter must name a leftover. Configs are read every 60 s, and the metadata every 5 s
 * (docs/reference/metrics.md).
 */
export const LEFTOVER_DEADLINE_MS = 65_000
/**
 * The replication factor of the canary's topic. It is up to three (docs/topics/canary.md), and every night gives the
 * exporter the addresses of at least three brokers.
 */
const CANARY_REPLICAS = 3

const commands: Readonly<Record<Leftover, RegExp>> = {
  throttle: /--delete-config[ =]\S*replication\.throttled/,
  'fenced broker': /kafka-cluster\S* unregister/,
}

export const namesLeftover = (advice: string, leftover: Leftover): boolean => commands[leftover].test(advice)

export function judgeLeftovers(record: NightRecord): Finding[] {
  return eventsOf(record, 'leftover').map(({ leftover, since, isNamed, at }) => {
    const { held, violated, undecided } = about('leftover', at)
    if (isNamed) return held(`the ${leftover} was named with its command`)
    const text = `neither the status nor the risks had the command that removes the ${leftover}`
    return wasStarved(record, since, at) ? undecided(`${text}; the machine was starved`) : violated(text)
  })
}

export function judgeCanaryTopic(record: NightRecord): Finding[] {
  if (record.plan.setup.hasCanary !== true) return []
  const drains = eventsOf(record, 'operation').flatMap(({ operation, at }) =>
    operation.type === 'drain' ? [judgeDrain(record, operation.broker, at)] : [],
  )
  return [...judgeCreation(record), ...drains]
}

const replicasIn = ({ canary = {} }: KafkaView): (readonly number[])[] =>
  Object.values(canary).map(({ replicas }) => replicas)

function judgeCreation(record: NightRecord): Finding[] {
  const view = eventsOf(record, 'view').at(-1)
  if (view === undefined || record.failure !== undefined) return []
  const { held, violated } = about('canary topic', view.at)
  if (replicasIn(view).length === 0) return [violated('the topic was never created')]
  const factor = Math.min(...replicasIn(view).map(({ length }) => length))
  return [(factor < CANARY_REPLICAS ? violated : held)(`the topic has replication factor ${factor}`)]
}

/**
 * Checks that the canary has put no replica on a drained broker. The last view is enough: a night drains a broker only
 * once, so a replica that came back is still there.
 */
function judgeDrain(record: NightRecord, broker: number, at: number): Finding {
  const { held, violated, undecided } = about('canary topic', at)
  const view = eventsOf(record, 'view', at).at(-1)
  const hasEnded = eventsOf(record, 'operation', at).some(({ operation }) => operation.type === 'remove-broker')
  if (view === undefined || !hasEnded) return undecided(`the drain of broker ${broker} did not end`)
  return replicasIn(view).flat().includes(broker)
    ? violated(`the canary put a replica on broker ${broker}, which had been drained`)
    : held(`the canary left the drained broker ${broker} alone`)
}
