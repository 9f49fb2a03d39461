/**
 * Compares the exporter's failover records with the faults that the drill injected. Also compares the records'
 * timestamps with the brokers' own metadata.
 */
import { unmet } from './claims.ts'
import type { Check, ExpectedFailover, ExpectedLoss, LossCause, Moment, Shown } from './scenario.ts'
import { answers, type Truth } from './truth.ts'

/** The part of `/api/v1/failovers` that is compared. Written out here, so that a change of the JSON fails the drill. */
export interface FailoverRecord {
  readonly until?: string
  readonly members: readonly Member[]
}

type Phase = 'lostAt' | 'givenUpAt' | 'electedAt' | 'backAt' | 'overAt'

interface Member extends Partial<Record<Phase, string>> {
  readonly kind: string
  readonly id: string
  readonly cause: string
  readonly reason?: string
  readonly losses: number
}

interface PhaseRule {
  readonly phase: Phase
  readonly name: string
  readonly after: 'broken' | 'repaired'
  readonly isReached: (truth: Truth, broker: number) => boolean
  /** How /metrics shows the phase. */
  readonly shows: (broker: number) => Shown
}

const ofBroker =
  (family: string, value: number): PhaseRule['shows'] =>
  (broker) => ({ [`kafka_ha_broker_${family}{broker="${broker}"}`]: value })

const others = ({ brokers }: Truth, broker: number) =>
  [...brokers].flatMap(([id, metadata]) => (id === broker ? [] : metadata))

const PHASES: readonly PhaseRule[] = [
  {
    phase: 'lostAt',
    name: 'stops responding',
    after: 'broken',
    isReached: (truth, id) => !truth.brokers.has(id),
    shows: ofBroker('up', 0),
  },
  {
    phase: 'givenUpAt',
    name: 'is unregistered',
    after: 'broken',
    isReached: (truth, id) => others(truth, id).some(({ brokers }) => !brokers.includes(id)),
    shows: ofBroker('registered', 0),
  },
  {
    phase: 'electedAt',
    name: 'has handed over its partitions',
    after: 'broken',
    isReached: (truth, id) =>
      !truth.brokers.has(id) && [...truth.named.values()].every(({ leader }) => leader !== id && leader !== -1),
    shows: (id) => ({ ...ofBroker('leaders', 0)(id), kafka_ha_leaderless_partitions: 0 }),
  },
  { phase: 'backAt', name: 'responds again', after: 'repaired', isReached: answers, shows: ofBroker('up', 1) },
  {
    phase: 'overAt',
    name: 'is in sync again',
    after: 'repaired',
    isReached: (truth, id) =>
      answers(truth, id) &&
      others(truth, id).some(({ partitions }) =>
        [...partitions.values()].every(({ replicas, isr }) => !replicas.includes(id) || isr.includes(id)),
      ),
    shows: (id) => ({ ...ofBroker('up', 1)(id), kafka_ha_under_replicated_partitions: 0 }),
  },
]

/**
 * The tolerance for a phase's time. The exporter timestamps some phases by the poll before or after them, and polls up
 * to once a second.
 */
const TOLERANCE_S = 2
/**
 * Two faults that are further apart than this may get separate records. Servers share a record if the exporter sees the
 * second failure within 10 s of the first.
 */
const MAY_SPLIT_AFTER_S = 10 - TOLERANCE_S

/**
 * What the drill knows about the time of a phase, in Unix seconds. The phase came after `pendingAt`, and the exporter
 * knew of it at `shownAt`. A busy machine only widens this window.
 */
interface Window {
  pendingAt: number
  isReached?: true
  shownAt?: number
}

export class FailoverWatch {
  readonly #expected: readonly ExpectedFailover[]
  /** For each expected broker failure, the window of each phase of its failover. */
  readonly #windows = new Map<ExpectedLoss, Map<Phase, Window>>()
  #acts: Moment['acts'] = new Map()

  constructor(expected: readonly ExpectedFailover[]) {
    this.#expected = expected
  }

  step(moment: Moment): void {
    const { acts, truth, at, unix, sampledAt } = moment
    this.#acts = acts
    const unixOf = (time: number): number => unix - (at - time) / 1000
    for (const [broker, loss] of this.#expected.flatMap(({ brokers }) => Object.entries(brokers))) {
      if (loss.between === undefined) continue
      const [broken, repaired] = loss.between
      const windows = this.#windows.get(loss) ?? new Map<Phase, Window>()
      this.#windows.set(loss, windows)
      for (const { phase, after, isReached, shows } of PHASES) {
        const act = acts.get(after === 'broken' ? broken : repaired)
        if (act === undefined) continue
        const window = windows.get(phase) ?? { pendingAt: unixOf(act.startedAt) }
        windows.set(phase, window)
        if (window.shownAt !== undefined) continue
        if (window.isReached || isReached(truth, Number(broker))) window.isReached = true
        else window.pendingAt = Math.max(window.pendingAt, unixOf(sampledAt))
        if (window.isReached && unmet(shows(Number(broker)), moment).length === 0) window.shownAt = unix
      }
    }
  }

