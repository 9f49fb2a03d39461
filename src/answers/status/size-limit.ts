/**
 * Says that a cluster is too large to be followed in time. The exporter still reads and exports what it can.
 */
import type { State } from '../../engine/store.ts'
import { shownFaults } from '../../engine/tracking/faults/faults.ts'
import { maxTimelyPartitions } from '../../engine/tracking/faults/unknowns.ts'
import { aclCaution } from '../../model/text/acl-advice.ts'
import type { Wording } from '../../wording/sentences.ts'

const advice = `Give the exporter a full CPU core, or hide topics from its principal with ACLs. ${aclCaution} Before you act on a partition's state, confirm it with kafka-topics.sh --describe.`

function excessText(partitions: number): string {
  const [size, limit] = [partitions, maxTimelyPartitions].map((number) => number.toLocaleString('en-US'))
  return `The cluster has ${size} partitions, and the exporter is built for at most ${limit}`
}

export function tooLargeText(partitions: number): Wording {
  const effect = 'elections, ISR changes, offsets and stalled writes may be shown late or not at all'
  return { text: `${excessText(partitions)}: ${effect}.`, advice }
}

/**
 * If the cluster is too large, adds that as the likely cause to a text about stale data, so that the brokers are not
 * blamed for a slow exporter.
 */
export function withSizeAsCause(state: State, wording: Wording): Wording {
  const [fault] = shownFaults(state, ['too_large'])
  return fault === undefined ? wording : { text: `${wording.text} ${excessText(fault.detail)}.`, advice }
}
