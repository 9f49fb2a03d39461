/**
 * Three-broker clusters that are healthy and then fail, for the tests of the advice and of the status.
 */
import { nextSteps } from '../../src/answers/advice/next-steps.ts'
import type { Configs } from '../../src/model/facts/configs.ts'
import type { LogDir } from '../../src/model/facts/disks.ts'
import type { Znodes } from '../../src/model/facts/znodes.ts'
import { statusOf } from '../../src/answers/status/status.ts'
import { verdictLine } from '../../src/answers/status/text.ts'
import { wordCount } from '../../src/model/text/text.ts'
import { type Status } from '../../src/answers/status/status-json.ts'
import type { Ensemble, EnsembleServer } from '../../src/model/facts/zookeeper.ts'
import { znodes } from '../../testbed/scenes/coordinators.ts'
import { configs, down, liveness, topology, up, type PartitionSpec } from '../../testbed/scenes/facts.ts'
import { TestStore } from '../../testbed/scenes/state.ts'

export const all = [1, 2, 3]

export const rf3 = (leader: number, isr: readonly number[] = all, offline: readonly number[] = []): PartitionSpec => ({
  leader,
  replicas: all,
  isr,
  offline,
})

export interface Settings {
  readonly minIsr?: number
  readonly unclean?: boolean
}

export function settingsOf({ minIsr = 1, unclean = false }: Settings): Configs {
  const config = { minInsyncReplicas: minIsr, uncleanElection: unclean, observedAt: Infinity }
  return { ...configs({}), topics: new Map([['t', config]]) }
}

export const answering = (ids: readonly number[]): ReturnType<typeof liveness> =>
  liveness(Object.fromEntries(all.map((id) => [id, ids.includes(id) ? up({ controllerId: ids[0] ?? -1 }) : down()])))

/** A cluster in which all brokers answer. `t` holds the partitions of the only topic. */
export function running(t: readonly PartitionSpec[], settings: Settings = {}): TestStore {
  return new TestStore()
    .receives('liveness', answering(all))
    .receives('topology', topology({ topics: { t } }))
    .receives('configs', settingsOf(settings))
    .receives('reassignments', { access: 'granted', partitions: [] })
    .receives('liveness', answering(all))
}

/** One second later, only the brokers in `ids` answer, and Kafka lists the brokers in `listed`. */
export function onlyAnswering(
  store: TestStore,
  ids: readonly number[],
  t: readonly PartitionSpec[],
  listed = ids,
): TestStore {
  return store
    .pass(750)
    .receives('liveness', answering(ids))
    .pass(250)
    .receives('topology', topology({ topics: { t }, brokers: listed }))
}

export const allDown = (store: TestStore): TestStore => store.pass(1_000).receives('liveness', answering([]))

/** ZooKeeper's data with no registered broker, and with these ISRs for topic `t`. */
export function storedInZookeeper(
  partitions: readonly { readonly replicas: readonly number[]; readonly isr: readonly number[] }[],
  uncleanElection?: boolean,
): Znodes {
  const topics = new Map([['t', { partitions, uncleanElection }]])
  return znodes({ brokers: new Map(), isrs: { topics, readAt: 0, isComplete: true, isFinal: true } })
}

/** An ensemble whose servers share the hosts of brokers 1, 2 and 3. */
export function onBrokerHosts(...members: readonly EnsembleServer[]): Ensemble {
  const servers = new Map(members.map((member, i) => [`kafka${i + 1}:2181`, member]))
  return { addresses: [...servers.keys()], servers, memberships: new Map() }
}

export const offlineDir: LogDir = {
  path: '/second',
  isOnline: false,
  sizeBytes: undefined,
  totalBytes: undefined,
  usableBytes: undefined,
}

/** Every scene that a test builds also checks the length of the first line. */
export function statusIn({ state }: TestStore): Status {
  const status = statusOf(state, { version: '1.2.3', changes: [] })
  const line = verdictLine(status)
  if (wordCount(line) > 45) throw new Error(`The first line has over 45 words: ${line}`)
  return status
}

/** The verdict with all of its advice, as a fleet's list shows it. */
export const wholeVerdict = ({ level, summary, advice }: Pick<Status, 'level' | 'summary' | 'advice'>): string =>
  verdictLine({ level, summary, advice })

/** The next steps in short form. `start 2|3 (awaited)` means either broker, and `2&3` means both. */
export function stepsIn({ state }: TestStore): readonly string[] {
  return nextSteps(state).map(({ action, targets, needed, reason }) => {
    return `${action} ${targets.map(({ id }) => id).join(needed < targets.length ? '|' : '&')} (${reason})`
  })
}
