/** Says why the canary cannot verify writes, and when its topic no longer fits the cluster. */
import type { Check, CheckFault, CheckRisk } from '../check.ts'
import { checkedBy } from '../../engine/tracking/faults/fault.ts'
import { canarySetupText, uncoveredTexts, canaryWaitingText } from './text.ts'
import {
  type CanarySetupProblem,
  canaryNotWorking,
  hasCanaryResult,
  type Uncovered,
  canaryUncovered,
  canaryWaiting,
  type CanaryTopic,
  type WeakCanary,
  weakCanary,
  canaryOnlyBrokers,
} from './verdict.ts'
import { placesReplicas } from '../../engine/subjects/risks/config-kinds.ts'
import { toolsDuringFault } from '../../wording/commands.ts'
import { onStatusPage } from '../../wording/sentences.ts'
import { asLeftover } from '../../wording/leftover.ts'
import { brokers, count } from '../../model/text/text.ts'

const ofCanary = {
  forStop: { harmless: 'offsets show replication without the canary' },
  before: { fault: 'no_access', finding: 'never_writable' },
  shows: 'text',
} as const

const notWorking = {
  ...ofCanary,
  detect: canaryNotWorking,
  severity: 'warning',
  withoutBrokers: true,
  text: (problems, situation) =>
    problems.map((setup) => canarySetupText(setup, toolsDuringFault(situation), situation.judgement.service)),
  alert: {
    name: 'KafkaHaCanaryNotWorking',
    summary: 'The canary is not set up correctly, so writes are not verified.',
    severity: 'warning',
    component: 'exporter',
    agreement: 'any',
    by: ['problem'],
    forMs: 300_000,
    isOver: hasCanaryResult,
    ifUnknown: checkedBy('canary'),
    when: 'the canary cannot write because of its set-up',
    title: () => 'faulty canary setup',
    otherwise: onStatusPage,
  },
} as const satisfies CheckFault<CanarySetupProblem>

const waiting = {
  ...ofCanary,
  detect: canaryWaiting,
  severity: 'note',
  text: (addresses) => addresses.map(canaryWaitingText),
  managedAdvice: 'If these addresses are out of date, remove them from the configuration.',
} as const satisfies CheckFault<readonly string[]>

const uncovered = {
  ...ofCanary,
  detect: canaryUncovered,
  severity: 'note',
  withoutBrokers: true,
  text: (all, situation) => uncoveredTexts(all, toolsDuringFault(situation)),
} as const satisfies CheckFault<Uncovered>

const recreateCanary =
  "delete the canary's topic, unless an application also uses it. The exporter creates it again with --canary.create-topic, and otherwise prints the command."

const weak: CheckRisk<WeakCanary> = {
  severity: 'low',
  on: placesReplicas,
  inState: weakCanary,
  ...asLeftover<WeakCanary>(
    ({ topic, replicas, needsAll }) => ({
      title: "The canary's topic is weaker than it should be",
      effect: `The canary's topic ${topic} ${needsAll ? 'has too high a min ISR' : `has only ${count(replicas, 'replica')}`}, so its writes do not show how other topics replicate and fail over.`,
      fix: `While all brokers are up, ${recreateCanary}`,
    }),
    ({ topic, holdsBrokers }, tools) => (holdsBrokers ? undefined : [tools.deleteTopic(topic)]),
  ),
}

const onlyReplicas: CheckRisk<CanaryTopic> = {
  severity: 'low',
  on: placesReplicas,
  inState: canaryOnlyBrokers,
  ...asLeftover<CanaryTopic>(
    ({ topic, names }) => ({
      title: "Brokers hold only the canary's replicas",
      effect: `Only the canary's topic ${topic} has replicas on ${brokers(names.map(Number))}.`,
      fix: `To free a broker for its removal, ${recreateCanary}`,
    }),
    ({ topic }, tools) => [tools.deleteTopic(topic)],
  ),
}

export const canarySetup = {
  faults: { canary_not_working: notWorking, canary_waiting: waiting, canary_uncovered: uncovered },
  risks: { 'topic canary_weak': weak, 'broker canary_only': onlyReplicas },
} satisfies Check
