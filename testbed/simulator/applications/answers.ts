/** What the exporter says about an application. */
import { commandsFor } from '../../../src/wording/group-diagnosis.ts'
import { verdictOnGroup } from '../../../src/engine/questions/groups/states.ts'
import { diagnosisTraits } from '../../../src/engine/subjects/groups/diagnosis.ts'
import type { Exporter } from '../exporter.ts'
import type { Setup } from '../story.ts'
import type { Application } from './application.ts'

export type Answer = ReturnType<typeof answerOn>

export function answerOn(exporter: Exporter, { groups, group }: Application) {
  const { state } = exporter
  const verdicts = groups.flatMap(({ id }) => verdictOnGroup(state, id) ?? [])
  const { diagnosis, also } = verdictOnGroup(state, group.id) ?? {}
  return {
    /** Of the application's current group. */
    diagnosis: diagnosis?.kind ?? 'absent',
    blamesKafka: [diagnosis, also].some((each) => each !== undefined && diagnosisTraits[each.kind].cause === 'kafka'),
    skipped: verdicts.reduce((sum, { usage }) => sum + usage.skippedTotal, 0),
    commands: verdicts.flatMap((each) => commandsFor(each.diagnosis, each, state)).map(({ command }) => command),
    /** The firing alerts of all its groups. `holds` is false while an alert is about to resolve. */
    alerts: exporter
      .firingAlerts()
      .map(({ name, labels, holds }) => ({ name, group: labels['consumergroup'], holds }))
      .filter((alert) => groups.some(({ id }) => id === alert.group)),
  } as const
}

/** The exporter's flags for the limits of the story's applications. */
export function limitFlags({ applications = [] }: Setup): readonly string[] {
  const entries = applications.flatMap(({ name, topics, limit }) => {
    if (limit === undefined) return []
    const selection = limit.namesGroup === true ? { group: name } : { topic: topics }
    return { ...selection, 'max-lag': `${limit.maxLag}s`, 'max-records': limit.maxRecords, wait: `${limit.wait}s` }
  })
  return entries.length === 0 ? [] : [`--group.limits=${JSON.stringify(entries)}`]
}
