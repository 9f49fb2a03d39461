/** Metric families for margins: how many more brokers may fail, and the impact of losing each broker. */
import type { State } from '../../engine/store.ts'
import type { FailureImpact } from '../../engine/subjects/redundancy/margins.ts'
import { stoppableBrokers } from '../../answers/may-stop/may-stop.ts'
import type { ExporterState } from './exporter.ts'
import { aggregation, gauge, perKey, type Family, type Row } from './family.ts'

const scopes = ['all', 'redundant'] as const
const noImpact: FailureImpact = { leaderless: 0, unwritable: 0 }

export const marginFamilies = (exporterState?: () => ExporterState): readonly Family[] => [
  gauge(
    'kafka_ha_broker_failure_margin',
    `Broker failures tolerated in the worst case, with every partition keeping a leader (leader) or accepting writes (acks_all). Negative: already violated. At most 0 while nothing fails over, and at most the quorum's margin if brokers are voters. The scope redundant ignores partitions that never tolerate a failure. ${aggregation.max}`,
    ['guarantee', 'scope'],
    function* ({ judgement: { margins } }): Iterable<Row> {
      if (margins === undefined) return
      for (const [guarantee, margin] of [['leader', margins.leader] as const, ['acks_all', margins.acksAll] as const]) {
        for (const scope of scopes) {
          const value = margin[scope]
          if (value !== undefined) yield { labels: `guarantee="${guarantee}",scope="${scope}"`, value }
        }
      }
    },
  ),
  impactGauge(
    'kafka_ha_broker_loss_leaderless_partitions',
    'Additional partitions that would go offline if this broker failed now.',
    ({ leaderless }) => leaderless,
  ),
  impactGauge(
    'kafka_ha_broker_loss_unwritable_partitions',
    'Additional partitions that would reject acks=all writes if this broker failed now.',
    ({ unwritable }) => unwritable,
  ),
  gauge(
    'kafka_ha_broker_stop_allowed',
    `1 if this broker can be stopped safely now, otherwise 0. Absent if unknown or if the broker is down. ${aggregation.min}`,
    ['broker'],
    (state) => perKey('broker', stoppableBrokers(state, exporterState?.().otherTurns), Number),
  ),
  gauge(
    'kafka_ha_broker_awaited_partitions',
    `Offline partitions that this broker can restore without data loss, because it was in their last ISR or is their best eligible leader replica. Start this broker first. ${aggregation.max}`,
    ['broker'],
    ({ judgement: { awaited, brokers } }) =>
      awaited === undefined ? [] : perKey('broker', brokers, (_, id) => awaited.get(id) ?? 0),
  ),
]

function impactGauge(name: string, help: string, pick: (impactGauge: FailureImpact) => number | undefined): Family {
  return gauge(name, `${help} ${aggregation.min}`, ['broker'], ({ judgement: { margins, brokers } }: State) => {
    if (margins === undefined) return []
    const none = margins.complete ? noImpact : { ...noImpact, unwritable: undefined }
    return perKey('broker', brokers, (_, id) => pick(margins.losses.get(id) ?? none))
  })
}
