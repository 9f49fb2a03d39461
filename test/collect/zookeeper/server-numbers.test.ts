import { expect, it } from 'vitest'
import { parseMntr } from '../../../src/collect/zookeeper/server-report.ts'

/** The output of ZooKeeper 3.9.3 with PrometheusMetricsProvider. */
const text = [
  'zk_server_state\tfollower',
  'zk_snap_count\t0.0',
  'zk_dbinittime{quantile="0.5"}\t15.0',
  'zk_dbinittime_count\t1.0',
  'zk_jvm_memory_pool_bytes_max{pool="G1 Old Gen"}\t1.6777216E8',
  'zk_jvm_threads_state{state="NEW"}\t0.0',
  'zk_jvm_threads_state{state="BLOCKED"}\t0.0',
  'zk_updatelatency{quantile="0.9"}\tNaN',
  'zk_write_per_namespace{key="brokers",quantile="0.5"}\t8.0',
  'zk_write_per_namespace_count{key="brokers"}\t2.0',
  '',
].join('\n')

it('metrics with labels are omitted and counted', () => {
  const report = parseMntr(text, { perNamespace: false })
  expect([...(report?.metrics ?? [])]).toEqual([
    ['snap_count', 0],
    ['dbinittime_count', 1],
  ])
  expect(report?.omitted).toBe(4)
  expect(parseMntr(text, { perNamespace: true })?.omitted).toBe(6)
})
