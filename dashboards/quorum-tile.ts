/**
 * The tile "Quorum", such as "2 of 3". A tile shows one value, so the query joins three series into its digits: whether
 * a margin is left, the serving voters, and all voters. 133 is a green "3 of 3", and 023 an orange "2 of 3".
 * The lowest value is the worst view.
 */
import { verdict, type AnyPanel, type Texts, type Tile } from './panels.ts'
import { ofJob, over, select } from './queries.ts'

const maxVoters = 9
/** The tile's value if the quorum is available, but its voters are unknown or do not fit into a digit. */
const uncounted = 999

const digits = `100 * (${ofJob('kafka_ha_quorum_failure_margin')} > bool 0)
+ 10 * ${ofJob('kafka_ha_quorum_serving_voters')}
+ (${ofJob('kafka_ha_quorum_configured_voters')} <= ${maxVoters})`
const state = `${select('kafka_ha_quorum_available')} * (\n${digits}\nor ${uncounted} * ${ofJob('kafka_ha_quorum_available')})`

function stateTexts(): Texts {
  const texts: Record<number, Texts[string]> = { 0: ['LOST', 'red'], [uncounted]: ['up', 'green'] }
  for (let voters = 1; voters <= maxVoters; voters++) {
    for (let serving = 1; serving <= voters; serving++) {
      texts[10 * serving + voters] = [`${serving} of ${voters}`, 'orange']
      texts[100 + 10 * serving + voters] = [`${serving} of ${voters}`, 'green']
    }
  }
  return texts
}

/** The tile "Quorum". A migration has two kinds of quorum, and without `by` the tile shows the worse one. */
export function quorumTile(place: Pick<Tile, 'width' | 'height' | 'more'>, by?: 'kind'): AnyPanel {
  return verdict(
    {
      ...place,
      title: 'Quorum',
      description:
        'The ZooKeeper servers or KRaft controllers that are serving. Orange: one more failure loses the quorum. Lost: nothing fails over, so do not restart brokers. Up: the voters are not counted.',
      queries: [by === undefined ? [over('min', [], state), ''] : [over('min', [by], state), `{{${by}}}`]],
    },
    { texts: stateTexts() },
  )
}
