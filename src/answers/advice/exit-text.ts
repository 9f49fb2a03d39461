/**
 * The sentences for a server that has exited or lost a log directory. Each repair removes the cause, because a server
 * that is only started again fails again.
 */
import { isQuorumUnproven } from '../../engine/questions/quorum/proof.ts'
import { kraftVoters } from '../../engine/questions/servers/controllers.ts'
import { lifecycleOf } from '../../engine/questions/servers/exits.ts'
import type { Situation } from '../../engine/situation.ts'
import { badMetadataRecord } from '../../model/facts/exit-lines.ts'
import { surveyOf } from '../../engine/questions/what-if/start-order.ts'
import { caution } from '../../wording/sentences.ts'
import { keepDisks } from './shared-cautions.ts'
import {
  byNumber,
  directoryText,
  plainAction,
  targetsText,
  type ClauseWords,
  type Words,
} from '../../wording/step-words.ts'
import { idsOf, type Step } from '../../wording/step.ts'

/** Quotes the exception, which an operator can search for if the step's own words do not help. */
export function loggedErrorText(step: Step): string | undefined {
  const { error, hasStartFailed } = step
  const quote = error === undefined ? '' : `: "${error}"`
  if (step.reason === 'start_interrupted') return `A signal ended the last start of ${targetsText(step)}.`
  if (hasStartFailed === true && step.reason !== 'pod_waiting')
    return `The last start of ${targetsText(step)} failed${quote}.`
  return error === undefined ? undefined : `The log of ${targetsText(step)} says${quote}.`
}

/** The likely causes, for a step that quotes no error. Beside a quoted error, guesses would only lead away from it. */
const withoutLoggedError = [
  'Search the log for LogDirFailureChannel.',
  'Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg).',
]

export const failedDirWords: Words = (step, situation) => {
  const server = targetsText(step)
  if (step.action === 'repair')
    return {
      clause: `recover the data on the failed disk of ${server} (an empty disk would lose records)`,
      cautions: [],
    }
  if (step.action !== 'check_broker') return plainAction(step)
  const { lastCopies } = surveyOf(situation)
  const holders = idsOf(step).filter((id) => lastCopies.has(id))
  const { detail = '', error } = step
  const directory = error?.includes(detail) === true ? '' : directoryText(detail)
  return {
    clause: `find and fix the cause of the failed log directory of ${server}${directory}`,
    details: error === undefined ? withoutLoggedError : [],
    cautions: holders.length === 0 ? [] : [keepDisks(holders)],
  }
}

/** Builds the words for a repair whose sentences depend only on its targets. */
export const repairWords =
  (clause: (server: string) => string, ...details: readonly string[]): Words =>
  (step) => ({ clause: clause(targetsText(step)), details, cautions: [] })

/** Where the cause of an exit is if the server's log has none. */
export const serviceOutputText =
  "The JVM's own errors are in the service's output (journalctl, kubectl logs --previous), and an OOM kill is in the kernel's log (journalctl -k)."

export const shortLivedWords = repairWords(
  (server) => `read the service's output and the log of ${server}, and fix the cause of the exit`,
  serviceOutputText,
)

/** Chooses the words by when the server exited. No client can have used up anything during a start. */
const byMoment =
  (inStart: Words, later: Words): Words =>
  (step, situation) =>
    (step.hasStartFailed === true ? inStart : later)(step, situation)

export const outOfMemoryWords = byMoment(
  repairWords((server) => `give ${server} more memory`),
  repairWords(
    (server) => `stop what fills the memory of ${server}, or give it more`,
    'If the GC log shows steady growth, more memory only delays the next exit: look for a new client or plugin, or a flood of connections, partitions or producer ids.',
  ),
)

/** The limit that each error names. If the JVM aborts, its message is the same for a lack of memory and of mappings. */
export const allocationWords: Words = (step) => {
  const [server, error] = [targetsText(step), step.error ?? '']
  if (error.includes('native thread'))
    return {
      clause: `raise the thread limit (ulimit -u, pids.max) of ${server}`,
      details: ['If its number of threads keeps growing, a thread dump shows what creates them.'],
      cautions: [],
    }
  const segments =
    'Each segment takes two memory mappings, so correct any topic with a tiny segment.ms or segment.bytes.'
  const mayLackMemory = !error.includes('Map failed')
  return {
    clause: mayLackMemory
      ? `find and raise the limit that ${server} has reached`
      : `raise vm.max_map_count for ${server}`,
    details: [
      ...(mayLackMemory
        ? [
            'Its hs_err_pid file shows the free memory and vm.max_map_count. A larger heap makes a lack of memory worse.',
          ]
        : []),
      ...(step.kind === 'broker' ? [segments] : []),
    ],
    cautions: [],
  }
}

