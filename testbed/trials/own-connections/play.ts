/** Plays one seed's episodes on the connections of one real exporter. Several can share a cluster, which stays healthy. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { sidecarPort } from '../../../src/model/facts/sidecar-page.ts'
import type { IncidentListJson } from '../../../src/outputs/report/json.ts'
import type { FailoverList } from '../../../src/outputs/web/contract.ts'
import type { Status } from '../../../src/answers/status/status-json.ts'
import type { Witness } from '../../clients/witness/witness.ts'
import { flagsOf } from '../../exporter/exporter-flags.ts'
import { commandOf, Exporter } from '../../exporter/exporter.ts'
import { firingAlertsIn } from '../../exporter/firing-alerts.ts'
import { openSlowLink, type BreakableLink, type Endpoint } from '../../faults/slow-link.ts'
import { Prng } from '../../helpers/prng.ts'
import type { Cluster } from '../../types.ts'
import { drawEpisodes, titleOf, type Episode } from './episodes.ts'
import { EpisodeJudge } from './judge.ts'

const READY_DEADLINE_MS = 120_000
const SAMPLE_EVERY_MS = 1_000
/** Long enough for the first poll of every source. */
const SETTLE_MS = 10_000
/** The timeout of the producers that have one. */
const MAX_WRITE_MS = 10_000

export interface Settings {
  readonly main: string
  readonly hasCanary: boolean
  readonly minutes: number
  readonly producers: readonly Witness[]
  readonly out: string
}

export interface Outcome {
  readonly title: string
  readonly findings: readonly string[]
}

function endpointsOf({ brokers, zookeepers, controllers }: Cluster) {
  const sidecars = brokers.map(({ host }) => ({ host, port: sidecarPort }))
  return { broker: brokers, voter: [...zookeepers, ...controllers], sidecar: sidecars }
}

function targetsOf(cluster: Cluster, { target, node }: Episode): readonly Endpoint[] {
  const endpoints = endpointsOf(cluster)
  if (target === 'quorum') return endpoints.voter
  const kinds: readonly (readonly Endpoint[])[] = target === 'host' ? Object.values(endpoints) : [endpoints[target]]
  return kinds.flatMap((servers) => servers[node - 1] ?? [])
}

export async function playSeed(cluster: Cluster, seed: number, settings: Settings): Promise<readonly Outcome[]> {
  const { main, hasCanary, minutes, producers, out } = settings
  const link = await openSlowLink(Object.values<readonly Endpoint[]>(endpointsOf(cluster)).flat(), 0)
  const exporter = await Exporter.launch(
    [...flagsOf(cluster, { withoutLogs: true, hasCanary }), `--logs.sidecar=http://{host}:${sidecarPort}`],
    { command: commandOf(main), gid: link.gid, output: join(out, `seed-${seed}.log`), ledger: cluster.directory },
  )
  try {
    await exporter.waitUntilReady(async () => (await statusOf(exporter)).level === 'ok', READY_DEADLINE_MS, 1_000)
    await sleep(SETTLE_MS)
    const endsAt = performance.now() + minutes * 60_000
    const [random, impacts] = [new Prng(seed), new Set<string>()]
    const [episodes, outcomes]: [Episode[], Outcome[]] = [[], []]
    for (;;) {
      if (episodes.length === 0) episodes.push(...drawEpisodes(random))
      const [drawn, from] = [episodes.shift(), performance.now()]
      if (drawn === undefined || from >= endsAt) return outcomes
      const episode = { ...drawn, seconds: Math.min(drawn.seconds, Math.ceil((endsAt - from) / 1_000)) }
      const judge = await playEpisode(exporter, link, targetsOf(cluster, episode), episode)
      const { failovers } = (await exporter.json('/api/v1/failovers')) as FailoverList
      const { incidents } = (await exporter.json('/api/v1/incidents')) as IncidentListJson
      const status = await statusOf(exporter)
      judge.finish({ failovers: [...failovers, ...status.failovers], incidents }, impacts)
      writeFileSync(join(out, `seed-${seed}.json`), JSON.stringify({ status, failovers, incidents }, undefined, 2))

      const writes = writesSince(from, producers)
      const findings = [...judge.findings, ...(writes.isHealthy ? [] : ['failed set-up: the cluster was not healthy'])]
      const title = `seed ${seed}, episode ${outcomes.length + 1}: ${titleOf(episode)}`
      const report = incidents.filter((each) => Date.parse(each.until ?? status.time) >= performance.timeOrigin + from)
      const lines = [
        ...judge.timeline,
        ...report.map(
          ({ id, kind, title: heading, summary }) => `report ${id} (${kind}): ${heading}. ${summary.impact}`,
        ),
        writes.text,
        ...findings.map((finding) => `FAILED: ${finding}`),
      ]
      console.log([`== ${title}`, ...lines].join('\n  '))
      outcomes.push({ title, findings })
    }
  } finally {
    await exporter.stop()
    link.close()
  }
}

const statusOf = async (exporter: Exporter): Promise<Status> => (await exporter.json('/api/v1/status')) as Status

async function playEpisode(
  exporter: Exporter,
  link: BreakableLink,
  targets: readonly Endpoint[],
  { fault, delayMs, seconds }: Episode,
): Promise<EpisodeJudge> {
  const [judge, from] = [new EpisodeJudge(), performance.now()]
  const elapsedMs = (): number => performance.now() - from
  const sample = async (): Promise<void> => {
    // Take the time before the request, so that a late response does not make the recovery look slow.
    const at = elapsedMs()
    judge.take({ at, status: await statusOf(exporter), firing: firingAlertsIn(await exporter.text('/metrics')) })
    await sleep(SAMPLE_EVERY_MS)
  }
  await link.impair(targets, fault === 'slow' || fault === 'late' ? { delayMs } : fault)
  while (elapsedMs() < seconds * 1_000) await sample()
  await link.repair()
  judge.noteRepair(elapsedMs())
  while (!judge.isOver) await sample()
  return judge
}

function writesSince(
  from: number,
  producers: readonly Witness[],
): { readonly isHealthy: boolean; readonly text: string } {
  const now = performance.now()
  const writes = producers.flatMap((producer) => producer.writes.filter(({ to = now }) => to >= from))
  const failed = writes.filter(({ error }) => error !== undefined).length
  const slowestMs = Math.max(...writes.map((write) => (write.to ?? now) - write.from))
  const text = `producer: ${writes.length} writes with acks=all, ${failed} failed, the slowest took ${Math.round(slowestMs)} ms`
  return { isHealthy: failed === 0 && slowestMs < MAX_WRITE_MS, text }
}
