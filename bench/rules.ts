/**
 * `npm run bench -- rules [SECONDS [FILE...]]`: the size of the rules, and the time that a real Prometheus spends on
 * them after a warm-up of SECONDS. Other rule files, such as an earlier release's, run beside the shipped one.
 */
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parse } from 'yaml'
import { exposition } from '../testbed/scenes/exposition.ts'
import { everywhere, cluster } from '../testbed/scenes/stops.ts'
import { parseExposition } from '../testbed/drills/exposition.ts'
import { startMonitoring } from '../testbed/monitoring/monitoring.ts'
import { findPrograms } from '../testbed/monitoring/programs.ts'

/**
 * The warm-up lets the history grow first: range queries cost more as it grows, up to 5 minutes for the rules that run
 * most often.
 */
const [warmUpSeconds, measuredSeconds] = [Number(process.argv[2] ?? 300), 60]
const files = ['alerts/kafka-ha.rules.yaml', ...process.argv.slice(3)]

interface RuleFile {
  readonly groups: readonly { rules: readonly { expr: string; annotations?: Record<string, string> }[] }[]
}

for (const file of files) {
  const rules = (parse(readFileSync(file, 'utf8'), { merge: true, maxAliasCount: -1 }) as RuleFile).groups.flatMap(
    (group) => group.rules,
  )
  const lengths = rules.map(({ expr }) => expr.trim().length).sort((a, b) => a - b)
  const annotations = rules.flatMap((rule) => Object.values(rule.annotations ?? {}))
  const queries = annotations.join('').match(/\bquery\b/g)?.length
  console.log(
    `${file}: ${readFileSync(file).length} bytes, ${rules.length} rules, median expression ${lengths[lengths.length >> 1]} characters, ${queries} queries in annotations`,
  )
}

function expositionOf(partitions: number): string {
  const topics = Array.from({ length: partitions / 20 }, (_, topic) => {
    return [`topic-${topic}`, Array.from({ length: 20 }, (_, i) => everywhere(1 + (i % 3)))] as const
  })
  return exposition(cluster(Object.fromEntries(topics)).tick(10).state)
}

async function evaluationSeconds(prometheus: string): Promise<number> {
  const response = await fetch(`${prometheus}/metrics`, { signal: AbortSignal.timeout(30_000) })
  const { series } = parseExposition(await response.text())
  return [...series.values()].find(({ name }) => name === 'prometheus_rule_evaluation_duration_seconds_sum')?.value ?? 0
}

/** All rule files run at the same time, each in its own Prometheus, on the same healthy clusters. */
async function compare(title: string, clusters: number, partitions: number): Promise<void> {
  const text = expositionOf(partitions)
  const server = createServer((request, response) =>
    response.end(text.replace('cluster_id="', `$&${request.url?.slice(1) ?? ''}`)),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const targets = [`127.0.0.1:${(server.address() as AddressInfo).port}`]
  const static_configs = Array.from({ length: clusters }, (_, i) => ({
    targets,
    labels: { kafka_cluster: `c${i}`, __metrics_path__: `/${i}` },
  }))
  const root = mkdtempSync(join(tmpdir(), 'bench-rules-'))
  const running = await Promise.all(
    files.map(async (file, i) => {
      const directory = join(root, String(i))
      mkdirSync(directory)
      const monitoring = await startMonitoring({
        directory,
        exporters: [],
        jobs: [{ job_name: 'kafka-ha', static_configs }],
        every: '15s',
        ruleFile: resolve(file),
        programs: { ...findPrograms(), alertmanager: undefined },
      })
      if (monitoring === undefined) throw new Error('Prometheus is not installed')
      return monitoring
    }),
  )
  try {
    const spent = (): Promise<number[]> => Promise.all(running.map(({ prometheus }) => evaluationSeconds(prometheus)))
    await sleep(warmUpSeconds * 1_000)
    const before = await spent()
    await sleep(measuredSeconds * 1_000)
    for (const [i, seconds] of (await spent()).entries())
      console.log(`${title}, ${files[i]}: ${(1_000 * (seconds - (before[i] ?? 0))).toFixed(0)} ms a minute`)
  } finally {
    await Promise.all(running.map((monitoring) => monitoring.stop()))
    server.close().closeAllConnections()
    rmSync(root, { recursive: true })
  }
}

await Promise.all([compare('4,000 partitions', 1, 4_000), compare('100 clusters of 40 partitions', 100, 40)])
