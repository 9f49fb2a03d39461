/** Resolves unit names such as `kafka1` and `node3` to servers. */
import type { Mode, Role, Unit } from '../types.ts'

/** One server of a node. */
export interface Member {
  readonly role: Role
  readonly id: number
}

/** What runs on every node, in the order in which an operator starts it: the coordinator first. */
export function rolesOf(mode: Mode, hasSeparateControllers = false): readonly Role[] {
  if (mode === 'zookeeper') return ['zk', 'kafka']
  return hasSeparateControllers ? ['controller', 'kafka'] : ['kafka']
}

/** The servers of a unit, in start order. Throws if the cluster has no such unit. */
export function membersOf(unit: string, nodes: number, roles = rolesOf('zookeeper')): readonly Member[] {
  const match = /^([a-z]+)([1-9]\d*)$/.exec(unit)
  const id = Number(match?.[2])
  const role = roles.find((candidate) => candidate === match?.[1])
  if (match !== null && id <= nodes) {
    if (role !== undefined) return [{ role, id }]
    if (match[1] === 'node') return roles.map((memberRole) => ({ role: memberRole, id }))
  }
  const known = [...roles.toReversed(), 'node'].map((kind) => `${kind}1 to ${kind}${nodes}`)
  throw new Error(`no unit ${JSON.stringify(unit)}: ${known.join(', ')}`)
}

export function nameOf(member: Member): Unit {
  return `${member.role}${member.id}`
}