  /** The phases that Kafka has reached, and that the exporter has yet to show. */
  awaited(): readonly string[] {
    const windows = [...this.#windows.values()].flatMap((phases) => [...phases])
    return windows.flatMap(([phase, { isReached, shownAt }]) =>
      isReached && shownAt === undefined ? `the failover's ${phase}` : [],
    )
  }

  /** Compares the exporter's failover records, oldest first, with the expected ones. */
  compare(found: readonly FailoverRecord[]): readonly Check[] {
    const records = this.#withSplitJoined(found)
    const isComplete = records.length === this.#expected.length && records.every(({ until }) => until !== undefined)
    const name = `${this.#expected.length} failover records, all closed`
    const detail = records.map((record) => `${summaryOf(record.members)}${record.until === undefined ? ' (open)' : ''}`)
    const counted: Check = { kind: 'step', name, ok: isComplete, detail: detail.join(' | ') }
    if (!isComplete) return [counted]
    return [counted, ...this.#expected.flatMap((expected, i) => this.#checksOf(expected, records[i]?.members ?? [], i))]
  }

  /** Joins the two records of faults that were too far apart to share one, by the drill's times and by their own. */
  #withSplitJoined(records: readonly FailoverRecord[]): readonly FailoverRecord[] {
    const index = this.#expected.findIndex(({ faults = [] }) => {
      const [firstAt = NaN, secondAt = NaN] = faults.map((name) => this.#acts.get(name)?.startedAt)
      return (secondAt - firstAt) / 1000 > MAY_SPLIT_AFTER_S
    })
    const [first, second] = [records[index], records[index + 1]]
    if (records.length <= this.#expected.length || first?.until === undefined || second === undefined) return records
    const lossesOf = ({ members }: FailoverRecord) => members.map(({ lostAt = '' }) => Date.parse(lostAt) / 1000)
    const areApart = Math.min(...lossesOf(second)) - Math.max(...lossesOf(first)) > MAY_SPLIT_AFTER_S
    if (!areApart) return records
    return records.toSpliced(index, 2, { ...second, members: [...first.members, ...second.members] })
  }

  #checksOf(expected: ExpectedFailover, members: readonly Member[], index: number): readonly Check[] {
    const brokers = members.filter(({ kind }) => kind === 'broker')
    const losses = Object.entries(expected.brokers).map(([id, loss]) => {
      return { loss, member: brokers.find((member) => member.id === id) }
    })
    const causes: Check = {
      kind: 'step',
      name: `failover ${index + 1} has the expected servers and causes`,
      ok:
        brokers.length === losses.length &&
        losses.every(({ loss, member }) => member !== undefined && fits(member, loss)) &&
        zookeepersFit(members, expected),
      detail: summaryOf(members),
    }
    return [causes, ...losses.flatMap(({ loss, member }) => (member === undefined ? [] : this.#timesOf(member, loss)))]
  }

  #timesOf(member: Member, loss: ExpectedLoss): readonly Check[] {
    if (loss.between === undefined) return []
    const [broken] = loss.between
    // A controlled shutdown moves the leaders before the broker exits, so the record has no election time.
    const phases = PHASES.filter(({ phase }) => phase !== 'electedAt' || member.cause !== 'clean_stop')
    return phases.map(({ phase, name }): Check => {
      const base = { kind: 'step', name: `${broken}: broker ${member.id} ${name} -> ${phase}` } as const
      const { pendingAt = NaN, isReached, shownAt } = this.#windows.get(loss)?.get(phase) ?? {}
      if (!isReached) return { ...base, ok: false, isSetup: true, detail: 'the drill did not see it' }
      if (shownAt === undefined) return { ...base, ok: false, detail: '/metrics never showed it' }
      const recorded = member[phase]
      if (recorded === undefined) return { ...base, ok: false, detail: 'the record has no such time' }
      const [intoS, windowS] = [Date.parse(recorded) / 1000 - pendingAt, shownAt - pendingAt]
      const detail = `${intoS.toFixed(1)} s into a window of ${windowS.toFixed(1)} s`
      return { ...base, ok: intoS >= -TOLERANCE_S && intoS <= windowS + TOLERANCE_S, detail }
    })
  }
}

export function hasCause(record: FailoverRecord | undefined, broker: number, cause: LossCause): boolean {
  return record?.members.some((one) => one.kind === 'broker' && one.id === `${broker}` && one.cause === cause) === true
}

function fits(member: Member, { cause, reason, losses = 1 }: ExpectedLoss): boolean {
  return cause.some((accepted) => accepted === member.cause) && member.reason === reason && member.losses === losses
}

function zookeepersFit(members: readonly Member[], { zookeepers }: ExpectedFailover): boolean {
  if (zookeepers === undefined) return true
  const found = members.filter(({ kind }) => kind === 'zookeeper')
  return (
    found.length === zookeepers.length &&
    found.every(({ cause }, i) => zookeepers[i]?.some((accepted) => accepted === cause))
  )
}

function summaryOf(members: readonly Member[]): string {
  const each = members.map(({ kind, id, cause, reason, losses }) =>
    [kind, id, cause, reason, losses > 1 ? `${losses} times` : undefined].filter(Boolean).join(' '),
  )
  return each.join(', ')
}
