/** The steps for servers whose whole host is unreachable. They name the host, and each host once. */
import { unreachableHostOf } from '../../engine/questions/servers/hosts.ts'
import type { Situation } from '../../engine/situation.ts'
import { list } from '../../model/text/text.ts'
import type { Step } from './recovery.ts'
import { startOrderOf } from '../../engine/questions/what-if/start-order.ts'

export function withHosts(situation: Situation, step: Step): Step {
  const { action, kind } = step
  if (action !== 'bring_back' || kind === 'topic') return step
  // A host brings its broker back with it, so a host must not be named while some brokers have to wait for others.
  if (startOrderOf(situation) !== undefined) return step
  const targets = step.targets.map((target) => {
    const host = unreachableHostOf(situation, { kind, id: target.id })
    return host === undefined ? target : { ...target, host }
  })
  return { ...step, targets }
}

/** Empty unless the step brings back nothing but whole hosts. */
export function hostsOf({ action, targets }: Step): readonly string[] {
  const hosts = targets.flatMap(({ host }) => host ?? [])
  return action === 'bring_back' && hosts.length === targets.length ? [...new Set(hosts)] : []
}

export function hostsText(hosts: readonly string[], conjunction: 'and' | 'or' = 'and'): string {
  return `${hosts.length === 1 || conjunction === 'or' ? 'host' : 'hosts'} ${list(hosts, conjunction)}`
}

/** The first of `all` that names the hosts of `step`, or else `step`. An order that protects records keeps its step. */
export function firstWithHostsOf(step: Step, all: readonly Step[]): Step {
  const hosts = hostsOf(step)
  if (hosts.length === 0 || step.reason === 'newest_records') return step
  return all.find((other) => hosts.every((host) => hostsOf(other).includes(host))) ?? step
}

/** Whether `step` offers a choice of hosts, of which one has no broker that the other steps need. */
export function isUnevenChoice(step: Step, all: readonly Step[]): boolean {
  const needed = all.filter((other) => other !== step).flatMap(hostsOf)
  return step.needed === 1 && hostsOf(step).some((host) => !needed.includes(host))
}
