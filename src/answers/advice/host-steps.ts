/** The steps for servers whose whole host is unreachable. They name the host, and each host once. */
import { unreachableHostOf } from '../../engine/questions/servers/hosts.ts'
import type { Situation } from '../../engine/situation.ts'
import { list } from '../../model/text/text.ts'
import type { Step } from './recovery.ts'

export function withHosts(situation: Situation, step: Step): Step {
  const { action, kind } = step
  if (action !== 'bring_back' || kind === 'topic') return step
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
