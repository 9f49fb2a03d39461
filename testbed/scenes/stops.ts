/**
 * Small clusters and query helpers for the tests of may-stop and of the restart plan.
 */
import type { Configs } from '../../src/model/facts/configs.ts'
import type { Liveness } from '../../src/model/facts/liveness.ts'
import { decideStop, type StopAnswer } from '../../src/answers/may-stop/answers.ts'
import { configs, liveness, topology, up, type PartitionSpec, type TopologySpec } from './facts.ts'
import { kafkaSources, TestStore } from './state.ts'

export const everywhere = (leader: number, isr: readonly number[] = [1, 2, 3]): PartitionSpec => ({
  leader,
  replicas: [1, 2, 3],
  isr,
})
export const on = (...replicas: readonly number[]): PartitionSpec => ({ leader: replicas[0] ?? -1, replicas })

interface ClusterSpec extends TopologySpec {
  readonly minIsr?: number
  readonly states?: Liveness
  readonly settings?: Partial<Configs>
  readonly brokerSettings?: Parameters<typeof configs>[2]
}

/** Three healthy brokers with min ISR 2, unless the spec overrides that. */
export function cluster(
  topics: TopologySpec['topics'] = { orders: [everywhere(1), everywhere(2)] },
  { minIsr = 2, states = liveness({ 1: up(), 2: up(), 3: up() }), settings, brokerSettings, ...more }: ClusterSpec = {},
): TestStore {
  const byTopic = Object.fromEntries(Object.keys(topics).map((name) => [name, minIsr]))
  return new TestStore({ sources: kafkaSources.filter((name) => name !== 'offsets') })
    .receives('topology', topology({ topics, ...more }))
    .receives('liveness', states)
    .receives('reassignments', { access: 'granted', partitions: [] })
    .receives('configs', configs(byTopic, settings, brokerSettings))
    .tick(100)
}

export function answerTo({ state }: TestStore, query: string): StopAnswer | undefined {
  return decideStop(state, new URLSearchParams(query))?.answer
}

/** The answer to a request for a turn that arrives now. */
export function take({ state, now }: TestStore, query: string): StopAnswer | undefined {
  return decideStop(state, new URLSearchParams(query), now.mono)?.answer
}

export function ask(store: TestStore, query: string): string | undefined {
  const answer = answerTo(store, query)
  return answer && `${answer.answer}: ${answer.text}`
}

/** The answer followed by the reasons that were not accepted, such as `no only-copy`. */
export function outcome(store: TestStore, query: string): string {
  const { answer, reasons = [] } = answerTo(store, query) ?? {}
  return [answer, ...reasons.filter(({ isAccepted }) => !isAccepted).map(({ reason }) => reason)].join(' ')
}
