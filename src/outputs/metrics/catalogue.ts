/** The list of all metric families. A new file of families needs a line here. */
import { omittedFamily, type Family } from './family.ts'
import { alertFamilies } from './alerts.ts'
import { heldAlertFamilies } from './held-alerts.ts'
import { availabilityFamilies } from './availability.ts'
import { brokerFamilies } from './brokers.ts'
import { canaryFamilies } from './canary.ts'
import { degradedFamilies } from './degraded.ts'
import { clusterFamilies } from './cluster.ts'
import { exporterFamilies, type BuildInfo, type ExporterState } from './exporter.ts'
import { groupFamilies, type Granularity } from './groups.ts'
import { configFamilies, configRisk } from './configs.ts'
import { electionLoss, movementFamilies, partitionFamilies, unhealthySince } from './partitions.ts'
import { marginFamilies } from './margins.ts'
import { impactFamilies } from './impact.ts'
import { dataLossTimestamps, truncatedRecords } from './data-loss.ts'
import { diskFamilies, topicSizeFamily } from './disks.ts'
import { forecastFamilies } from './forecasts.ts'
import { logFamilies, omittedFiles } from './logs.ts'
import { maintenanceFamily } from './maintenance.ts'
import { podFamilies } from './pods.ts'
import { quorumFamilies } from './quorum.ts'
import { failoverFamilies } from './failovers.ts'
import { sessionFamilies } from './sessions.ts'
import { summaryFamilies } from './summaries.ts'
import { timestampFamilies } from './timestamps.ts'
import { topicFamilies } from './topology.ts'
import { TopicLabels } from './labels.ts'
import { conditionFamilies } from './conditions.ts'
import { nextStepFamily, restartCautionFamily } from './next-steps.ts'
import { heldBack } from './transactions.ts'
import { omittedMntrValues, zookeeperFamilies } from './zookeeper.ts'
import { migrationFamilies } from './migration.ts'
import { checkFamilies } from './checks.ts'

export interface CatalogueOptions {
  /** The topic filter. It does not apply to cluster-wide counts or to unhealthy topics. */
  readonly wantsTopic: (topic: string) => boolean
  readonly offsetsMaxAgeMs: number
  readonly groupGranularity?: Granularity
  readonly build: BuildInfo
  readonly exporterState?: () => ExporterState
}

/** Every family of this exporter, in the order of the exposition. */
export function catalogue({
  wantsTopic,
  offsetsMaxAgeMs,
  groupGranularity,
  build,
  exporterState,
}: CatalogueOptions): readonly Family[] {
  const labels = new TopicLabels(wantsTopic)
  const groups = groupFamilies(groupGranularity ?? 'partition', wantsTopic)
  const bounded = [unhealthySince(), electionLoss(), configRisk(wantsTopic), ...dataLossTimestamps]
  return [
    ...clusterFamilies,
    ...brokerFamilies,
    ...degradedFamilies,
    ...canaryFamilies,
    ...partitionFamilies,
    ...summaryFamilies,
    ...conditionFamilies,
    ...alertFamilies(exporterState),
    ...heldAlertFamilies(exporterState),
    nextStepFamily,
    restartCautionFamily,
    maintenanceFamily,
    ...podFamilies,
    ...marginFamilies(exporterState),
    ...movementFamilies,
    ...impactFamilies(labels),
    ...availabilityFamilies(labels, exporterState),
    truncatedRecords(wantsTopic),
    ...quorumFamilies,
    ...migrationFamilies,
    ...sessionFamilies,
    ...failoverFamilies,
    ...configFamilies(labels, wantsTopic),
    ...bounded.map(({ family }) => family),
    omittedFamily([...bounded, ...groups.bounded, heldBack, omittedMntrValues, omittedFiles]),
    ...topicFamilies(labels, offsetsMaxAgeMs),
    ...groups.families,
    heldBack.family,
    ...diskFamilies,
    ...forecastFamilies,
    topicSizeFamily(labels),
    ...timestampFamilies,
    ...checkFamilies(labels, wantsTopic),
    ...zookeeperFamilies,
    ...logFamilies,
    ...exporterFamilies(build, exporterState),
  ]
}
