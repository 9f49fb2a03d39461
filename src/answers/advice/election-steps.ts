/** The steps for leaderless partitions whose replicas are running, and their sentences. */
import { shellWord } from '../../model/text/shell.ts'
import { brokers, capitalize, count, list, truncate } from '../../model/text/text.ts'
import { offlinePartitions, type ForcedElection } from '../../engine/questions/data-loss/offline-partitions.ts'
import type { Situation } from '../../engine/situation.ts'
import { isQuorumUnproven } from '../../engine/questions/quorum/proof.ts'
import { hasQuorumText } from './failover-text.ts'
import { tool } from '../../wording/commands.ts'
import { downBrokerIds, recoverBrokers } from './recovery.ts'
import { caution, cautionWithReason, withCommand, type Caution } from '../../wording/sentences.ts'
import { targetsText, type StepWords, type Words } from '../../wording/step-words.ts'
import { brokerStep, idsOf, type Step } from '../../wording/step.ts'

const ascending = (ids: Iterable<number>): readonly number[] => [...new Set(ids)].sort((a, b) => a - b)

/**
 * The steps for leaderless partitions that need an election. The steps advise waiting only if the election can happen
 * and is not overdue.
 */
export function electionSteps(situation: Situation): readonly Step[] {
  const { electable, notElected, unlisted, withOfflineReplica, neededFirst, withoutCandidate } =
    offlinePartitions(situation)
  const { coordinator, controller } = situation.judgement
  const overdue =
    coordinator === 'zookeeper' && controller?.id !== undefined && controller.id >= 0
      ? brokerStep('replace_controller', [controller.id], 'not_electing')
      : brokerStep('check_broker', ascending(notElected), 'not_elected')
  const steps = [
    ...recoverBrokers(situation, ascending(neededFirst), 'newest_records'),
    brokerStep('check_broker', ascending(withOfflineReplica), 'replica_offline'),
    brokerStep('wait', ascending(unlisted), 'registering'),
    notElected.size > 0 ? overdue : brokerStep('wait', ascending(electable), 'election'),
  ].filter(({ targets }) => targets.length > 0)
  return steps.length + withoutCandidate > 0 ? steps : [brokerStep('wait', [], 'election')]
}

/** The most partitions in one command. Once these partitions are done, the advice names the next ones. */
const maxReordered = 10
const maxElected = { topics: 3, partitions: 50 }

/**
 * Whether the best replica has to be elected without a ready-made command. A command would first have to reorder the
 * replicas. That is impossible if the service refuses reassignments, or if reordering would drop the topic's observers.
 */
function needsManualElection({ judgement: { service } }: Situation, { topic, elected, best }: ForcedElection): boolean {
  return elected !== best && (service.placements.has(topic) || service.reassignments === 'no')
}

/**
 * The next partitions to reorder or, if `isReady`, to elect. An election cannot be undone, so it is advised only once
 * Kafka would elect the best replica of each partition.
 */
function nextBatch(situation: Situation): { readonly isReady: boolean; readonly batch: readonly ForcedElection[] } {
  const forced = offlinePartitions(situation).forced.filter((each) => !needsManualElection(situation, each))
  const misordered = forced.filter(({ elected, best }) => elected !== best)
  if (misordered.length > 0) return { isReady: false, batch: misordered.slice(0, maxReordered) }
  const byTopic = [...Map.groupBy(forced.slice(0, maxElected.partitions), ({ topic }) => topic).values()]
  return { isReady: true, batch: byTopic.slice(0, maxElected.topics).flat() }
}

export function forcedElectionSteps(situation: Situation): readonly Step[] {
  const { isReady, batch } = nextBatch(situation)
  const topics = [...new Set(batch.map(({ topic }) => topic))]
  const targets = topics.map((name) => ({ id: name, name }))
  const action = isReady ? 'elect_leader' : 'reorder_replicas'
  // kafka-reassign-partitions.sh refuses a list of replicas that names a broker which is down.
  const down = downBrokerIds(situation).filter((id) => !isReady && batch.some(({ replicas }) => replicas.includes(id)))
  const step: Step = { action, kind: 'topic', targets, needed: targets.length, reason: 'no_eligible_leader' }
  if (batch.length > 0) return [...recoverBrokers(situation, down, 'down'), step]
  const manual = ascending(offlinePartitions(situation).forced.map(({ best }) => best))
  return manual.length === 0 ? [] : [brokerStep('check_broker', manual, 'not_elected')]
}

export const forcedElectionWords: Words = (_, situation) => {
  const { isReady, batch } = nextBatch(situation)
  return isReady ? electWords(batch, situation) : reorderWords(batch, situation)
}

