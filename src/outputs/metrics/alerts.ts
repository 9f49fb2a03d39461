/**
 * The metric families that the alert rules and the dashboards read: the exporter's decisions, their texts, and the
 * verdict.
 */
import { alertStates, type AlertDecision } from '../../engine/tracking/alert-lifecycle/alert-decision.ts'
import { templateSafe } from '../alerts/chat-safe.ts'
import type { RuleText } from '../alerts/for-rules.ts'
import { noDecisions } from '../../engine/tracking/alert-lifecycle/decisions.ts'
import { routingIdOf, routingIn } from '../../model/settings/routing.ts'
import type { State } from '../../engine/store.ts'
import { isNoTopicWritable } from '../../engine/questions/partitions/extent.ts'
import { verdictOf, verdicts } from '../../answers/status/verdict.ts'
import { subjectLabels, type AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import type { ExporterState } from './exporter.ts'
import { aggregation, gauge, maxLabelBytes, scalarGauge, series, type Family, type Row } from './family.ts'

const ofAlert = ['alertname', ...subjectLabels, 'routing_id']

function labelsOf({ name, labels }: AlertSubject): Readonly<Record<string, string>> {
  return {
    alertname: name,
    ...Object.fromEntries(subjectLabels.map((label) => [label, labels[label] ?? ''])),
    routing_id: routingIdOf(routingIn(labels)),
  }
}

const decisionSeries = (decision: AlertDecision, value: number): Row =>
  series({ ...labelsOf(decision), agreement: decision.agreement }, value)

export function alertFamilies(exporterState: () => ExporterState = () => ({})): readonly Family[] {
  const decisions = (state: State) => exporterState().forRules?.decisions(state) ?? noDecisions
  const withReplaced = (state: State): readonly RuleText[] => {
    const { forRules } = exporterState()
    const held = [...(forRules?.texts(state, exporterState()).values() ?? [])]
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
      'kafka_ha_alert_text',
      `1, with a piece of the URL of a firing alert's incident. Needs --web.external-url. ${aggregation.none}`,
      ['text_id', 'annotation', 'piece', 'text'],
      (state) =>
        withReplaced(state).flatMap(({ id, incidentUrl }) =>
          pieceSeries({ text_id: id, annotation: 'incident_url' }, incidentUrl),
        ),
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
    gauge(
      'kafka_ha_alert_link',
      `1, with a piece of the URL of a firing alert's consumer group, or of the current steps. Needs --web.external-url. ${aggregation.none}`,
      ['text_id', 'piece', 'text'],
      (state) => withReplaced(state).flatMap(({ id, pageUrl }) => pieceSeries({ text_id: id }, pageUrl)),
    ),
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
      'kafka_ha_runbook_info',
      `1, with the URL of this exporter's runbook, to which KafkaHaNoExporter links. Needs --web.external-url. ${aggregation.none}`,
      ['url'],
      () => {
        const [url, ...rest] = piecesOf(exporterState().runbookUrl ?? '')
        return url === undefined || rest.length > 0 ? [] : [series({ url }, 1)]
      },
    ),
  ]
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
