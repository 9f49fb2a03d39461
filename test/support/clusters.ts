import type { Liveness, KnownBrokers, TargetState } from '../../src/model/facts/liveness.ts'
import type { FakeBroker } from '../../testbed/fake-kafka/broker.ts'
import { refused, upWith } from './views.ts'

/** Assigns broker ids by position in the list, starting at 1. */
export function knownBrokersOf(brokers: readonly FakeBroker[]): KnownBrokers {
  return new Map(brokers.map(({ address }, i) => [i + 1, { address, lastListedAt: 0 }]))
}

export function livenessOf(states: readonly (readonly [FakeBroker, TargetState])[]): Liveness {
  return { targets: new Map(states.map(([{ text }, state]) => [text, state])) }
}

export function allUp(brokers: readonly FakeBroker[]): Liveness {
  return livenessOf(brokers.map((broker) => [broker, upWith()]))
}

export function allBut(dead: FakeBroker, brokers: readonly FakeBroker[]): Liveness {
  return livenessOf(brokers.map((broker) => [broker, broker === dead ? refused : upWith()]))
}
