/** Runs all of the oracle's checks on a night's record, and derives the night's result. */
import { judgeImpacts } from '../../../judges/bad-news.ts'
import { judgeRun } from '../../../judges/judge.ts'
import type { NightRecord } from '../record.ts'
import { runOf } from '../run/run.ts'
import { judgeAlerts } from './alerts.ts'
import { judgeDataLoss } from './data-loss.ts'
import { judgeElectionLoss } from './election-loss.ts'
import { judgeFalseAlarms } from './false-alarms.ts'
import type { Finding } from '../../../judges/finding.ts'
import { judgeIncidents } from './incidents.ts'
import { judgeNamedBrokers } from './named-broker.ts'
import { judgeNextSteps } from './next-steps.ts'
import { countAnswers, judgeNoes, type GateCounts } from './no.ts'
import { judgeCanaryTopic, judgeLeftovers } from './planned-work.ts'
import { judgeLinks, judgeStories } from './story.ts'

const judges = [
  (record: NightRecord) => judgeRun(runOf(record)),
  judgeNoes,
  judgeNextSteps,
  judgeElectionLoss,
  judgeDataLoss,
  judgeAlerts,
  judgeNamedBrokers,
  judgeCanaryTopic,
  judgeLeftovers,
  judgeIncidents,
  judgeStories,
  judgeLinks,
]

/**
 * The judges of a night with workloads. The others are left out, because they assume faults, shortened waits, or
 * producers that do not retry.
 */
const judgesOfLoad = [
  judgeFalseAlarms,
  (record: NightRecord) => judgeImpacts(runOf(record)),
  judgeCanaryTopic,
  judgeLinks,
]

export interface Judgement extends GateCounts {
  /** A violation counts even if the night was aborted later. An aborted night never passes. */
  readonly result: 'passed' | 'violated' | 'not played'
  readonly findings: readonly Finding[]
}

export function judgeNight(record: NightRecord): Judgement {
  const applicable = record.plan.setup.load === undefined ? judges : judgesOfLoad
  const findings = applicable.flatMap((judge) => judge(record)).sort((a, b) => a.at - b.at)
  const otherwise = record.failure === undefined ? 'passed' : 'not played'
  const result = findings.some(({ outcome }) => outcome === 'violated') ? 'violated' : otherwise
  return { result, findings, ...countAnswers(record) }
}
