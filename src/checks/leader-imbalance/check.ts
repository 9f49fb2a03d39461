/** Notes a broker that leads far more than its share of partitions, with the command that moves the leaders back. */
import type { Check, CheckRisk } from '../check.ts'
import { type LeaderImbalance, imbalanceOf } from './verdict.ts'
import { electsLeaders } from '../../engine/subjects/risks/config-kinds.ts'
import { code } from '../../wording/sentences.ts'
import { count } from '../../model/text/text.ts'

const rebalancesByItself = 'With auto.leader.rebalance.enable=true, Kafka moves them back, by default within 5 minutes.'

function imbalanceText({ broker, leaders, partitions, extra }: LeaderImbalance): string {
  return `Broker ${broker} leads ${leaders} of ${count(partitions, 'partition')}, although the preferred leaders of ${extra} of them are in sync.`
}

const risk: CheckRisk<LeaderImbalance> = {
  severity: 'low',
  on: electsLeaders,
  inState: imbalanceOf,
  text: (imbalance) => ({
    title: 'Leaders are not balanced',
    effect: `${imbalanceText(imbalance)} It carries their load, and its failure would interrupt all of them.`,
    fix: rebalancesByItself,
  }),
  fix: {
    stage: 'last',
    step: ({ isElectionSafe }, tools) =>
      isElectionSafe
        ? { text: 'Move the leadership back to the preferred leaders.', commands: [tools.electPreferredLeaders()] }
        : undefined,
  },
  note: (imbalance, tools) => ({
    text: imbalanceText(imbalance),
    advice: imbalance.isElectionSafe
      ? `${rebalancesByItself} To move them now, run: ${code(tools.electPreferredLeaders())}.`
      : rebalancesByItself,
  }),
}

export const leaderImbalance = { risks: { 'broker leader_imbalance': risk } } satisfies Check
