/** A reload disables a source. What it reported last must not stay for ever. */
import { expect, it } from 'vitest'
import { isFiring, nextAlerts, type Alert } from '../../src/engine/tracking/alert-lifecycle/alerts.ts'
import { IncidentLog } from '../../src/answers/incidents/incident-log.ts'
import { dead, ensemble, follows, leads, notServing } from '../../testbed/scenes/coordinators.ts'
import { running } from '../support/restarts.ts'

it('without the ZooKeeper servers, their failover, incident and alert end', () => {
  const cluster = running()
  const incidents = new IncidentLog(cluster.store)
  let alerts: readonly Alert[] = []
  const watch = (seconds: number, servers?: ReturnType<typeof ensemble>) => {
    for (let second = 0; second < seconds; second += 4) {
      cluster.poll(4_000)
      if (servers !== undefined) cluster.receives('zookeeper', servers)
      alerts = nextAlerts(alerts, cluster.state, cluster.now)
    }
    return {
      quorums: [...cluster.state.judgement.quorums.keys()],
      isFailingOver: cluster.state.failovers.records.some(({ until }) => until === undefined),
      hasIncident: incidents.recorder.current !== undefined,
      alerts: alerts.filter(isFiring).map(({ name }) => name),
    }
  }
  watch(20, ensemble(leads(2), follows(), follows()))
  expect(watch(40, ensemble(notServing, dead(), dead()))).toEqual({
    quorums: ['zookeeper'],
    isFailingOver: true,
    hasIncident: true,
    alerts: ['KafkaQuorumLost'],
  })
  cluster.store.removeSource('zookeeper')
  expect(watch(600)).toEqual({ quorums: [], isFailingOver: false, hasIncident: false, alerts: [] })
})

it('without the logs, their counters are gone', () => {
  const cluster = running().receives('logs', { files: [], lines: [], events: [], newest: [], totalEvents: 1 })
  expect(cluster.state.history.logs).toBeDefined()
  cluster.store.removeSource('logs')
  expect(cluster.poll().state.history.logs).toBeUndefined()
})
