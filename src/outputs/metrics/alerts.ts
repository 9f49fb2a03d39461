/**
 * The metric families that the alert rules and the dashboards read: the exporter's decisions, their texts, and the
 * verdict.
 */
import { templateSafe } from '../alerts/chat-safe.ts'
import type { RuleText } from '../alerts/for-rules.ts'
import { descriptionParts } from '../alerts/outgoing-alerts.ts'
import { alertStates, noDecisions, type AlertDecision } from '../../engine/tracking/alert-lifecycle/decisions.ts'
import type { GroupLimit } from '../../model/settings/group-limits.ts'
import { routingIdOf, routingIn } from '../../model/settings/routing.ts'
import type { State } from '../../engine/store.ts'
import { isNoTopicWritable } from '../../engine/questions/partitions/extent.ts'
import { verdictOf, verdicts } from '../../answers/status/verdict.ts'
import { alertNames, isAboutGroup, subjectLabels, type AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import { judgeGroups } from '../../engine/questions/groups/states.ts'
import type { ExporterState } from './exporter.ts'
import { aggregation, gauge, labelText, maxLabelBytes, scalarGauge, series, type Family, type Row } from './family.ts'

const ofAlert = ['alertname', ...subjectLabels, 'routing_id']

function labelsOf({ name, labels }: AlertSubject): Readonly<Record<string, string>> {
  return {
    alertname: name,
    ...Object.fromEntries(subjectLabels.map((label) => [label, labels[label] ?? ''])),
    routing_id: routingIdOf(routingIn(labels)),
  }
}

const ofGroup = ['alertname', 'consumergroup', 'topic', 'routing_id']

function groupLabelsOf({ name, labels }: AlertSubject): Readonly<Record<string, string>> {
  const { consumergroup = '', topic = '' } = labels
  return { alertname: name, consumergroup, topic, routing_id: routingIdOf(routingIn(labels)) }
}

const decisionSeries = (decision: AlertDecision, value: number): Row =>
  series({ ...labelsOf(decision), agreement: decision.agreement }, value)

export function alertFamilies(exporterState: () => ExporterState = () => ({})): readonly Family[] {
  const decisions = (state: State) => exporterState().forRules?.decisions(state) ?? noDecisions
  const deferrals = (state: State) => exporterState().forRules?.deferrals(state) ?? []
  const texts = (state: State) => exporterState().forRules?.texts(state, exporterState()) ?? []
  const withReplaced = (state: State): readonly RuleText[] => {
    const { forRules } = exporterState()
    const held = [...(forRules?.heldTexts(state, exporterState()).values() ?? [])]
    return [...held.map(({ text }) => text), ...(forRules?.replacedTexts(state) ?? [])]
  }
  return [
    scalarGauge(
      'kafka_ha_verdict',
      `The worst finding of the status: ${verdicts.map((verdict, i) => `${i} ${verdict}`).join(', ')}. Absent if the status is unknown. ${aggregation.max}`,
      (state) => {
        const verdict = verdictOf(state)
        return verdict && verdicts.indexOf(verdict)
      },
    ),
    scalarGauge(
      'kafka_ha_no_topic_writable',
      `1 while it is known that no application topic takes writes with acks=all. Absent otherwise. ${aggregation.max}`,
      (state) => (isNoTopicWritable(state) ? 1 : undefined),
    ),
    gauge(
      'kafka_ha_alert_state',
      `The decision on an alert: 0 inactive, 1 pending, 2 firing. Absent if it is not known. ${aggregation.max} For agreement="all", aggregate with min.`,
      [...ofAlert, 'agreement'],
      (state) =>
        decisions(state).known.map((decision) => decisionSeries(decision, alertStates.indexOf(decision.state))),
    ),
    gauge(
      'kafka_ha_alert_planned',
      `1 while maintenance keeps an alert pending. Present only on the exporter that granted the turn or watches the pod. ${aggregation.max}`,
      [...ofAlert, 'agreement'],
      (state) =>
        decisions(state).known.flatMap((decision) => (decision.isPlanned ? [decisionSeries(decision, 1)] : [])),
    ),
    gauge(
      'kafka_ha_alert_all_checked',
      `1 if kafka_ha_alert_state lists everything that this alert currently applies to, so that a missing series means resolved; otherwise 0. ${aggregation.min}`,
      ['alertname'],
      (state) =>
        alertNames.map((alertname) => series({ alertname }, Number(!decisions(state).unchecked.has(alertname)))),
    ),
    gauge(
      'kafka_ha_alert_text_id',
      `The text_id of a firing alert in kafka_ha_alert_text. ${aggregation.none}`,
      ofAlert,
      (state) => texts(state).map((text) => series(labelsOf(text), text.id)),
    ),
    gauge(
      'kafka_ha_alert_text_rank',
      `The rules take an alert's text from the exporter with the highest rank. An exporter ranks higher if it reaches more brokers. ${aggregation.none}`,
      ofAlert,
      (state) => texts(state).map((text) => series(labelsOf(text), rankOf(state))),
    ),
    gauge(
      'kafka_ha_alert_text',
      `1, with a piece of a firing alert's annotations. The wording may change. kafka_ha_alert_text_timestamp_seconds has the time of its figures. ${aggregation.none}`,
      ['text_id', 'annotation', 'piece', 'text'],
      (state) => withReplaced(state).flatMap(textSeries),
    ),
    // The value is the text's timestamp, which saves the rules a second query for each alert.
    gauge(
      'kafka_ha_alert_description',
      `The value of kafka_ha_alert_text_timestamp_seconds, with a piece of a firing alert's description. The wording may change. ${aggregation.none}`,
      ['text_id', 'piece', 'text'],
      (state) =>
        withReplaced(state).flatMap(({ id, brief, trueAt }) =>
          pieceSeries({ text_id: id }, brief.description, Math.floor(trueAt / 1_000)),
        ),
    ),
    // The link has its own family, because the rules of 1.1.0 would append it to the description if it were in
    // kafka_ha_alert_text.
    gauge(
      'kafka_ha_alert_link',
      `1, with a piece of the URL of a firing alert's consumer group, or of the current steps. Needs --web.external-url. ${aggregation.none}`,
      ['text_id', 'piece', 'text'],
      (state) => withReplaced(state).flatMap(({ id, pageUrl }) => pieceSeries({ text_id: id }, pageUrl)),
    ),
    // The short annotations have their own family, because all released rules would append them to the description if
    // they were in kafka_ha_alert_text.
    gauge(
      'kafka_ha_alert_brief',
      `1, with a piece of a firing alert's short annotations. The wording may change. ${aggregation.none}`,
      ['text_id', 'annotation', 'piece', 'text'],
      (state) => withReplaced(state).flatMap(briefSeries),
    ),
    gauge(
      'kafka_ha_alert_text_timestamp_seconds',
      `When the texts of a firing alert were last true in every figure. That is up to a minute ago, or up to 10 minutes if over 20 alerts fire. ${aggregation.none}`,
      ['text_id'],
      (state) => withReplaced(state).map(({ id, trueAt }) => series({ text_id: id }, Math.floor(trueAt / 1_000))),
    ),
    gauge(
      'kafka_ha_alert_new_steps_id',
      `On one firing alert, an id of the next steps if they have changed since the alerts began; otherwise 0. ${aggregation.none}`,
      ofAlert,
      (state) => {
        const ofCluster = texts(state).filter(({ name }) => !isAboutGroup(name))
        const steps = exporterState().forRules?.newSteps
        return ofCluster.map((text) => series(labelsOf(text), steps?.text === text ? steps.id : 0))
      },
    ),
    gauge(
      'kafka_ha_alert_deferred_wait_seconds',
      `How long Prometheus should wait before it fires a group's alert that the exporter leaves to it. Reasons: the exporter has not seen the group in use (unused), has reached its limit of alerts (too_many), or sees only enough to keep an alert firing (unconfirmed). ${aggregation.min}`,
      [...ofGroup, 'agreement', 'reason'],
      (state) =>
        deferrals(state).map(({ agreement, reason, waitMs, ...alert }) =>
          series({ ...groupLabelsOf(alert), agreement, reason }, waitMs / 1_000),
        ),
    ),
    gauge(
      'kafka_ha_alert_labels',
      `1, with the labels and the severity that group.limits gives a pending, firing or deferred alert. ${aggregation.max}`,
      [...ofGroup, 'severity'],
      (state) =>
        [...decisions(state).known.filter(({ state }) => state !== 'inactive'), ...deferrals(state)]
          .filter(({ labels }) => Object.keys(routingIn(labels)).length > 0)
          .map((alert) => series({ ...groupLabelsOf(alert), severity: '', ...alert.labels }, 1)),
    ),
    gauge(
      'kafka_ha_alert_topic_labels',
      `1, with the labels that group.limits gives a group's topic. Absent if there are none. ${aggregation.max}`,
      ['consumergroup', 'topic', 'routing_id'],
      (state) =>
        topicSeries(state, ({ labels }) => {
          const id = routingIdOf(labels)
          return id === '' ? undefined : `,${labelText({ routing_id: id, ...labels })}`
        }),
    ),
    gauge(
      'kafka_ha_alert_topic_ignored',
      `1 if group.limits ignores a group's topic. ${aggregation.max}`,
      ['consumergroup', 'topic'],
      (state) => topicSeries(state, ({ isIgnored }) => (isIgnored ? '' : undefined)),
    ),
  ]
}

/**
 * One series for each group and topic. `moreLabels` returns the label text that follows the labels of group and topic,
 * or undefined for no series.
 */
function* topicSeries(state: State, moreLabels: (limit: GroupLimit) => string | undefined): Iterable<Row> {
  const texts = new Map<GroupLimit, string | undefined>()
  for (const { id, topics } of judgeGroups(state) ?? []) {
    for (const { topic, limit } of topics) {
      if (!texts.has(limit)) texts.set(limit, moreLabels(limit))
      const more = texts.get(limit)
      if (more !== undefined) yield { labels: `${labelText({ consumergroup: id, topic })}${more}`, value: 1 }
    }
  }
}

/**
 * Ranks how much of the cluster this exporter sees, so that the rules can prefer the texts of the best-informed
 * exporter. An exporter gives different steps if it is isolated, watches no quorum, or does not know of a turn (a
 * restart lock).
 */
function rankOf({ judgement, sources, turns }: State): number {
  const reached = [...judgement.brokers.values()].filter(({ state }) => state === 'up').length
  return 1_000 * reached + 10 * sources.size + Number(turns.length > 0)
}

/**
 * The series of kafka_ha_alert_text for one text. The rules up to 1.3.0 build the description by joining the pieces of
 * all annotations but the URL, in the order of `piece`.
 */
function textSeries(text: RuleText): readonly Row[] {
  const parts = [...descriptionParts(text), ['incident_url', text.incidentUrl] as const]
  return parts.flatMap(([annotation, whole], part) =>
    piecesOf(whole).map((piece, i) =>
      series({ text_id: text.id, annotation, piece: `${part}.${String(i).padStart(3, '0')}`, text: piece }, 1),
    ),
  )
}

function briefSeries({ id, brief: { problem, first_steps, ended }, runbookUrl }: RuleText): readonly Row[] {
  return Object.entries({ problem, first_steps, ended, runbook_url: runbookUrl }).flatMap(([annotation, whole]) =>
    pieceSeries({ text_id: id, annotation }, whole),
  )
}

function pieceSeries(labels: Readonly<Record<string, string | number>>, whole: string, value = 1): readonly Row[] {
  return piecesOf(whole).map((text, i) => series({ ...labels, piece: String(i).padStart(3, '0'), text }, value))
}

/**
 * Splits a text into pieces that fit into a label. `templateSafe` is applied before the split, because the rules join
 * the pieces again.
 */
function piecesOf(text: string): readonly string[] {
  const pieces: string[] = []
  const room = new Uint8Array(maxLabelBytes)
  for (let rest = templateSafe(text); rest !== '';) {
    // `read` never ends inside a character.
    const { read } = new TextEncoder().encodeInto(rest, room)
    pieces.push(rest.slice(0, read))
    rest = rest.slice(read)
  }
  return pieces
}