/** The connections close with the process, so only a running server shows which client holds them. */
export const openFilesWords = byMoment(
  repairWords(
    (server) => `raise the open file limit (ulimit -n) of ${server}`,
    'If it is already above 100,000, look for a topic with a tiny segment.ms or segment.bytes, or a client that leaks connections.',
  ),
  repairWords(
    (server) => `stop what uses up the file descriptors of ${server}`,
    'A client that leaks connections fills any limit. If you do not know the client, count the connections by address (ss -tn) right after the start, and stop the client whose count keeps growing.',
    'Raise the open file limit (ulimit -n) if it is below 100,000, or if segment files fill it.',
  ),
)

export const quorumTimeoutWords: Words = (step, situation) => {
  const server = targetsText(step)
  if (step.action !== 'repair') {
    const quorum =
      situation.judgement.mode === 'kraft' ? 'the controllers, and that no other process has its id' : 'ZooKeeper'
    return { clause: `make sure that ${server} can reach ${quorum}`, cautions: [] }
  }
  const settings =
    'the last working controller.quorum.* settings and controller listener: a static quorum needs controller.quorum.voters.'
  return {
    clause: `fix the startup error of ${server}`,
    why: `${byNumber(step, 'It', 'They')} found no quorum leader.`,
    // The logs do not show whether a majority of the voters has run at the same time.
    details:
      kraftVoters(situation)?.length === 1
        ? [`Restore ${settings}`]
        : [
            'If the voters were started one after the other, change nothing, and start them at the same time.',
            `Otherwise restore ${settings}`,
            'If they are right, check the network between the voters.',
          ],
    cautions: [],
  }
}

/**
 * The repair of a server that cannot apply a record of its metadata log. Its copy may go only while the other voters have
 * a quorum, because their leader then has every committed record.
 */
export function metadataLogRepair(step: Step, situation: Situation): Pick<ClauseWords, 'details' | 'cautions'> {
  if (!badMetadataRecord.test(step.error ?? '')) return { cautions: [] }
  const { available, absent = [] } = situation.judgement.quorums.get('kraft') ?? {}
  const isCounted = votersIn(step, situation).some((id) => !absent.includes(String(id)))
  const failing = [...situation.judgement.exitCauses.values()].filter(({ error = '' }) => badMetadataRecord.test(error))
  if (Math.max(failing.length, step.targets.length) > 1)
    return {
      cautions: [
        caution('change', 'Do not move or delete a metadata log: several servers cannot apply one of its records.'),
      ],
    }
  if (available !== true || isQuorumUnproven(situation) || isCounted)
    return {
      cautions: [caution('change', 'Do not move or delete a metadata log unless the other voters have a quorum.')],
    }
  return {
    details: [
      'If no other server has this error, its copy of the metadata log is damaged. While the other voters have a quorum, stop it, and move only its __cluster_metadata-0 directory out of the log directory.',
    ],
    cautions: [],
  }
}

function votersIn({ kind, targets }: Step, situation: Situation): readonly number[] {
  const ids = kind === 'topic' ? [] : targets.map(({ id }) => lifecycleOf(situation, kind, id)?.nodeId ?? Number(id))
  return (kraftVoters(situation) ?? []).flatMap(({ id }) => (ids.includes(id) ? id : []))
}

export const fatalErrorWords: Words = (step, situation) => ({
  clause: `fix the fatal error of ${targetsText(step)}`,
  ...metadataLogRepair(step, situation),
})

export const failedStartWords: Words = (step, situation) => {
  const server = targetsText(step)
  if (step.action !== 'repair')
    return {
      clause: `find and fix the startup error in the log of ${server}`,
      details: [serviceOutputText],
      cautions: [],
    }
  return {
    clause: `fix the startup error in the log of ${server}`,
    why: step.hasStartFailed === true ? '' : undefined,
    ...metadataLogRepair(step, situation),
  }
}
