import type { Plant } from './plants.ts'

/** In the lag and the diagnoses of consumer groups. */
export const groupPlants: readonly Plant[] = [
  {
    name: 'a partition under min ISR makes its consumers wait for Kafka',
    file: 'src/engine/subjects/groups/read-faults.ts',
    find: ' || health.writes[row] === writeStates.rejected',
    replace: '',
  },
  {
    name: "a partition's outage explains a consumer that is stuck on another",
    file: 'src/engine/subjects/groups/verdict.ts',
    find: 'const [diagnosis = ofGroup, ...others] = found.sort(worstFirst)',
    replace:
      "const rank = ({ kind }: Diagnosis) => (kind === 'waiting_for_kafka' ? 1.5 : rankOf[kind])\n" +
      'const [diagnosis = ofGroup, ...others] = found.sort((a, b) => rank(a) - rank(b))',
  },
  {
    name: "a new commit is paired with a slow leader's earlier high watermark",
    file: 'src/collect/sources/groups/lag-readings.ts',
    find: 'isAnySlow || hasRepeatedRanges',
    replace: 'false',
  },
  {
    name: 'a restart forgets the history of the groups',
    file: 'src/server/cluster.ts',
    find: 'groupSection(store, clock),',
    replace: '',
  },
]
