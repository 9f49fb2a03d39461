/** Plays one episode in the simulated world. The model has no sidecars, and no delays: a `late` connection hangs for good. */
import { incidentListJson } from '../../../src/outputs/report/json.ts'
import type { LinkFailure } from '../../simulator/kafka/cluster.ts'
import { heal, hide } from '../../simulator/kafka/faults.ts'
import type { Servers, Setup } from '../../simulator/story.ts'
import { World } from '../../simulator/world.ts'
import type { Episode } from './episodes.ts'
import { EpisodeJudge } from './judge.ts'

const linkFailures: Readonly<Partial<Record<Episode['fault'], LinkFailure>>> = {
  dropped: 'network',
  reset: 'closed',
  refused: 'refused',
  late: 'hung',
}

export const canSimulate = ({ fault, target }: Episode): boolean => fault in linkFailures && target !== 'sidecar'

function serversOf({ target, node }: Episode): Servers {
  const voters = target === 'quorum' ? [1, 2, 3] : target === 'broker' ? [] : [node]
  return { brokers: target === 'broker' || target === 'host' ? [node] : [], voters }
}

export async function simulate(setup: Setup, episode: Episode): Promise<EpisodeJudge> {
  const world = new World({ setup, acts: [] })
  const [{ cluster }, failure] = [world, linkFailures[episode.fault]]
  if (failure === undefined) throw new Error('the episode cannot be simulated')
  try {
    const exporter = await world.start()
    while (cluster.now < 5_000) await world.step()

    const hungBroker = failure === 'hung' ? serversOf(episode).brokers[0] : undefined
    const [judge, from] = [new EpisodeJudge(hungBroker), cluster.now]
    const sample = async (): Promise<void> => {
      await world.step()
      await world.endSecond()
      exporter.atOneInstant(() =>
        judge.take({ at: cluster.now - from, status: exporter.status(), firing: exporter.firingAlerts() }),
      )
    }
    const repairAt = from + episode.seconds * 1_000
    hide(cluster, serversOf(episode), failure)
    while (cluster.now < repairAt) await sample()
    heal(cluster)
    judge.noteRepair(repairAt - from)
    while (!judge.isOver) await sample()

    const { incidents } = incidentListJson(exporter.incidents(), Date.now())
    judge.finish({ failovers: [...exporter.failovers(), ...exporter.status().failovers], incidents })
    return judge
  } finally {
    await world.close()
  }
}
