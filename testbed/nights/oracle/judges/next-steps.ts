/**
 * Checks two things about the exporter's next steps:
 * - Following them, and doing nothing else, ends the outage.
 * - They lose no records that a different broker start order would have kept, and none by stopping a broker.
 */
import { eventsOf, lastIsr, latest, MAJORITY, stateOf, votersUp, wasStarved } from '../history.ts'
import { causeOf, lossesOf, type Gap } from '../losses.ts'
import { brokerIds, brokerProcess, partitionsOf } from '../plan.ts'
import type { EventOf, NightRecord, Status } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

export function judgeNextSteps(record: NightRecord): Finding[] {
  const losses = lossesOf(record).flatMap((loss) => {
    const cause = causeOf(record, loss)
    if (cause.kind === 'step-stop') return [judgeStop(loss, cause.stop)]
    return cause.kind === 'start-order' ? judgeOrder(record, loss, cause.start) : []
  })
  return [...eventsOf(record, 'recovery').flatMap((recovery) => judgeRecovery(record, recovery)), ...losses]
}

function judgeRecovery(record: NightRecord, { outcome, startedAt, at }: EventOf<'recovery'>): Finding[] {
  if (outcome === 'no-outage') return []
  if (outcome === 'ended') return [about('next steps', at).held('the next steps ended the outage')]
  const actions = [...eventsOf(record, 'impairment', startedAt, at), ...eventsOf(record, 'act', startedAt, at)]
  const rescuedAt = actions.find(({ cause }) => cause === 'rescue')?.at
  if (rescuedAt === undefined)
    return [about('next steps', at).undecided('the outage ended late, but no further server had to be started')]
  const { violated, undecided } = about('next steps', rescuedAt)
  const steps = latest(record, 'status', rescuedAt)?.steps ?? []
  const last = steps.map(({ action, kind, targets }) => `${action} ${kind} ${targets.join(',')}`).join('; ')
  const text = `the next steps did not end the outage, and other steps did; the last ones were: ${last || 'none'}`
  return [wasStarved(record, startedAt, rescuedAt) ? undecided(`${text}; the machine was starved`) : violated(text)]
}

function judgeStop({ acknowledged, partition }: Gap, { at, process }: EventOf<'act'>): Finding {
  return about('next steps', at).violated(
    `a step stopped ${process}, the only in-sync replica of ${partition.name}, and ${acknowledged.length} acknowledged records were lost`,
  )
}

function judgeOrder(record: NightRecord, loss: Gap, start: EventOf<'act'>): Finding[] {
  const { violated, undecided } = about('next steps', start.at)
  const { name, replicas } = loss.partition
  const [first = start] = eventsOf(record, 'act', loss.from, start.at).filter(
    ({ verb, process }) => verb === 'start' && brokerIds([process]).some((id) => replicas.includes(id)),
  )
  const before = first.at - 1
  // If a replica was already running, Kafka elects it regardless of the next steps.
  if (!areDown(record, replicas, before)) return []
  const text = `${start.process} was started while out of sync, and ${loss.acknowledged.length} acknowledged records of ${name} were lost`
  if (!hasSafeOrder(record, before)) return [undecided(`${text}; every order would have lost records`)]
  if (record.plan.setup.coordination === 'combined' && votersUp(record, before).length < MAJORITY)
    return [undecided(`${text}; the voters had to start together, and Kafka chose among them`)]
  if (couldOnlyWarn(record, loss, before))
    return [undecided(`${text}; the exporter could not know the ISR, and warned`)]
  return [violated(`${text}, which another order would have kept`)]
}

function areDown(record: NightRecord, brokers: readonly number[], at: number): boolean {
  return brokers.every((id) => stateOf(record, brokerProcess(id), at) === 'down')
}

/**
 * Whether the brokers can be started in an order that avoids unclean elections. For each partition that allows unclean
 * elections, the first replica to start must be in sync.
 */
function hasSafeOrder(record: NightRecord, at: number): boolean {
  let waiting = partitionsOf(record.plan.setup)
    .filter(({ topic, replicas }) => topic.allowsUncleanElection && areDown(record, replicas, at))
    .map(({ name, replicas }) => ({ replicas, isr: lastIsr(record, name, at) }))
  // A broker is safe to start if it is in the ISR of every waiting partition that it hosts. Starting it never makes
  // another broker unsafe, so take the first safe broker.
  while (waiting.length > 0) {
    const candidates = waiting.flatMap(({ isr }) => isr)
    const safe = candidates.find((id) =>
      waiting.every(({ replicas, isr }) => !replicas.includes(id) || isr.includes(id)),
    )
    if (safe === undefined) return false
    waiting = waiting.filter(({ replicas }) => !replicas.includes(safe))
  }
  return true
}

/**
 * Whether the exporter could not know the ISR, and gave a warning instead. All three must be true:
 * - The exporter was down when the lost records were written.
 * - It could not read the ISR from ZooKeeper.
 * - Its status warned of unclean elections.
 */
function couldOnlyWarn(record: NightRecord, loss: Gap, at: number): boolean {
  const { coordination, watchesQuorum } = record.plan.setup
  const wasAway = ['stop', 'kill'].includes(latest(record, 'exporter', loss.from)?.verb ?? '')
  const readsZookeeper = coordination === 'zookeeper' && watchesQuorum && votersUp(record, at).length >= MAJORITY
  return wasAway && !readsZookeeper && warnsOfUncleanElection(latest(record, 'status', at))
}

/**
 * Also searches the status text, because the warning about outdated ISRs has no JSON key. The pattern must not match
 * text about an earlier unclean election or unclean shutdown.
 */
function warnsOfUncleanElection(status: Status | undefined): boolean {
  if (status === undefined) return false
  return status.steps.some(({ reason }) => reason === 'unclean_election') || /\ballows? unclean\b/i.test(status.text)
}
