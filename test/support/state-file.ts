import { failoverSection } from '../../src/outputs/state-file/failovers-section.ts'
import { outageSection } from '../../src/outputs/state-file/snapshot.ts'
import { dataLossSection } from '../../src/outputs/state-file/data-loss.ts'
import { StateFile } from '../../src/outputs/state-file/file.ts'
import type { TestStore } from '../../testbed/scenes/state.ts'

/** A state file for this store, with the sections for the outage, failovers and data loss. */
export function stateFileOf(store: TestStore, path: string, maxHeapBytes?: number): StateFile {
  const clock = () => store.now
  const sections = [
    outageSection(store.store, clock),
    failoverSection(store.store),
    dataLossSection(store.store, clock),
  ]
  return new StateFile(path, sections, {
    clock,
    clusterId: () => store.state.view.topology?.value.clusterId,
    warn: () => undefined,
    maxHeapBytes,
  })
}
