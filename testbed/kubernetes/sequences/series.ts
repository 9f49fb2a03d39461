/** Plays many sequences in a few worlds side by side. */
import { FakeKafka } from '../fake-kafka.ts'
import type { Plane } from '../plane.ts'
import { World, type InstallOptions } from '../world.ts'
import { drawSequence } from './draw.ts'
import { play, REPLICAS, settle, type Outcome, type Site } from './play.ts'

export interface Series {
  readonly seeds: readonly number[]
  readonly worlds: number
  readonly brokers: number
  readonly advertise: 'name' | 'address'
  /** By default, odd seeds have `Fail` and even seeds `Ignore`. */
  readonly failurePolicy?: Site['failurePolicy'] | undefined
  readonly install?: InstallOptions
}

/** A world is reused until a sequence fails in it, or needs the other policy. */
export async function playSeries(
  plane: Plane,
  series: Series,
  onOutcome?: (outcome: Outcome) => void,
): Promise<readonly Outcome[]> {
  const policyOf = (seed: number) => series.failurePolicy ?? (seed % 2 === 1 ? 'Fail' : 'Ignore')
  const waiting = series.seeds.toSorted((a, b) => policyOf(a).localeCompare(policyOf(b)))
  const outcomes: Outcome[] = []
  async function work(): Promise<void> {
    let site: Site | undefined
    for (let seed = waiting.shift(); seed !== undefined; seed = waiting.shift()) {
      if (site?.failurePolicy !== policyOf(seed)) {
        await site?.world.remove()
        site = await createSite(plane, `s${seed}`, policyOf(seed), series)
      }
      const outcome = await play(site, drawSequence(seed, series.brokers))
      outcomes.push(outcome)
      onOutcome?.(outcome)
      if (outcome.violations.length === 0) continue
      await site.world.remove()
      site = undefined
    }
    await site?.world.remove()
  }
  await Promise.all(Array.from({ length: series.worlds }, work))
  return outcomes
}

async function createSite(
  plane: Plane,
  name: string,
  failurePolicy: Site['failurePolicy'],
  { brokers, advertise, install }: Series,
): Promise<Site> {
  const world = await World.create(plane, name, { nodes: brokers + 1 })
  const kafka = await FakeKafka.start(world, { brokers, advertise })
  const evictions = { enabled: true, namespaces: [world.namespace], failurePolicy }
  await plane.despitePauses(() =>
    world.install({ replicas: REPLICAS, evictions, config: { kafka: { server: kafka.bootstrap } } }, install),
  )
  const site = { world, kafka, failurePolicy }
  await settle(site)
  return site
}

/** One line, and the timeline if the sequence failed. */
export function outcomeText(
  { seed, world, failurePolicy, seconds, evictions, violations, stalledMs, timeline }: Outcome,
  isVerbose = false,
): string {
  const hasFailed = violations.length > 0
  return [
    `seed ${seed}: ${hasFailed ? 'FAILED' : 'ok'} in ${seconds} s (policy ${failurePolicy}, namespace ${world}), evictions: ${evictions.allowed} allowed, ${evictions.refused} refused, ${evictions.failed} failed`,
    ...violations.map(({ kind, text }) => `${kind}: ${text}`),
    ...(hasFailed && stalledMs > 1_500
      ? [`the machine is overloaded: the testbed stalled for ${stalledMs} ms; try fewer --worlds`]
      : []),
    ...(hasFailed || isVerbose ? timeline : []),
  ].join('\n  ')
}
