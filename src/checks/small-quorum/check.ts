/** Lists a quorum that one failure would lose as a risk. */
import type { Check, CheckRisk } from '../check.ts'
import { type SmallQuorum, smallQuorumOf } from './verdict.ts'
import { anywhere } from '../../engine/subjects/risks/config-kinds.ts'
import { zonesAdvice } from '../../wording/sentences.ts'
import { count } from '../../model/text/text.ts'
import type { QuorumKind } from '../../engine/subjects/quorum/quorum.ts'

const riskOf = (kind: QuorumKind, name: string, member: string): CheckRisk<SmallQuorum> => ({
  severity: 'high',
  on: anywhere,
  inState: smallQuorumOf(kind),
  text: ({ voters, isManaged }) => ({
    title: `${name} has only ${count(voters, member)}`,
    effect: `One ${member} failure loses the quorum. Nothing fails over, and no broker can start, until it is back.`,
    fix: isManaged ? zonesAdvice : `Run three or five ${member}s on separate hosts.`,
  }),
})

export const smallQuorum = {
  risks: {
    'cluster zookeeper_quorum_small': riskOf('zookeeper', 'ZooKeeper', 'server'),
    'cluster kraft_quorum_small': riskOf('kraft', 'The controller quorum', 'controller'),
  },
} satisfies Check
