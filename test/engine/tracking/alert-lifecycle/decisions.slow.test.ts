import { describe, expect, it } from 'vitest'
import { nextDecisions, noDecisions } from '../../../../src/engine/tracking/alert-lifecycle/decisions.ts'
import { WatchedCluster } from '../../../answers/incidents/watched-cluster.ts'

/** Notes each change of the decision on one alert. */
class Deciding extends WatchedCluster {
  readonly states: string[] = []
  #decisions = noDecisions

  watch(name: string, seconds: number): this {
    for (let i = 0; i < seconds; i++) {
      this.#decisions = nextDecisions(this.#decisions, this.pass(1).store.state, new Map())
      const state = this.#decisions.known.find((each) => each.name === name && each.agreement === 'any')?.state
      if (state !== undefined && state !== this.states.at(-1)) this.states.push(state)
    }
    return this
  }
}

describe('KafkaPartitionsUnderMinIsr, when the followers rejoin for a moment', () => {
  const name = 'KafkaPartitionsUnderMinIsr'

  function relapse(isStalled: boolean): readonly string[] {
    const cluster = new Deciding({ orders: { replicas: [1, 2, 3], minIsr: 2 } }).pass(15)
    cluster.stop(2).stop(3).watch(name, 70)
    cluster.isStalled = isStalled
    cluster.start(2, 3).watch(name, 20).stop(2).stop(3).watch(name, 70)
    return cluster.states.slice(cluster.states.indexOf('firing'))
  }

  it('keeps firing if writes stall meanwhile', () => {
    expect(relapse(true)).toEqual(['firing'])
  })

  it('resolves and waits again if writes succeed meanwhile', () => {
    expect(relapse(false)).toEqual(['firing', 'inactive', 'pending', 'firing'])
  })
})
