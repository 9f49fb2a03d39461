/** The sentences about a server's Kubernetes pod. Their commands only read. */
import { podOfServer, podReportsOf, terminationSince } from '../../engine/questions/servers/pod-causes.ts'
import type { Situation } from '../../engine/situation.ts'
import type { PodReport, PodState } from '../../model/facts/pod-state.ts'
import { count } from '../../model/text/text.ts'
import { code, type Sentence } from '../../wording/sentences.ts'
import { outageOf } from '../../engine/questions/servers/exits.ts'
import type { Action, Step } from '../../wording/step.ts'

const maxPods = 3
const startActions: readonly Action[] = ['start', 'bring_back']

/** `pod kafka-2, 4 restarts, CrashLoopBackOff` */
export function podClause({ name, restarts, isBackingOff }: PodState): string {
  return [`pod ${name}`, restarts > 0 ? count(restarts, 'restart') : [], isBackingOff ? 'CrashLoopBackOff' : []]
    .flat()
    .join(', ')
}

function podSentence({ namespace, name, isBackingOff }: PodState, reports: readonly PodReport[]): Sentence {
  // If Kubernetes reports no failure, name the back-off alone. A container that a failing liveness probe keeps stopping
  // exits cleanly, so the back-off is its only symptom.
  const details = reports.map(({ detail }) => detail).join('; then ') || (isBackingOff ? 'CrashLoopBackOff' : '')
  const reported = details === '' ? '' : `Kubernetes reports for pod ${name}: ${details}. `
  return {
    text: `${reported}See ${code(`kubectl -n ${namespace} describe pod ${name}`)}.`,
    withoutCommand: reported.trim() || `See pod ${namespace}/${name}.`,
  }
}

/**
 * Whether Kubernetes has to carry out this start, because a server in a pod cannot be started by hand. A running pod
 * that does not respond is an exception: it may be on a failed node.
 */
export function isStartedByKubernetes({ action, targets }: Step, situation: Situation): boolean {
  if (!startActions.includes(action) || targets.length === 0) return false
  const pods = targets.map(({ id }) => podOfServer(situation, id))
  return pods.every((pod) => pod !== undefined && (action === 'start' || !pod.isRunning))
}

/** What Kubernetes reports about the targets' pods, for the steps that bring back or repair a server that is down. */
export function podSentences(
  { action, kind, targets, hasStartFailed }: Step,
  situation: Situation,
): readonly Sentence[] {
  if (kind === 'topic') return []
  if (![...startActions, 'resume'].includes(action) && hasStartFailed === undefined) return []
  return targets.slice(0, maxPods).flatMap(({ id }) => {
    const pod = podOfServer(situation, id)
    return pod === undefined ? [] : podSentence(pod, podReportsOf(situation, id, outageOf(situation, kind, id)))
  })
}

/** What Kubernetes reports about the pod of a broker that has kept failing since `since`. */
export function crashLoopPodText(situation: Situation, broker: number, since: number): string | undefined {
  const pod = podOfServer(situation, String(broker))
  return pod && podSentence(pod, [terminationSince(pod, since) ?? []].flat()).text
}
