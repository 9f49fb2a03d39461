/** The sentences for replacing a disk, and for what KRaft then needs: formatting, and a change of the quorum's voters. */
import { shellWord } from '../../model/text/shell.ts'
import { combinedVoters, storageFormat } from '../../engine/questions/servers/controllers.ts'
import type { Situation } from '../../engine/situation.ts'
import { tool, toolsDuringFault } from '../../wording/commands.ts'
import { cautionWithStep, withCommand, type AdviceLine } from '../../wording/sentences.ts'
import type { StepWords } from '../../wording/step-words.ts'
import { idsOf, type Step } from '../../wording/step.ts'

export function newDiskText(steps: readonly Step[], situation: Situation): readonly AdviceLine[] {
  const ids = steps.filter(({ action }) => action === 'replace_disk').flatMap(idsOf)
  if (ids.length === 0) return []
  const look = 'Check dmesg first: a volume that was only detached needs no new disk.'
  // Add a warning for a combined node, because a voter with an empty metadata log can help to elect a leader that lacks
  // committed metadata.
  const ofVoter =
    combinedVoters(situation)?.some((id) => ids.includes(id)) === true
      ? ['If the disk holds the metadata log, replace it only while the other controllers have a quorum.']
      : []
  return [look, ...ofVoter, ...formatText(situation, 'If the disk is new, format it before the broker starts:')]
}

/**
 * The command that formats a new disk. A KRaft server exits at startup if one of its log directories is not formatted.
 */
export function formatText(situation: Situation, lead: string): readonly AdviceLine[] {
  const format = storageFormat(situation)
  if (format === undefined) return []
  const { clusterId = 'CLUSTER_ID', isDynamic } = format
  const options = `--ignore-formatted${isDynamic ? ' --no-initial-controllers' : ''} --cluster-id=${shellWord(clusterId)}`
  return [withCommand(lead, `kafka-storage.sh format ${options} --config SERVER.properties`)]
}

/** After an election, a broker keeps forwarding changes of voters to the former leader, so a second try fails too. */
const ifForwardedToFormerLeader =
  "If Kafka answers with NotLeaderOrFollowerException, use --bootstrap-controller and a controller's address instead of --bootstrap-server."

export function newVoterWords(step: Step, situation: Situation): StepWords {
  const [id = -1] = idsOf(step)
  const oldVoter = situation.judgement.quorums.get('kraft')?.newDisks?.find((each) => each.id === id)?.oldVoter
  const quorum = tool('kafka-metadata-quorum.sh', situation)
  const remove = `${quorum} remove-controller --controller-id ${id} --controller-directory-id=${oldVoter?.directoryId ?? 'OLD_ID'}`
  const add = `${toolsDuringFault(situation).command('kafka-metadata-quorum.sh', 'CONTROLLER.properties')} add-controller`
  const login = situation.clientFiles?.ofTools === undefined ? '' : " plus an administrator's TLS and SASL settings"
  return {
    instruction: `Check how the new disk of controller ${id} was formatted, then make it a voter again.`,
    details: [
      ...(oldVoter === undefined ? [] : [withCommand('First remove the old voter:', remove)]),
      withCommand(`On the host of controller ${id}, with its configuration file${login}, run`, add),
      ifForwardedToFormerLeader,
    ],
    cautions: [
      cautionWithStep(
        `If controller ${id} was formatted with --standalone or --initial-controllers, change no voter, and follow the runbook: its metadata log may differ from the quorum's.`,
      ),
    ],
  }
}
