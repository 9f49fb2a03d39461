/** The overview's tiles agree with the status, at every moment of recorded outages. promtool evaluates the queries. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { dashboards } from '../../../dashboards/all.ts'
import { notCurrent, notKnown } from '../../../dashboards/queries.ts'
import type { Status } from '../../../src/answers/status/status-json.ts'
import { verdicts } from '../../../src/answers/status/verdict.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { exposition } from '../../../testbed/scenes/exposition.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { running } from '../../support/outages.ts'
import { bundleProduct, loadProduct, thisCheckout } from '../recordings/bundle.ts'
import type { StartExporter } from '../recordings/exporter.ts'
import { replay } from '../recordings/replay.ts'

const directory = mkdtempSync(join(tmpdir(), 'tiles-'))
afterAll(() => rmSync(directory, { recursive: true }))
const startExporter = loadProduct(await bundleProduct(thisCheckout, directory))

const panels = dashboards().get('kafka-ha-overview.json')?.panels as unknown as readonly {
  readonly title: string
  readonly targets: readonly { readonly expr: string }[]
}[]

function queryOf(name: string): string {
  const expr = panels.find(({ title }) => title.startsWith(name))?.targets[0]?.expr ?? ''
  return `(${expr.replaceAll('$__range', '1h').replaceAll(/\$[a-z_]+/g, '.*')})`
}

/** PromQL conditions that hold if the tiles say what the status says. */
function agreementsWith(status: Status): readonly string[] {
  const { level, cluster, partitions, margin, quorums, brief } = status
  const isFrozen =
    cluster.reachable === false ||
    quorums.some(({ available }) => available === false) ||
    (partitions.unreachableLeader ?? 0) + (partitions.unreachableIsr ?? 0) > 0
  const count = (name: string, value = notKnown): string => {
    const [equal, grey] = [value, notCurrent].map((each) => `${queryOf(name)} == ${each}`)
    if (isFrozen) return `${grey}`
    // In an outage, a missing controller can freeze the metadata too, so the tile may also be grey.
    return level === 'ok' ? `${equal}` : `${equal} or ${grey}`
  }
  const [warning, critical] = [verdicts.indexOf('maintenance'), verdicts.indexOf('records_lost')]
  const verdict = { ok: `>= 0 < ${warning}`, warning: `>= ${warning}`, critical: `>= ${critical}`, unknown: '< 0' }
  const tolerated = Math.min(margin?.leader ?? notKnown, margin?.acksAll ?? Infinity)
  const steps = [brief.remark, ...brief.steps.map(({ why }) => why)]
  const forbidsRestarts = steps.join().includes('Do not restart running brokers')
  return [
    `${queryOf('Is Kafka serving?')} ${verdict[level]}`,
    `${queryOf('Unavailable')} == ${partitions.unavailable ?? notKnown}`,
    count('Leaderless', partitions.leaderless),
    count('Under min ISR', partitions.underMinIsr),
    count('Under-replicated', partitions.underReplicated),
    `${queryOf('Broker margin')} ${margin?.acksAll === undefined ? '<=' : '=='} ${tolerated}`,
    ...(forbidsRestarts
      ? [`${queryOf('Next steps')} and on (order) label_replace(vector(1), "order", "!", "", "")`]
      : []),
  ]
}

const isOfTiles =
  /^kafka_ha_(verdict|\w+_partitions|broker_failure_margin|metadata_current|restart_caution|cluster_reachable)\b/

function testOf(metrics: string, status: Status) {
  const input_series = metrics
    .split('\n')
    .filter((line) => isOfTiles.test(line))
    .map((line) => ({ series: line.slice(0, line.lastIndexOf(' ')), values: line.slice(line.lastIndexOf(' ') + 1) }))
  const holds = [{ labels: '{}', value: 1 }]
  const promql_expr_test = agreementsWith(status).map((each) => ({ expr: `count(${each})`, exp_samples: holds }))
  return { input_series, promql_expr_test }
}

function failuresOf(tests: readonly object[]): string {
  const { isOk, text } = promtoolTest({ tests })
  return isOk ? '' : text
}

it.each(['zk-two-kills', 'zk-quorum-lost', 'zk-min-isr', 'kraft-quorum-lost'])('in the recording %s', async (name) => {
  const tests = new Map<string, object>()
  const observed: StartExporter = (setup) => {
    const exporter = startExporter(setup)
    const read = () => {
      exporter.read((routes) => {
        const status = routes.status() as Status
        // Before the first probe, Prometheus does not know the cluster.
        if (status.cluster.reachable === undefined) return
        const test = testOf(routes.metrics(), status)
        tests.set(JSON.stringify(test), test)
      })
      return undefined as never
    }
    return { ...exporter, read }
  }
  await replay(name, observed)
  expect(tests.size).toBeGreaterThan(3)
  expect(failuresOf([...tests.values()])).toBe('')
})

it('with a partition that has one replica, the margin is 0', () => {
  const { state } = running([
    { leader: 1, replicas: [1, 2, 3], isr: [1, 2, 3] },
    { leader: 2, replicas: [2], isr: [2] },
  ])
  const status = statusOf(state, { version: '', changes: [] })
  expect(status.margin).toEqual({ leader: 0, acksAll: 0 })
  expect(failuresOf([testOf(exposition(state), status)])).toBe('')
})
