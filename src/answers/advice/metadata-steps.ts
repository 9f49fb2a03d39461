/** The steps and sentences for a quorum without the cluster's metadata, and for a server that is rejected for its ids. */
import { missingMetadata } from '../../engine/questions/quorum/missing-metadata.ts'
import { clusterIdForEmptyDisk } from '../../engine/questions/servers/foreign-disks.ts'
import type { QuorumKind } from '../../engine/subjects/quorum/quorum.ts'
import type { Situation } from '../../engine/situation.ts'
import { truncate } from '../../model/text/text.ts'
import { formatText } from './new-disk-text.ts'
import { caution, type Caution } from '../../wording/sentences.ts'
import { targetsText, type StepWords, type Words } from '../../wording/step-words.ts'
import { idsOf, type Action, type StepReason, type Step } from '../../wording/step.ts'

const changes: readonly Action[] = ['start', 'bring_back', 'restart', 'stop', 'kill', 'replace_controller']
const forecasts: readonly StepReason[] = ['failover', 'leaves_isr', 'election']
const effects: readonly StepReason[] = [
  'wrong_disk',
  'cut_off',
  'not_registered',
  'registering',
  'overdue',
  ...forecasts,
  'starting',
  'unclean_election',
]

/** Whether the step cannot succeed without the metadata, or treats an effect of its loss. */
const needsMetadata = ({ kind, action, reason }: Step): boolean =>
  kind === 'broker' && (changes.includes(action) || effects.includes(reason))

/**
 * If the quorum lacks the cluster's metadata, puts the step for that first, and drops the steps that need the metadata.
 * If the exporter may merely be looking in the wrong place, those steps stay, except for the waits that predict a
 * failover or an election.
 */
export function withMetadataFirst(situation: Situation, steps: readonly Step[]): readonly Step[] {
  const missing = steps.some(needsMetadata) ? missingMetadata(situation) : undefined
  if (missing === undefined) return steps
  const { quorum, servers, evidence } = missing
  const first: Step = {
    ...(evidence === 'vanished'
      ? { action: 'repair', reason: quorum === 'kraft' ? 'metadata_log_lost' : 'znodes_lost' }
      : { action: 'check_settings', reason: 'metadata_missing' }),
    kind: quorum === 'kraft' ? 'controller' : 'zookeeper',
    targets: servers.map((id) => ({ id, name: id })),
    needed: servers.length,
  }
  return [
    first,
    ...steps.filter((step) => (evidence === 'not_found' ? !forecasts.includes(step.reason) : !needsMetadata(step))),
  ]
}

/** The usual "fix" for a wrong cluster id lets the broker join an empty cluster, which may delete its partitions. */
const keepIdentity = caution('change', "Do not delete or edit a broker's meta.properties, or format its disk.")

export const znodesLostWords: Words = () => ({
  instruction: 'Stop ZooKeeper, restore its dataDir and dataLogDir, and start it.',
  cautions: [
    caution(
      'start',
      'Do not start or restart any broker until ZooKeeper has its data again: the broker would exit, because the cluster id is gone.',
      'broker_starts',
    ),
    keepIdentity,
  ],
})

export const lostLogCaution = caution(
  'start',
  'Do not start or restart any broker until the controllers have their metadata again, unless you are rebuilding the cluster: a broker may delete the partitions that they do not know.',
  'broker_starts',
)

export const metadataLogLostWords: Words = () => ({
  instruction: 'Stop the controllers, restore their metadata directories, and start them.',
  details: ["First copy each broker's __cluster_metadata-0 directory, which may be the newest copy of the metadata."],
  cautions: [lostLogCaution, keepIdentity],
})

export const strayLogsWords: Words = (step) => ({
  instruction: `Save the *-stray directories of ${targetsText(step)}: copy them out of log.dirs.`,
  details: [
    'Unless you deleted or reassigned these partitions, check whether new controllers have formed their own quorum.',
  ],
  cautions: [caution('change', 'Do not delete the *-stray directories, or format their disk.')],
})

export function possibleLossCaution(quorum: QuorumKind): Caution {
  const loss =
    quorum === 'kraft'
      ? 'the brokers use the same controllers as the exporter, those have lost their data: restore their metadata directories'
      : 'the brokers use the same ZooKeeper and chroot as the exporter, it has lost its data: restore its dataDir and dataLogDir'
  return caution('start', `If ${loss} before you start or restart any broker.`)
}

export const metadataMissingWords: Words = ({ kind }) => ({
  instruction: `First compare the brokers' ${kind === 'controller' ? 'controller.quorum.* settings' : 'zookeeper.connect'} with the exporter's addresses.`,
  details: ["If they differ, correct the exporter's: any further steps apply only in that case."],
  cautions: [possibleLossCaution(kind === 'controller' ? 'kraft' : 'zookeeper'), keepIdentity],
})

export const wrongIdsWords: Words = (step, situation) => {
  const clusterId = clusterIdForEmptyDisk(situation, step.kind === 'broker' ? idsOf(step) : [])
  return clusterId === undefined ? keptDiskWords(step, situation) : emptiedDiskWords(step, situation, clusterId)
}

/**
 * The words for a cluster id mismatch on a disk that may be emptied. They give each case, because only a look at the
 * disk distinguishes a volume that was formatted with the wrong id from a wrong mount or address.
 */
function emptiedDiskWords(step: Step, situation: Situation, clusterId: string): StepWords {
  return {
    clause: `fix the cluster id mismatch of ${targetsText(step)}`,
    details: [
      `If its meta.properties has this cluster's id (${truncate(clusterId, 60)}), keep the disk, and correct the node id or the quorum address.`,
      'If it has another id and the volume is new, empty it: the running servers have all the data.',
      "If the volume may hold another cluster's data, unmount it unchanged, and mount the right one or an empty one.",
      ...formatText(situation, 'If the volume is then empty, format it:'),
      ...(step.kind === 'controller' ? ['Stop the controller for this repair, and start it afterwards.'] : []),
    ],
    cautions: [caution('change', "Do not edit meta.properties: the server could delete another cluster's partitions.")],
  }
}

/**
 * The words for an id mismatch on a disk that must be kept. They give both cases, because the server logs the same
 * error whether the disk or the quorum has changed.
 */
const keptDiskWords: Words = (step, { judgement }) => ({
  clause: `find and fix the cause of the id mismatch in the log of ${targetsText(step)}`,
  details: [
    'If meta.properties has other ids than before, the disk is the wrong one.',
    `Otherwise the server's ${judgement.mode === 'kraft' ? 'id or quorum address' : 'id, quorum address or chroot'} is wrong, or the quorum has lost its data.`,
  ],
  cautions: [keepIdentity],
})
