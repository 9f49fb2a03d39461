/** Invariant 9: an incident tells what was injected and what the client suffered, and a message links to its incident. */
import { STORY_CHECKS } from '../../story/checks.ts'
import { checkExtents } from '../../story/cost.ts'
import { checkLink } from '../../story/links.ts'
import type { StoryTruth, Told } from '../../story/truth.ts'
import { bounds } from '../bounds.ts'
import { storyTimeOf } from '../sources/world.ts'
import { canaryTopic } from '../story.ts'
import type { Truth } from '../truth.ts'
import type { Moment, Objection } from './invariant.ts'

function storyTruthOf(truth: Truth): StoryTruth {
  const { injections, failures } = truth.chronicle
  const certain = failures
    .filter(({ partition }) => partition.topic !== canaryTopic)
    .flatMap((failure) => truth.watchedPartsOf(failure))
    .filter(({ from, until }) => until - from >= bounds.stallMs)
    .map(({ from, until }) => ({ from: from + bounds.stallStartMs, until }))
  // The end of a long failure may show only at a calm poll, which is later than the checks' own tolerance.
  const lateMs = bounds.calmPollMs - bounds.durationMs
  const possible = failures.map(({ from, until }) => ({
    from,
    until: until - from > bounds.alertPaceMs ? until + lateMs : until,
  }))
  return { injections, certain, possible }
}

export function* incidentsTellWhatHappened({ truth, outputs }: Moment): Iterable<Objection> {
  const periodOf = ({ from, until }: { from: number; until: number | undefined }) => ({
    from: storyTimeOf(from),
    until: until === undefined ? truth.cluster.now : storyTimeOf(until),
  })
  // As for the durations: the cost is compared only if the exporter could see each failure.
  const sawAll = !truth.hadHiddenFailure && Math.max(truth.hiddenUntil, truth.staleConfigsUntil) < 0
  const checks = STORY_CHECKS.filter(([name]) => sawAll || name === 'first cause' || name === 'maintenance')
  for (const incident of outputs.exporter.incidents()) {
    const { worst } = incident
    const told: Told = { ...incident, ...periodOf(incident), worst: worst && { ...worst, ...periodOf(worst) } }
    const extents = sawAll ? checkExtents(told, incident.summary.impact, storyTruthOf(truth)) : undefined
    if (extents?.outcome === 'violated') yield ['wrong extent', extents.text]
    for (const [name, check] of checks) {
      const verdict = check(told, storyTruthOf(truth))
      if (verdict?.outcome === 'violated') yield [`wrong ${name}`, verdict.text]
    }
  }
}

export function* messagesLinkToTheirIncident({ outputs: { exporter } }: Moment): Iterable<Objection> {
  const { messages } = exporter
  if (messages.length === 0) return
  const incidents = exporter
    .incidents()
    .map(({ id, from, until = Infinity }) => ({ id, from, until }))
    .reverse()
  for (const [index, message] of messages.entries()) {
    const verdict = checkLink(message, messages.slice(0, index), incidents)
    if (verdict?.outcome === 'violated') yield ['wrong link', verdict.text]
  }
}
