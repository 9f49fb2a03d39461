/** What the model's controllers or ZooKeeper servers would report at this instant. */
import type { KraftQuorum, QuorumAnswer } from '../../../src/model/facts/kraft.ts'
import type { Znodes } from '../../../src/model/facts/znodes.ts'
import type { Ensemble } from '../../../src/model/facts/zookeeper.ts'
import * as build from '../../scenes/coordinators.ts'
import type { Cluster, Voter } from '../kafka/cluster.ts'

export function kraftQuorumOf(cluster: Cluster, mono: number): KraftQuorum {
  const { voters, brokers, quorumLeader, quorumEpoch, now } = cluster
  const fetchOf = ({ id, contactAt }: Pick<Voter, 'id' | 'contactAt'>) => build.replica(id, 5_000, now - contactAt)
  const answerOf = (voter: Voter): QuorumAnswer => {
    if (!voter.isUp) return build.silent(mono - (now - voter.since), 'refused')
    if (voter.id !== quorumLeader) return build.notLeader
    const fetches = [voter, ...voters.filter((other) => other !== voter)].map(fetchOf)
    const { kind, quorum } = build.described(fetches, quorumEpoch, brokers.map(fetchOf))
    const addresses = new Map(voters.map(({ id }, i) => [id, { host: `c${i + 1}`, port: 9093 }]))
    return { kind, quorum: { ...quorum, addresses } }
  }
  const fenced = new Set(brokers.flatMap(({ id, session }) => (session === undefined ? id : [])))
  return { ...build.kraftQuorum(voters.map(answerOf)), fenced }
}

export function ensembleOf({ voters, quorumLeader, quorumEpoch }: Cluster): Ensemble {
  const followers = voters.filter(({ isUp }) => isUp).length - 1
  const serverOf = ({ id, isUp }: Voter) => {
    if (!isUp) return build.dead()
    if (quorumLeader === undefined) return build.notServing
    return id === quorumLeader ? build.leads(followers, quorumEpoch) : build.follows(quorumEpoch)
  }
  return build.ensemble(...voters.map(serverOf))
}

export function znodesOf({ brokers, controller, voters, quorumLeader }: Cluster): Znodes | undefined {
  if (quorumLeader === undefined) return undefined
  const registrations = brokers.flatMap(({ id, session }) =>
    session ? [[id, { session: `0x${session.number}`, czxid: BigInt(session.number) }] as const] : [],
  )
  const membership = build.membership(voters.length)
  return build.znodes({ brokers: new Map(registrations), controller: { id: controller }, membership })
}
