/** Plays one episode in the simulator, on a stepped clock. The model has no sidecars, and no delays: a `late` connection hangs for good. */
import { incidentListJson } from '../../../src/outputs/report/json.ts'
import { Prng } from '../../helpers/prng.ts'
import { createCluster, stepMs, type LinkFailure } from '../../simulator/kafka/cluster.ts'
import { heal, hide } from '../../simulator/kafka/faults.ts'
import { step } from '../../simulator/kafka/step.ts'
import { coarseStepMs } from '../../simulator/play.ts'
import { instantAt } from '../../simulator/sources/world.ts'
import type { Servers, Setup } from '../../simulator/story.ts'
import { Truth } from '../../simulator/truth.ts'
import { Watch } from '../../simulator/watch.ts'
import type { Episode } from './episodes.ts'
import { EpisodeJudge } from './judge.ts'

const linkFailures: Readonly<Partial<Record<Episode['fault'], LinkFailure>>> = {
  dropped: 'network',
  reset: 'closed',
  refused: 'refused',
  late: 'hung',
}

/** After an act, no second is skipped for this long. */
const exactMs = 5_000

export const canSimulate = ({ fault, target }: Episode): boolean => fault in linkFailures && target !== 'sidecar'

function serversOf({ target, node }: Episode): Servers {
  const voters = target === 'quorum' ? [1, 2, 3] : target === 'broker' ? [] : [node]
  return { brokers: target === 'broker' || target === 'host' ? [node] : [], voters }
}

export async function simulate(setup: Setup, episode: Episode): Promise<EpisodeJudge> {
  const cluster = createCluster({ setup, acts: [] })
  const watch = new Watch(new Truth(cluster), new Prng(setup.timing ?? 0), true)
  try {
    watch.start(false)
    const [{ pollers }, [exporter], failure] = [watch, watch.exporters, linkFailures[episode.fault]]
    if (exporter === undefined || failure === undefined) throw new Error('the episode cannot be simulated')
    let actedAt = 0
    const pass = async (until = Infinity): Promise<void> => {
      const ms = Math.min(cluster.now - actedAt < exactMs ? stepMs : coarseStepMs, until - cluster.now)
      for (let left = ms; left > 0; left -= stepMs) {
        step(cluster)
        pollers.beginSecond()
      }
      pollers.pollUntil(cluster.now + stepMs - 1)
      await exporter.tick()
    }
    while (cluster.now < exactMs) await pass()

    const hungBroker = failure === 'hung' ? serversOf(episode).brokers[0] : undefined
    const [judge, from] = [new EpisodeJudge(hungBroker), cluster.now]
    const sample = async (until?: number): Promise<void> => {
      await pass(until)
      exporter.atOneInstant(() =>
        judge.take({ at: cluster.now - from, status: exporter.status(), firing: exporter.firingAlerts() }),
      )
    }
    const repairAt = from + episode.seconds * 1_000
    hide(cluster, serversOf(episode), failure)
    actedAt = from
    while (cluster.now < repairAt) await sample(repairAt)
    heal(cluster)
    actedAt = repairAt
    judge.noteRepair(repairAt - from)
    while (!judge.isOver) await sample()

    const { incidents } = incidentListJson(exporter.incidents(), instantAt(pollers.now).wall)
    judge.finish({ failovers: [...exporter.failovers(), ...exporter.status().failovers], incidents })
    return judge
  } finally {
    watch.close()
  }
}
