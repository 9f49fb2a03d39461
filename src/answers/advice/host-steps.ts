/** The steps for servers whose whole host is unreachable. They name the host, and each host once. */
import { isOwnHostAlone, unreachableHostOf } from '../../engine/questions/servers/hosts.ts'
import type { Situation } from '../../engine/situation.ts'
import { downBrokerIds } from './recovery.ts'
import { startOrderOf } from '../../engine/questions/what-if/start-order.ts'
import { brokerStep, type Step } from '../../wording/step.ts'
import { hostsOf } from '../../wording/step-words.ts'

export function withHosts(situation: Situation, step: Step, all: readonly Step[]): Step {
  const { action, kind } = step
  if (action !== 'bring_back' || kind === 'topic') return step
  // Do not name hosts while the brokers must start in a certain order. Bringing a host back also starts its broker,
  // which may have to wait for other brokers.
  if (startOrderOf(situation) !== undefined || all.some(({ reason }) => reason === 'newest_records')) return step
  const targets = step.targets.map((target) => {
    const host = unreachableHostOf(situation, { kind, id: target.id })
    return host === undefined ? target : { ...target, host }
  })
  return { ...step, targets }
}

export const ownHostAloneText = "Only the exporter's host responds. It may be the one that is cut off."

/**
 * If only the exporter's host responds, puts a check from another host first. The other hosts may be healthy, so the
 * check must precede any step that brings them back.
 */
export function withLookFromOutside(situation: Situation, steps: readonly Step[]): readonly Step[] {
  if (!steps.some(({ action }) => action === 'bring_back') || !isOwnHostAlone(situation)) return steps
  const look = brokerStep('check_network', downBrokerIds(situation), 'own_host')
  return [look, ...steps.filter(({ reason }) => reason !== 'host_silent')]
}

/**
 * Returns the first step of `all` that brings back all hosts of `step`, and so does its work too. Returns `step` itself
 * if there is none.
 */
export function firstWithHostsOf(step: Step, all: readonly Step[]): Step {
  const hosts = hostsOf(step)
  const covers = (other: Step): boolean =>
    hosts.every((host) => hostsOf(other).includes(host)) && (!isChoice(other) || isAnyHostEnough(other, step, all))
  if (hosts.length === 0) return step
  return all.find((other) => other === step || (covers(other) && firstWithHostsOf(other, all) === other)) ?? step
}

/**
 * Returns " if it is still down" if an earlier step offered this step's host as one of several choices, because the
 * operator may already have brought it back. Empty otherwise.
 */
export function hostCondition(step: Step, earlier: readonly Step[]): string {
  const [host, ...others] = hostsOf(step)
  const wasOffered = host !== undefined && earlier.some((other) => isChoice(other) && hostsOf(other).includes(host))
  return wasOffered && others.length === 0 ? ' if it is still down' : ''
}

const isChoice = (step: Step): boolean => step.needed === 1 && hostsOf(step).length > 1

/**
 * Whether `step` becomes needless whichever host of `choice` the operator brings back. False if a partition needs
 * exactly the broker of `step`. Also false if `choice` offers a host that none of the other steps needs.
 */
function isAnyHostEnough(choice: Step, step: Step, all: readonly Step[]): boolean {
  if (step.reason === 'awaited' || step.reason === 'only_copy') return false
  const needed = all.filter((other) => other !== choice).flatMap(hostsOf)
  return hostsOf(choice).every((host) => needed.includes(host))
}
