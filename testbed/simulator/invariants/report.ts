/** What the checks of a report share: its times and servers in the story's terms, and the faults that it is about. */
import type { Incident } from '../../../src/model/records/incident.ts'
import { overlaps, widened, type Period } from '../../judges/periods.ts'
import type { Injection } from '../../judges/reports/truth.ts'
import { bounds } from '../bounds.ts'
import { voterNumberOf } from '../operator.ts'
import { storyTimeOf } from '../wire/addresses.ts'
import type { Truth } from '../truth.ts'

export interface Server {
  readonly kind: string
  readonly id: string
}

/** A server's name in the chronicle, where voters count from 1. */
export const nameOf = ({ kind, id }: Server) =>
  `${kind === 'broker' ? 'broker' : 'voter'} ${voterNumberOf(id)}` as const

/** The servers in a clause such as "Brokers 1 and 2 and ZooKeeper voter1.invalid:2181". */
export function serversIn(clause: string): readonly Server[] {
  const lists = clause
    .toLowerCase()
    .matchAll(/(broker|controller|zookeeper)s? (?:servers? )?((?:[a-z]*\d[\w.:]*(?:, | and )?)+)/g)
  return [...lists].flatMap(([, kind = '', ids = '']) =>
    ids.split(/, | and /).flatMap((id) => (id === '' ? [] : [{ kind, id }])),
  )
}

export function periodOf(truth: Truth, { from, until }: Pick<Incident, 'from' | 'until'>): Period {
  return { from: storyTimeOf(from), until: until === undefined ? truth.cluster.now : storyTimeOf(until) }
}

/**
 * The faults that can show in the period, the earliest first. A repaired fault may still show until its server has
 * recovered.
 */
export function faultsIn(truth: Truth, period: Period): readonly Injection[] {
  return truth.chronicle.injections.filter(
    (fault) => fault.from <= period.until && overlaps(widened(fault, bounds.recoveryMs), period),
  )
}

export function faultsText(faults: readonly Injection[]): string {
  return faults.map(({ type, servers, from }) => `${type} ${servers.join('/')} at ${from / 1_000} s`).join(', ')
}
