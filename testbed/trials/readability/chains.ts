/** Scenarios A to I of the reference test (see ../../README.md). Each fault of a chain adds to the one before it. */
import type { Unit } from '../../types.ts'

export interface Chain {
  /** The letters of its scenarios. */
  readonly name: string
  readonly verb: 'stop' | 'kill' | 'cut'
  /** The unit that fails in each phase. */
  readonly phases: Readonly<Record<string, Unit>>
  readonly needsZookeeper?: true
}

export const chains: readonly Chain[] = [
  { name: 'AB', verb: 'stop', phases: { A: 'kafka1', B: 'kafka2' } },
  { name: 'C', verb: 'kill', phases: { C1: 'kafka1', C2: 'kafka2' } },
  { name: 'D', verb: 'stop', phases: { D1: 'zk1', D2: 'zk2' }, needsZookeeper: true },
  { name: 'E', verb: 'kill', phases: { E1: 'zk1', E2: 'zk2' }, needsZookeeper: true },
  { name: 'F', verb: 'stop', phases: { F: 'node1' } },
  { name: 'G', verb: 'kill', phases: { G: 'node1' } },
  { name: 'HI', verb: 'cut', phases: { H: 'node1', I: 'node2' } },
]
