/** What planned work has left behind, with the commands that remove it. The status has these as notes, `check` as steps. */
import type { ThrottleKeys } from '../../engine/subjects/partitions/throttles.ts'
import type { RiskDetail, RiskKind } from '../../engine/questions/risks/kinds.ts'
import { riskDetail } from '../../engine/questions/risks/risks.ts'
import type { Situation } from '../../engine/situation.ts'
import { isPrintable, type KafkaTools } from '../../wording/commands.ts'
import { riskText, type RiskText } from './risk-text.ts'

export interface Leftover extends RiskText {
  readonly kind: RiskKind
  readonly commands: readonly string[]
}

/**
 * The most names in one command, which keeps a note readable. A throttle is still lifted for all topics, because
 * deleting the rates is enough.
 */
const maxNamesInCommand = 20

export function leftoversOf(situation: Situation, tools: KafkaTools): readonly Leftover[] {
  const recreate = ({ topic }: { readonly topic: string }): readonly string[] => [tools.deleteTopic(topic)]
  return [
    ...leftover(situation, 'topic throttle_left_over', ({ keys }) => throttleCommands(keys, tools)),
    ...leftover(situation, 'broker removed_but_registered', ({ names }) => [
      tools.unregisterBrokers(names.slice(0, maxNamesInCommand)),
    ]),
    // Recreating the canary's topic solves both risks, so list only the first.
    ...[
      ...leftover(situation, 'broker canary_only', recreate),
      ...leftover(situation, 'topic canary_weak', recreate),
    ].slice(0, 1),
  ]
}

function leftover<Kind extends RiskKind>(
  situation: Situation,
  kind: Kind,
  commandsOf: (detail: RiskDetail<Kind>) => readonly string[],
): readonly Leftover[] {
  const detail = riskDetail(situation, kind)
  return detail === undefined ? [] : [{ kind, ...riskText<Kind>({ kind, detail }), commands: commandsOf(detail) }]
}

function throttleCommands(
  { brokers, clusterDefaults = [], topics }: ThrottleKeys,
  tools: KafkaTools,
): readonly string[] {
  const deletions = (type: 'broker' | 'topic', entities: readonly (readonly [number | string, readonly string[]])[]) =>
    [...Map.groupBy(entities, ([, keys]) => keys.join())].map(([keys, same]) =>
      tools.deleteConfigs(
        type,
        same.map(([name]) => String(name)),
        keys,
      ),
    )
  return [
    ...deletions(
      'broker',
      [...brokers].sort(([a], [b]) => a - b),
    ),
    ...(clusterDefaults.length > 0 ? [tools.deleteClusterDefaults(clusterDefaults.join())] : []),
    ...deletions('topic', [...topics].filter(([name]) => isPrintable(name)).slice(0, maxNamesInCommand)),
  ]
}
