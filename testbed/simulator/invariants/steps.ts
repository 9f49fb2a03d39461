/** Invariant 5: steps never contradict each other, and each can be carried out in the server's state. */
import { bounds } from '../bounds.ts'
import { brokerOf, isOnFailedDisk, nameOf, type Broker, type Cluster } from '../kafka/cluster.ts'
import { voterNumberOf } from '../operator.ts'
import { canaryTopic } from '../story.ts'
import type { Moment, Objection } from './invariant.ts'
import { stopActions } from './safe-yes.ts'

/** Each of these presumes another state of the process, so a server gets at most one of them. */
const exclusive: readonly string[] = ['start', 'resume', 'bring_back', ...stopActions]

export function* stepsDoNotContradict({ outputs }: Moment): Iterable<Objection> {
  const { nextSteps } = outputs.status
  for (const [index, a] of nextSteps.entries()) {
    for (const b of nextSteps.slice(index + 1)) {
      const isSameServer = a.kind === b.kind && a.targets.some((target) => b.targets.includes(target))
      const [actions, said] = [[a.action, b.action], `${a.text} ${b.text}`]
      const isStopAndWait = actions.includes('wait') && actions.some((action) => stopActions.includes(action))
      const areExclusive = a.action !== b.action && actions.every((action) => exclusive.includes(action))
      if (isSameServer && (areExclusive || isStopAndWait)) yield [`${a.action} and ${b.action} for one server`, said]
    }
  }
}

/** A process that has not opened its port yet cannot be distinguished from one that is down. */
const needs: Readonly<Record<string, readonly Broker['process'][]>> = {
  start: ['down', 'starting', 'stopping'],
  resume: ['paused'],
  stop: ['running', 'stopping', 'paused'],
  kill: ['running', 'stopping', 'paused'],
  restart: ['running', 'stopping', 'paused'],
}

/** A firewall or a proxy that rejects the exporter's connections cannot be distinguished from a closed port. */
const looksExited = (link: Broker['hiddenBy'] | undefined): boolean => link === 'refused' || link === 'closed'

export function* stepsCanBeCarriedOut({ truth: { cluster, neverListed }, outputs }: Moment): Iterable<Objection> {
  for (const { action, kind, targets, text } of outputs.status.nextSteps) {
    for (const target of kind === 'topic' ? [] : targets) {
      if (kind !== 'broker' && cluster.setup.combined !== true) {
        const voter = cluster.voters[voterNumberOf(target) - 1]
        if (action === 'start' && voter?.isUp === true && !looksExited(voter.hidden?.by))
          yield ['start for a voter that is running', text]
        continue
      }
      const { id, process, disk, hasFreeHandler, hiddenSince, hiddenBy, session } = brokerOf(
        cluster,
        voterNumberOf(target),
      )
      const link = hiddenSince === undefined ? undefined : hiddenBy
      if (action === 'start' && looksExited(link)) continue
      // docs/runbooks.md: `resume` is also for a process that is "stuck in garbage collection or disk I/O".
      if (action === 'resume' && (disk === 'hung' || !hasFreeHandler || link === 'hung') && process !== 'down') continue
      // The exit of a broker that the exporter cannot reach shows only when its session expires.
      if (action === 'kill' && process === 'down' && link !== undefined && !looksExited(link) && session !== undefined)
        continue
      // No probe can be matched to such a broker, and the step adds what to do if its process still runs.
      if (action === 'start' && process === 'paused' && neverListed.has(id)) continue
      if (needs[action]?.includes(process) === false) yield [`${action} for a ${kind} that is ${process}`, text]
    }
  }
}

/** docs/status.md: "The steps never stop the only in-sync replica of a replicated partition, or any broker while failover is impossible." */
export function* stepsStopNoNeededBroker({ truth: { cluster }, outputs }: Moment): Iterable<Objection> {
  for (const { action, kind, targets, text } of outputs.status.nextSteps) {
    if (kind !== 'broker' || (action !== 'stop' && action !== 'kill')) continue
    if (isQuorumVisiblyLost(cluster)) yield [`${action} without a quorum`, text]
    for (const broker of targets.map((id) => brokerOf(cluster, Number(id)))) {
      const needing = cluster.partitions.find(
        (p) =>
          p.topic !== canaryTopic &&
          p.replicas.length > 1 &&
          p.isr.join() === `${broker.id}` &&
          !isOnFailedDisk(broker, p),
      )
      if (needing !== undefined) yield [`${action} for the only in-sync replica`, `${nameOf(needing)}: ${text}`]
    }
  }
}

/**
 * Whether the quorum is lost and the exporter must know it. The invariant's grace period covers a watched quorum. An
 * unwatched ZooKeeper has a longer bound.
 */
function isQuorumVisiblyLost({ quorumLeader, setup, voters, now }: Cluster): boolean {
  if (quorumLeader !== undefined) return false
  if (setup.mode !== 'zookeeper' || setup.withoutQuorumAddresses !== true) return true
  const lastQuorumAt = Math.max(...voters.map(({ contactAt }) => contactAt))
  return now - lastQuorumAt > bounds.unwatchedQuorumMs - bounds.quorumMs
}

/**
 * Checks that a step blames the network or the controller only if it has failed. Elapsed time alone does not prove
 * that.
 */
export function* stepsBlameOnlyWhatFailed({ truth, outputs }: Moment): Iterable<Objection> {
  const { cluster, hiddenUntil } = truth
  // An exporter that cannot see the quorum names it as the other possible cause.
  if (cluster.setup.withoutQuorumAddresses === true || cluster.now < hiddenUntil + bounds.recoveryMs) return
  if (cluster.brokers.some(({ disk, hasFreeHandler }) => disk === 'hung' || !hasFreeHandler)) return
  for (const { reason, text } of outputs.status.nextSteps)
    if (['overdue', 'lives', 'not_electing', 'cut_off'].includes(reason)) yield [`${reason} without its cause`, text]
}
