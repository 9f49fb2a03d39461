/** Answers which risks the cluster has, one entry for each kind of kinds.ts, and which risks could not be checked. */
import type { Situation } from '../../situation.ts'
import type { RiskSeverity } from '../../subjects/risks/config-kinds.ts'
import { riskKinds, riskNames, type RiskDetail, type RiskKind, type RiskName } from './kinds.ts'
import { affectedBy } from '../../questions/risks/details.ts'
import type { ConfigRisk } from '../../subjects/risks/config-risks.ts'
import { checkRisks } from '../../../checks/all.ts'
import type { CheckRisk } from '../../../checks/check.ts'

export type Risk<Kinds extends RiskKind = RiskKind> = {
  [Kind in Kinds]: RiskName & {
    readonly kind: Kind
    readonly severity: RiskSeverity
    readonly detail: RiskDetail<Kind>
  }
}[Kinds]

/** The risks that apply, the most severe first. undefined without current metadata. */
export function risksOf(situation: Situation): readonly Risk[] | undefined {
  return areRisksKnown(situation) ? riskNames.flatMap((name) => detect(situation, name) ?? []) : undefined
}

/** The first of `risksOf`, if it is a high risk. Cheap, because it looks for no other severity. */
export function highRisk(situation: Situation): Risk | undefined {
  if (!areRisksKnown(situation)) return undefined
  const high = riskNames.filter(({ kind }) => riskKinds[kind].severity === 'high')
  return high.flatMap((name) => detect(situation, name) ?? [])[0]
}

/** The checks' risks that apply, in the order of the list of checks. */
export function risksOfChecks(situation: Situation, isWanted: (row: CheckRisk) => boolean) {
  return [...checkRisks].flatMap(([kind, row]) => {
    const detail = isWanted(row) ? riskDetail(situation, kind as RiskKind) : undefined
    return detail === undefined ? [] : [{ kind: kind as RiskKind, row, detail }]
  })
}

function areRisksKnown({ judgement }: Situation): boolean {
  return judgement.risks !== undefined && judgement.reachable === true
}

function detect(situation: Situation, name: RiskName): Risk | undefined {
  const detail = riskDetail(situation, name.kind)
  // The compiler cannot relate the row to the kind with which it was looked up.
  return detail && ({ ...name, severity: riskKinds[name.kind].severity, detail } as Risk)
}

/** What the detection of one kind finds. undefined: the cluster does not have this risk. */
export function riskDetail<Kind extends RiskKind>(situation: Situation, kind: Kind): RiskDetail<Kind> | undefined {
  const row: (typeof riskKinds)[RiskKind] = riskKinds[kind]
  if (!row.on(situation.judgement.service)) return undefined
  return ('inState' in row ? row.inState(situation) : affectedBy(situation, kind as ConfigRisk['kind'])) as
    RiskDetail<Kind> | undefined
}

/** The gaps that could hide a risk, so that an empty list is not mistaken for a safe cluster. */
export interface RiskGaps {
  /** The number of topics whose configs are not known. */
  readonly unreadTopics: number
  readonly unreadBrokers: number
  readonly isQuorumSizeUnknown: boolean
  /** There are several brokers, and none has a rack. */
  readonly areRacksUnknown: boolean
}

export function riskGaps({
  view,
  judgement: { brokers, partitions, quorums, coordinator, service },
}: Situation): RiskGaps {
  const configs = view.configs?.value
  const isDescribed = (id: number): boolean =>
    configs?.brokers.get(id)?.values.has('default.replication.factor') === true
  return {
    unreadTopics: (partitions?.layout.topics ?? []).filter(({ name }) => configs?.topics.has(name) !== true).length,
    unreadBrokers: !riskKinds['broker default_rf_one'].on(service)
      ? 0
      : [...brokers.keys()].filter((id) => !isDescribed(id)).length,
    isQuorumSizeUnknown: service.hasQuorum && quorums.get(coordinator ?? 'zookeeper')?.configuredVoters === undefined,
    areRacksUnknown:
      riskKinds['cluster single_rack'].on(service) &&
      brokers.size > 1 &&
      [...brokers.values()].every(({ rack }) => rack === undefined),
  }
}
