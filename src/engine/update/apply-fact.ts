/**
 * Adds each new fact (the result of one poll) to the history. `applyOnce` updates the parts of the history (the
 * subjects) in the order of their dependencies. The new history is built only at its end, so no step sees one that is
 * half updated.
 */
import type { View, FactName } from '../../model/view.ts'
import type { Instant } from '../../model/time/instant.ts'
import { asReported } from '../../model/facts/topology.ts'
import type { ServiceSettings } from '../subjects/service/recognition.ts'
import { interpret } from '../subjects/service/interpretation.ts'
import { compareTopology } from '../subjects/partitions/topology.ts'
import { nextEligible } from '../subjects/partitions/elr.ts'
import { nextCopySamples } from '../subjects/partitions/copy-progress.ts'
import { nextLags } from '../subjects/partitions/replica-lag.ts'
import { nextHandovers } from '../subjects/brokers/handovers.ts'
import { nextSessions } from '../subjects/brokers/sessions.ts'
import { nextDisks } from '../subjects/brokers/disks.ts'
import { nextUncleanTopics } from '../subjects/data-loss/unclean-topics.ts'
import { nextLeaderEnds } from '../subjects/data-loss/leader-ends.ts'
import { nextMigration } from '../subjects/migration/memory.ts'
import { nextControllerChanges } from '../subjects/quorum/controller.ts'
import type { History } from '../history.ts'
import { beginUpdate } from './begin.ts'
import {
  updateBrokers,
  updateQuorums,
  updateDeregistrations,
  updateSlowPeriods,
  updateWrites,
  updatePartitions,
  updateMovements,
  updateDataLoss,
  updateDisagreements,
  updateDegradation,
  updateGroups,
  updateHeldValues,
  updateRegistrations,
  updateChangeTimes,
} from './steps.ts'
import { nextServerLogs } from '../subjects/server-lifecycle/server-logs.ts'
import { nextMemories, type Memory } from '../memories.ts'

interface Settings extends ServiceSettings {
  readonly brokerRetentionMs: number
  /** The memories of the checks, which are updated last. */
  readonly memories: readonly Memory[]
}

interface ViewAndHistory {
  readonly view: View
  readonly history: History
}

/**
 * Adds one new fact to the history. `arrivedView` holds the current facts, including the new fact. Unchanged parts of
 * the history keep their object identity, so that values derived from them are not recomputed.
 */
export function applyNewFact(
  history: History,
  arrivedView: View,
  arrived: FactName,
  now: Instant,
  settings: Settings,
): ViewAndHistory {
  const known = applyOnce(history, arrivedView, arrived, now, settings)
  const hasNews =
    known.view.service !== arrivedView.service ||
    known.history.brokerStates !== history.brokerStates ||
    (arrived === 'offsets' && known.view.offsets?.value.refusedSince !== undefined)
  const isOutdated = arrived !== 'topology' && hasNews && hasNewMeaning(known)
  return isOutdated ? applyOnce(known.history, known.view, 'topology', now, settings) : known
}

/**
 * Whether the topology has to be interpreted again. Another fact can change what it means, such as configs that reveal
 * a topic's observers.
 */
function hasNewMeaning({ view, history }: ViewAndHistory): boolean {
  const topology = view.topology?.value
  if (topology === undefined) return false
  const meant = interpret(asReported(topology), view, history)
  return meant !== topology && compareTopology(topology, meant).rowsBefore !== undefined
}