export const electionWords: Words = (step, situation) => {
  const details = [
    ...(step.targets.length === 0 ? [] : [`${capitalize(brokers(idsOf(step)))} can be elected leader.`]),
    `If partitions stay offline for a minute, ${withoutElectionText(situation)}.`,
  ]
  return isQuorumUnproven(situation)
    ? {
        instruction: `Check that ${hasQuorumText(situation)}: a leader election needs it.`,
        why: '',
        details,
        cautions: [],
      }
    : { instruction: 'Wait for the leader election.', saidBy: 'forecast', details, cautions: [] }
}

/** The words of the "do not start it yet" step, for brokers that would win an unclean election if they started now. */
export function holdWords(step: Step): StepWords {
  const { after = [], detail = '' } = step
  const hold = `Do not start ${targetsText(step)} until ${brokers(after)} ${after.length === 1 ? 'answers' : 'answer'}`
  const loss = `an unclean election would lose records of ${detail}`
  return {
    instruction: `${hold}.`,
    saidBy: 'cautions',
    why: `${capitalize(loss)}.`,
    cautions: [caution('start', `${hold}: ${loss}.`)],
  }
}

export function noSafeOrderWords({ targets }: Step): StepWords {
  const topics = list(targets.map(({ name }) => truncate(name, 60)))
  return {
    instruction: 'Turn off unclean leader elections, if you can.',
    saidBy: 'details',
    cautions: [
      caution(
        'start',
        `No start order is safe for ${topics}: an unclean election can lose records. If you can, set unclean.leader.election.enable=false first.`,
      ),
    ],
  }
}

function withoutElectionText({ judgement: { service } }: Situation): string {
  const log = service.hasController ? "the active controller's log" : "the brokers' logs"
  return `check ${log}${service.replication === 'shared' ? ', and that the brokers reach the shared storage' : ''}`
}

function reorderWords(batch: readonly ForcedElection[], situation: Situation): StepWords {
  const partitions = batch.map(({ topic, partition, replicas, best }) => ({
    topic,
    partition,
    replicas: [best, ...replicas.filter((id) => id !== best)],
  }))
  const plan = `echo ${shellWord(JSON.stringify({ version: 1, partitions }))} > replica-order.json`
  const execute = `${tool('kafka-reassign-partitions.sh', situation)} --execute --additional --reassignment-json-file replica-order.json`
  const [best, elected] = [batch.map((each) => each.best), batch.map((each) => each.elected)]
  return {
    instruction: `Make ${brokers(ascending(best))} the first replica of ${count(batch.length, 'partition')}.`,
    details: [
      `An unclean election now would pick ${brokers(ascending(elected))}, which may lack records.`,
      withCommand('Run', `${plan} && ${execute}`, ', then check this advice again for the election.'),
    ],
    cautions: [],
  }
}

function electWords(batch: readonly ForcedElection[], situation: Situation): StepWords {
  const elect = `${tool('kafka-leader-election.sh', situation)} --election-type unclean`
  const ofTopic = ([topic, group]: readonly [string, readonly ForcedElection[]]): string => {
    const [command, numbers] = [`${elect} --topic ${shellWord(topic)} --partition`, group.map((each) => each.partition)]
    return group.length === 1 ? `${command} ${numbers.join()}` : `for p in ${numbers.join(' ')}; do ${command} $p; done`
  }
  // Name the partitions, and never use --all-topic-partitions. That option also affects partitions that ACLs hide, or
  // that go offline before the command runs.
  const command = [...Map.groupBy(batch, ({ topic }) => topic)].map(ofTopic).join('; ')
  const has = (evidence: ForcedElection['evidence']): boolean => batch.some((each) => each.evidence === evidence)
  const outcome = has('unknown')
    ? 'Not known whether it has all records: first compare the replicas with kafka-log-dirs.sh.'
    : has('longest')
      ? 'It has the longest log, but it is not known whether it has all acknowledged records.'
      : 'It was in the last ISR, and has every committed record that this exporter has seen.'
  return {
    instruction: `Force an unclean election for ${count(batch.length, 'partition')}.`,
    details: [
      `Kafka picks the first running replica (${brokers(ascending(batch.map(({ elected }) => elected)), 'or')}).`,
      outcome,
      withCommand('Run', command),
    ],
    cautions: [],
  }
}

/** Warns against the usual remedy for rejected writes, while that remedy would prolong another outage. */
export function minIsrCautions(situation: Situation): readonly Caution[] {
  return offlinePartitions(situation).dependsOnElr
    ? [
        cautionWithReason(
          'change',
          'Do not change min.insync.replicas while partitions are offline',
          'that clears their eligible leader replicas, and they stay offline',
        ),
      ]
    : []
}
