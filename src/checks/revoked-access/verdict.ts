/** Remembers which ACLs on the cluster the exporter has had, and notices when it loses one. */
import type { View } from '../../model/view.ts'
import type { Situation } from '../../engine/situation.ts'
import { presentIf, type Detection } from '../../engine/tracking/faults/fault.ts'
import { remembered, type Memory } from '../../engine/memories.ts'

/**
 * The reads that need an ACL on the cluster and have succeeded in this process. may-stop makes assumptions only about
 * the reads that are not listed.
 */
export type Granted = readonly ('reassignments' | 'brokerConfigs')[]

export function nextGranted(before: Granted, { reassignments, configs }: View): Granted {
  const isNew = (name: Granted[number], isRead: boolean): boolean => isRead && !before.includes(name)
  if (isNew('reassignments', reassignments?.value.access === 'granted')) return [...before, 'reassignments']
  const areConfigsRead = configs?.value.deniedBrokers.size === 0 && configs.value.brokers.size > 0
  return isNew('brokerConfigs', areConfigsRead) ? [...before, 'brokerConfigs'] : before
}

export const memory: Memory<Granted> = {
  key: 'granted',
  empty: [],
  next: (value, { view }) => nextGranted(value, view),
}

export function accessRevoked(situation: Situation): readonly Detection[] {
  const { access } = situation.judgement
  return presentIf(remembered(situation, memory).some((name) => (access[name] ?? 0) > 0))
}