function applyOnce(
  history: History,
  arrivedView: View,
  arrived: FactName,
  now: Instant,
  settings: Settings,
): ViewAndHistory {
  const update = beginUpdate(history, arrivedView, arrived, now, settings)
  const { before, view, topology, rowsBefore } = update

  // The servers come first, because every other verdict depends on which of them respond.
  const brokerUpdate = updateBrokers(update, settings.brokerRetentionMs)
  const quorumUpdate = updateQuorums(update, brokerUpdate)
  const deregistrations = updateDeregistrations(update, brokerUpdate)

  // The partitions, and what their changes have cost.
  const writeUpdate = updateWrites(update, brokerUpdate)
  const partitions = updatePartitions(update, brokerUpdate, deregistrations, writeUpdate)
  const { movements, uncleanRows } = updateMovements(update, brokerUpdate)
  const { epochHistory, dataLoss } = updateDataLoss(update, brokerUpdate, uncleanRows)

  // What follows from the servers and the partitions together.
  const { disagreements, znodeDisagreements } = updateDisagreements(update, brokerUpdate, quorumUpdate, partitions)
  const degradation = updateDegradation(update, brokerUpdate, quorumUpdate, writeUpdate, partitions)
  const { groups, groupUsages, stalledGroups } = updateGroups(update, brokerUpdate, partitions)
  const { heldOffsets, heldGroups } = updateHeldValues(update, groups)

  // The remaining subjects are updated where the history is built, because no step reads their results.
  const { knownBrokers, brokers } = brokerUpdate
  const { quorums, controller } = quorumUpdate
  const logs = view.logs?.value ?? before.logs
  const after: History = {
    startedAt: before.startedAt,
    recognition: update.recognition,
    uncleanTopics: nextUncleanTopics(before.uncleanTopics, view.configs?.value, topology?.partitions.layout),
    liveness: brokerUpdate.liveness,
    topology,
    topologyAt: update.topologyAt,
    brokers,
    brokerStates: brokerUpdate.brokerStates,
    runningUnreachable: brokerUpdate.runningUnreachable,
    undecidedBrokers: brokerUpdate.undecidedBrokers,
    slowPeriods: updateSlowPeriods(update, brokerUpdate, partitions),
    addresses: brokerUpdate.addresses,
    racks: brokerUpdate.racks,
    quorums,
    controller,
    migration: nextMigration(before.migration, view, arrived, now.mono),
    failsOver: quorumUpdate.failsOver,
    quorumLostAt: quorumUpdate.quorumLostAt,
    controllerChanges: nextControllerChanges(before.controllerChanges, controller, update.isOtherCluster, now.mono),
    elections: quorumUpdate.elections,
    deregistrations,
    handovers: nextHandovers(before.handovers, topology?.partitions, now.mono),
    partitions,
    leaderEnds: nextLeaderEnds(
      before.leaderEnds,
      before.partitions?.memory,
      partitions?.memory,
      rowsBefore,
      view,
      arrived,
    ),
    epochHistory,
    dataLoss,
    movements,
    eligible: nextEligible(before.eligible, view.elr, arrived),
    disagreements,
    znodeDisagreements,
    sessions: nextSessions(before.sessions, arrived, { view, brokers, brokersBefore: before.brokers, now }),
    registrations: updateRegistrations(update, brokerUpdate, quorumUpdate),
    disks: nextDisks(before.disks, view),
    exitCauses: new Map([...before.exitCauses].filter(([id]) => brokers.get(id)?.state !== 'up')),
    lags: nextLags(before.lags, view, arrived),
    copySamples: nextCopySamples(before.copySamples, view, arrived),
    degradation,
    stalls: writeUpdate.stalls,
    unresponsiveFollowers: writeUpdate.unresponsiveFollowers,
    commitProofs: writeUpdate.commitProofs,
    canary: writeUpdate.canary,
    memories: before.memories,
    logs,
    serverLogs:
      logs?.newest === before.logs?.newest
        ? before.serverLogs
        : nextServerLogs(before.serverLogs, logs?.newest ?? [], now, before.startedAt),
    lives: before.lives,
    episodes: before.episodes,
    groups: groups?.value ?? before.groups,
    groupUsages,
    stalledGroups,
    heldOffsets,
    heldGroups,
    changedAt: updateChangeTimes(update, brokerUpdate, quorums),
    ...quorumUpdate.coordination,
  }
  const memories = nextMemories(settings.memories, { arrived, now, view, before, after })
  return {
    view: { ...view, groups, knownBrokers, lastTopology: topology, epochQueries: epochHistory?.queries },
    history: memories === after.memories ? after : { ...after, memories },
  }
}
