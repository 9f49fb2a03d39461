/** The metric family that shows which servers have a turn (a restart lock) from may-stop. */
import { heldServers, serversIn } from '../../model/records/turns.ts'
import { aggregation, gauge, series } from './family.ts'

export const maintenanceFamily = gauge(
  'kafka_ha_maintenance',
  `1 while this server has a turn from may-stop. A turn lasts until all its servers have restarted, or it expires or is released. ${aggregation.max}`,
  ['kind', 'member'],
  ({ turns }) => serversIn(heldServers(turns)).map(({ kind, id }) => series({ kind, member: id }, 1)),
)
