/** Renders one topic as plain text, for `status --topic`. The first line is complete, because Nagios shows only that. */
import { verdictLine } from '../../answers/status/text.ts'
import { factTexts, stateLabels } from '../../answers/topics/labels.ts'
import type { PartitionStatus, TopicGroup, UnknownTopic } from '../../answers/topics/topic-json.ts'
import {
  atLeastText,
  durationText,
  fullList,
  nameText,
  records,
  withoutControlCharacters,
} from '../../model/text/text.ts'
import { figuresLine, periodName } from '../../outputs/report/availability-text.ts'
import { betweenText } from '../../outputs/report/changes.ts'
import { utc } from '../../outputs/report/time.ts'
import { topicImpactText } from '../../outputs/report/topic-impact-text.ts'
import type { TopicJson } from '../../outputs/web/api/topics.ts'

/** More partitions would push the verdict off the screen. */
const maxPartitions = 20

/** An exporter of 2.0.0 sends no `lastChanges`. */
type ReceivedTopic = Omit<TopicJson, 'lastChanges'> & Partial<Pick<TopicJson, 'lastChanges'>>

/** `pageUrl` is the address of the topic's page, which has the rest of each list. */
export function topicText(topic: ReceivedTopic | UnknownTopic, pageUrl: string): string {
  const summary = `Topic ${nameText(topic.topic, 249)}: ${topic.summary}`
  if ('nearest' in topic) {
    const names = topic.nearest.map((name) => nameText(name, 249))
    const advice = names.length === 0 ? '' : `Did you mean ${fullList(names, 'or')}?`
    return `${verdictLine({ level: topic.level, summary, advice })}\n`
  }
  const { level, cluster, partitions, partitionCount, groups = [], groupCount = 0, risks, incidents } = topic
  const { changes = [], moreChanges = 0 } = topic.lastChanges ?? {}
  const shown = partitions.slice(0, maxPartitions)
  const more = (number: number): string[] => (number > 0 ? [`and ${number} more`] : [])
  const section = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`)]
  const lines = [
    factTexts(topic).join(', '),
    ...topic.findings.map(({ text, advice }, index) => `${index > 0 ? text : ''} ${advice}`.trim()).filter(Boolean),
    ...topic.notChecked,
    ...section(
      'The cluster',
      cluster.level === 'ok'
        ? []
        : [verdictLine({ ...cluster, advice: '' }), 'For the next steps, run status without --topic.'],
    ),
    ...section(topic.isMetadataCurrent ? 'Partitions' : 'Partitions, with their last known leaders and ISRs', [
      ...shown.map(partitionLine),
      ...more(partitionCount - shown.length),
    ]),
    ...section('Consumer groups', [...topic.groupGaps, ...groups.map(groupLine), ...more(groupCount - groups.length)]),
    ...section('Last changes (UTC)', [
      ...changes.map((change) => `${betweenText(change, Date.parse(topic.time), utc)}: ${change.text}`),
      ...more(moreChanges),
    ]),
    ...section('Risks', [
      ...topic.forecasts.map(({ text }) => text),
      ...(risks?.map(({ severity, scope, title }) => `${severity} (${scope}): ${title}`) ?? ['Not known.']),
    ]),
    ...section('Incidents', [
      ...incidents.map(
        (each) => `${each.from.slice(0, 19).replace('T', ' ')} UTC: ${each.title}. ${topicImpactText(each)}`,
      ),
      ...more(topic.moreIncidents),
    ]),
    ...section(
      'Availability for writes (days in UTC)',
      topic.availability.map((each) => `${periodName(each.period)}: ${figuresLine(each, { maintenance: 'included' })}`),
    ),
    '',
    `Page: ${pageUrl}`,
  ]
  const rest = lines.map((line) => withoutControlCharacters(line).replaceAll('|', '/'))
  return [verdictLine({ level, summary, advice: '' }), ...rest, ''].join('\n')
}

function partitionLine({ partition, state, leader, replicas, isr }: PartitionStatus): string {
  const leaderText = leader ?? (state === 'leaderless' ? 'none' : 'not known')
  const isrText = isr === undefined ? 'not known' : isr.join(',') || 'none'
  return `${partition}: ${stateLabels[state]}; leader ${leaderText}, replicas ${replicas.map(({ broker }) => broker).join(',')}, ISR ${isrText}`
}

function groupLine({ id, label, lag, isAbandoned }: TopicGroup): string {
  const isKnown = lag.records !== undefined && !(lag.isPartial && lag.records === 0)
  const amount = isKnown ? `${lag.isPartial ? 'at least ' : ''}${records(lag.records)}` : 'not known'
  const age = lag.seconds ? ` (${(lag.isAgePartial ? atLeastText : durationText)(lag.seconds)})` : ''
  return `${nameText(id, 120)}: ${label}; lag ${amount}${age}${isAbandoned ? '; no longer consumes this topic' : ''}`
}
