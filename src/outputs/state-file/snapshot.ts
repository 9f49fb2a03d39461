/**
 * The state file's snapshot of an outage: how long each condition has held, the last state of brokers and quorum, and
 * the last ISRs. With it, a restarted exporter gives the same advice even while no broker responds. snapshot-restore.ts
 * reads the snapshot back.
 */
import { addressText } from '../../model/helpers/address.ts'
import type { Clock } from '../../model/time/instant.ts'
import { listOf, type IntLists } from '../../model/helpers/int-lists.ts'
import { plainKafka } from '../../model/facts/service.ts'
import type { Section } from './file.ts'
import { restoreSnapshot } from './snapshot-restore.ts'
import { TopicRows } from './snapshot-topics.ts'
import type { State, Store } from '../../engine/store.ts'
import { lastLogDirs } from '../../engine/subjects/brokers/disks.ts'
import { health as states } from '../../engine/subjects/partitions/health.ts'
import { encodeTopicId } from '../../model/helpers/schemas.ts'

export function outageSection(store: Store, clock: Clock): Section {
  return {
    write() {
      const { history, judgement, conditions } = store.state
      if (history.liveness === undefined) return undefined
      const { partitions, quorums, mode, brokerStates } = history
      const held = conditions.map(({ condition, broker, heldSince = '' }) => `${condition} ${broker} ${heldSince}`)
      const disks = judgement.disks.map(({ broker, path, state }) => `${broker} ${path} ${state}`)
      const lostLog = quorums.kraft?.log?.lost?.highWatermark
      const text = [mode, quorums.states, lostLog, ...judgement.exitCauses.keys(), ...held, ...disks].join()
      const topicConfigs = [partitions?.minIsr.byTopic, history.uncleanTopics.value]
      return {
        parts: { outage: outageOf(store.state), topics: topicsOf(history) },
        changes: [partitions?.memory, partitions?.health.value, brokerStates, ...topicConfigs, judgement.service, text],
      }
    },
    rowReaders: () => ({ topics: new TopicRows() }),
    read({ outage, topics }, writtenAt) {
      if (outage === undefined) store.restoreSnapshot(undefined)
      else if (topics instanceof TopicRows) store.restoreSnapshot(restoreSnapshot(outage, topics, writtenAt, clock()))
      else throw new Error('it is damaged: it has no list of topics')
    },
  }
}

/** The part `outage` of the file. Times are converted to Unix ms. */
function outageOf(state: State) {
  const { at, view, history, judgement, conditions } = state
  const { zookeeper, kraft } = history.quorums
  // Both undefined and -Infinity mean "never", and are left out of the file.
  const unix = (mono: number | undefined): number | undefined =>
    mono === undefined || mono === -Infinity ? undefined : Math.round(at.wall - at.mono + mono)
  return {
    clusterId: history.topology?.clusterId,
    mode: history.mode,
    service:
      view.service === plainKafka
        ? undefined
        : { ...history.recognition.signs, disklessTopics: [...view.service.disklessTopics] },
    troubles: conditions.flatMap(({ condition: trouble, broker, kind, heldSince, since = heldSince }) =>
      heldSince === undefined ? [] : [{ trouble, broker, kind, heldSince: unix(heldSince), since: unix(since) }],
    ),
    zookeeper: zookeeper && {
      answered: [...zookeeper.voters.answered],
      nonVoters: [...zookeeper.voters.nonVoters],
      quorumSize: zookeeper.voters.isReported ? zookeeper.voters.count : undefined,
    },
    kraft: kraft && {
      answered: [...kraft.answered],
      unreached: kraft.unreached,
      log: kraft.log?.lost && { committed: kraft.log.committed, lost: kraft.log.lost },
      last: kraft.last && { ...kraft.last, observers: [], addresses: undefined },
      newest: kraft.newest && { ...kraft.newest, at: unix(kraft.newest.at) },
    },
    brokers: [...view.knownBrokers].map(([id, { address }]) => {
      const verdict = judgement.brokers.get(id)
      const { reason, startingSince } = verdict?.state === 'down' ? verdict : {}
      return {
        id,
        address: address && addressText(address),
        home: history.liveness?.lastAddresses?.get(id),
        isListed: history.topology?.brokers.some((broker) => broker.id === id) === true,
        unlistedAt: unix(history.deregistrations.unlistedAt.get(id)),
        answeredAt: unix(history.sessions.responses.get(id)?.answeredAt),
        isDown: verdict?.state === 'down',
        reason,
        startingSince: unix(startingSince),
        ending: judgement.exitCauses.get(id),
        isStrict: history.partitions?.minIsr.strict.has(id),
        logDirs: judgement.disks.some(({ broker }) => broker === id) ? lastLogDirs(history.disks, id) : undefined,
      }
    }),
  }
}

/**
 * The file's `topics` array. Each topic has arrays with one value per partition. Some arrays are needed only during an
 * outage, and are written only for topics with an unhealthy partition.
 */
function* topicsOf({ partitions: known, leaderEnds, uncleanTopics }: State['history']): Generator {
  if (known === undefined) return
  const { partitions, memory, minIsr } = known
  const { known: state, since, unusableSince, unwritableSince } = known.health.value
  const usual = { partition: memory.layout.partition, leader: memory.leader, epoch: memory.epoch }
  const ofOutage = { state, since, unusableSince, unwritableSince, end: leaderEnds?.end ?? new Float64Array() }
  for (const [topic, { name, id, internal, first, count }] of memory.layout.topics.entries()) {
    const setting = minIsr.byTopic[topic] ?? 0
    const raised = minIsr.raised.get(name)
    const isHealthy = state.subarray(first, first + count).every((value) => value === states.fine)
    const columns = Object.entries(isHealthy ? usual : { ...usual, ...ofOutage })
    const rows = Array.from({ length: count }, (_, i) => first + i)
    const lists = (values: IntLists) => rows.map((row) => Array.from(listOf(values, row)))
    yield {
      name,
      id: encodeTopicId(id),
      internal,
      minIsr: setting > 0 ? setting : undefined,
      uncleanElection: uncleanTopics.value.has(name) ? true : undefined,
      minIsrRaised: raised && { from: raised.from, to: raised.to, replicas: raised.replicas },
      replicas: lists(partitions.replicas),
      isr: lists(memory.lastNonEmptyIsr),
      columns: Object.fromEntries(columns.map(([column, values]) => [column, rows.map((row) => values[row])])),
    }
  }
}
