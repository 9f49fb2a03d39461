/** Performs one move of a night's script, such as a fault, a wait or a call of `may-stop`. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isPaged } from '../../judges/good-news.ts'
import { askAndStop, twoCallers } from './callers.ts'
import { failingStreams, isBrokerUp, isHealthy, latest, MAJORITY, viewOf, votersUp } from './history.ts'
import { impair } from './impairments.ts'
import { lookFor, operate } from './operations.ts'
import type { Move } from './plan.ts'
import type { NightRecord } from './record.ts'
import { followFirstStep, setProxy } from './recovery.ts'
import { alertDeadlineMs } from './run/outages.ts'
import { firingsOf, RECEIVERS } from './run/run.ts'
import type { Site } from './site.ts'
import { messageOf, within } from './waiting.ts'

const SYNC_DEADLINE_MS = 15_000
const HEALTH_DEADLINE_MS = 60_000
/**
 * How long the simulated operator waits for the exporter to show a next step, or to predict the records that an unclean
 * election would lose.
 */
const OPERATOR_WAIT_MS = 6_000

export async function playMove(site: Site, move: Move): Promise<void> {
  const { record, client, exporter } = site
  switch (move.do) {
    case 'operate':
      return operate(site, move.operation)
    case 'look-for':
      return lookFor(site, move.leftover)
    case 'await-alert':
      await within(alertDeadlineMs(record.plan.setup) + OPERATOR_WAIT_MS, (now) =>
        RECEIVERS.every((receiver) => isPaged(firingsOf(record), receiver, { from: now, until: now })),
      )
      return
    case 'ask':
      return askAndStop(site, move)
    case 'two-callers':
      return twoCallers(site, move)
    case 'fault':
      return causeFault(site, move)
    case 'impair':
      return impair(site, move.impairment)
    case 'rebalance':
      return rebalance(site)
    case 'wait':
      return sleep(move.ms)
    case 'await':
      if (move.what === 'sync') await within(SYNC_DEADLINE_MS, (now) => isInSync(record, now))
      else if (move.what === 'health') await within(HEALTH_DEADLINE_MS, (now) => isHealthy(record, now))
      else await within(2 * record.plan.setup.sessionMs, (now) => hasFailedOver(record, now))
      return
    case 'min-isr':
      await client.setMinIsr(move.change)
      record.add({ kind: 'min-isr', ...move.change })
      return
    case 'proxy':
      return setProxy(site, move.isUp)
    case 'exporter':
      return move.verb === 'start' ? exporter.start() : exporter.stop(move.verb)
    case 'burst':
      return burst(site, move.partition, move.records)
    case 'preferred-election':
      return electPreferred(site, move.partition)
    case 'unclean-election':
      return forceElection(site, move.partition)
    case 'next-step':
      await within(OPERATOR_WAIT_MS, async () => (await followFirstStep(site)) === 'followed', 500)
  }
}

/** In a broken cluster Kafka may refuse a request. The night goes on without it. */
async function mayFail({ record }: Site, request: Promise<void>): Promise<void> {
  await request.catch((error: unknown) => record.note(messageOf(error)))
}

async function causeFault({ servers }: Site, { verb, processes }: Extract<Move, { do: 'fault' }>): Promise<void> {
  if (verb === 'start' || verb === 'resume') await servers.bringBack(processes, 'fault')
  else if (verb === 'empty-disk') for (const broker of processes) servers.emptyDisk(broker, 'fault')
  else await servers[verb](processes, 'fault')
}

async function burst(site: Site, partition: string, records: number): Promise<void> {
  const leader = site.cluster.bootstrap[(viewOf(site.record, partition, Date.now())?.leader ?? 0) - 1]
  if (leader !== undefined) await mayFail(site, site.client.burst(partition, records, leader))
}

/**
 * Whether the metadata lists exactly the brokers that are up. Also true if no failover is possible, because the quorum
 * is lost or all brokers are down.
 */
function hasFailedOver(record: NightRecord, now: number): boolean {
  const up = record.plan.setup.brokers.filter(({ id }) => isBrokerUp(record, id, now)).map(({ id }) => id)
  if (up.length === 0 || votersUp(record, now).length < MAJORITY) return true
  return latest(record, 'view', now)?.brokers.join() === up.join()
}

function isInSync(record: NightRecord, now: number): boolean {
  return Object.values(latest(record, 'view', now)?.partitions ?? {}).every(({ replicas, isr }) =>
    replicas.every((id) => isr.includes(id) || !isBrokerUp(record, id, now)),
  )
}

async function electPreferred(site: Site, partition: string): Promise<void> {
  const isPreferred = (now: number): boolean => {
    const view = viewOf(site.record, partition, now)
    return view?.leader === view?.replicas[0]
  }
  if (isPreferred(Date.now())) return
  await mayFail(site, site.client.elect('PREFERRED', partition))
  await within(OPERATOR_WAIT_MS, isPreferred)
}

async function rebalance(site: Site): Promise<void> {
  const misplaced = (now: number): string[] => {
    const view = latest(site.record, 'view', now)
    return Object.entries({ ...view?.partitions, ...view?.canary })
      .filter(([, { leader, replicas }]) => leader !== replicas[0])
      .map(([name]) => name)
  }
  await Promise.all(misplaced(Date.now()).map((name) => mayFail(site, site.client.elect('PREFERRED', name))))
  await within(OPERATOR_WAIT_MS, (now) => misplaced(now).length === 0 && failingStreams(site.record, now).length === 0)
}

async function forceElection(site: Site, partition: string): Promise<void> {
  const { record, client, exporter } = site
  const leaderAt = (now: number): number => viewOf(record, partition, now)?.leader ?? -1
  const hasFigure = (now: number): boolean => latest(record, 'scrape', now)?.electionLoss[partition] !== undefined
  await within(OPERATOR_WAIT_MS, (now) => leaderAt(now) >= 0 || hasFigure(now))
  // Skip the election if the partition has a leader. Either Kafka has elected one by itself, or the quorum is lost and
  // the metadata still lists the dead leader.
  if (leaderAt(Date.now()) >= 0) return
  const stated = (await exporter.scrape()).electionLoss[partition] ?? {}
  const requestedAt = Date.now()
  await mayFail(site, client.elect('UNCLEAN', partition))
  if (await within(OPERATOR_WAIT_MS, (now) => leaderAt(now) >= 0))
    record.add({ kind: 'election', partition, stated, requestedAt, elected: leaderAt(Date.now()) })
}
