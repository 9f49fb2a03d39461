/** Alertmanager's configuration: the routes, and the inhibitions from the table of faults. */
import { stringify } from 'yaml'
import { groupBy } from '../../model/helpers/group-by.ts'
import { alertNames, alertRules, isAboutGroup } from '../../engine/tracking/faults/alerts.ts'
import { dataLossAlerts, outageWorsened, stepsChanged, urgentOutages } from './follow-ups.ts'
import { namingLabels } from './placeholders.ts'
import { receiversYaml } from './receivers.ts'
import { printOptions } from './rule-file.ts'
import type { Settings } from './settings.ts'

interface InhibitRule {
  readonly source_matchers: readonly string[]
  readonly target_matchers: readonly string[]
  readonly equal: readonly string[]
}

const named = (names: readonly string[]): string => `alertname=${names.length > 1 ? '~' : ''}"${names.join('|')}"`

/** An urgent alert must page although an incident is open. A data loss alerts for an hour, and must not keep one open. */
const withOwnIncident = [...urgentOutages, ...dataLossAlerts]

const isWarningOfCluster = (name: string): boolean =>
  alertNames.some((each) => each === name && alertRules[each].severity === 'warning' && !isAboutGroup(each))

/**
 * Alertmanager remembers what it last sent for each notification group, and sends nothing for a group whose alerts are all
 * muted. So an alert that another group's alert mutes would never resolve, and its return would be silent. Only these
 * warnings inhibit each other, and the routes put them into one group.
 */
const inhibitions = alertNames
  .flatMap((consequence) => {
    const { inhibitedBy = [], inhibitedOnBrokerBy = [] } = alertRules[consequence]
    return [
      ...inhibitedBy.map((cause) => ({ cause, consequence, labels: [] })),
      ...inhibitedOnBrokerBy.map((cause) => ({ cause, consequence, labels: ['broker'] })),
    ]
  })
  .filter(({ cause, consequence }) => isWarningOfCluster(cause) && isWarningOfCluster(consequence))

const inhibiting = [...new Set(inhibitions.flatMap(({ cause, consequence }) => [cause, consequence]))].sort()

function inhibitRulesOf({ clusterLabels }: Settings): readonly InhibitRule[] {
  return [...groupBy(inhibitions, ({ cause, labels }) => [cause, ...labels].join()).values()].flatMap((ofCause) =>
    ofCause.slice(0, 1).map(({ cause, labels }) => ({
      source_matchers: [named([cause])],
      target_matchers: [named(ofCause.map(({ consequence }) => consequence))],
      // An alert that the user has made critical is in another group.
      equal: [...clusterLabels, 'severity', ...labels],
    })),
  )
}

function inhibitRuleText(rule: InhibitRule): string {
  const options = { ...printOptions, collectionStyle: 'flow', flowCollectionPadding: false } as const
  const lines = Object.entries(rule).map(([key, values]) => `${key}: ${stringify(values, options)}`)
  return `  - ${lines.join('    ')}`
}

/** Prometheus resends an alert at the first evaluation after a minute. The rest is a margin for a late evaluation. */
const outlastingResends = (evaluationSeconds: number): string =>
  `${(Math.floor(60 / evaluationSeconds) + 1) * evaluationSeconds + 15}s`

export function alertmanagerFileOf(settings: Settings, header: string): string {
  const labels = settings.clusterLabels.join(', ')
  const names = namingLabels(settings).map((label) => `.GroupLabels.${label}`)
  return `${header.replaceAll(/^/gm, '# ')}
route:
  receiver: chat
  group_by: [${labels}, alertname]
  routes:
    # The exporter's alerts. Your teams' routes go before it.
    - matchers: ['alertname=~"Kafka.+"', 'component=~"kafka|quorum|exporter"']
      receiver: chat
      group_by: [${labels}, alertname]
      group_wait: 5s
      # Outlasts Prometheus' resends of resolved alerts, which would notify again.
      group_interval: ${outlastingResends(60)}
      repeat_interval: 12h
      routes:
        # Drops what the full rules send for 1.2.0's routes.
        - matchers: ['${named([stepsChanged.alert, outageWorsened.alert])}']
          receiver: kafka-follow-ups
        # A critical alert opens its own incident.
        - matchers: ['severity="critical"']
          receiver: page
          group_by: [${labels}, alertname, consumergroup]
          group_interval: 15s
          repeat_interval: 4h
          routes:
            # The less urgent ones about Kafka share one.
            - matchers: ['component!="exporter"', 'consumergroup=""', 'alertname!~"${withOwnIncident.join('|')}"']
              group_by: [${labels}]
              group_interval: ${outlastingResends(Number.parseInt(settings.interval))}
        # Alerts that inhibit each other must share a group, or a muted one never resolves, and is silent when it returns.
        - matchers: ['${named(inhibiting)}']
          group_by: [${labels}]
    # The critical alerts of your other rules.
    - matchers: ['severity="critical"']
      receiver: page

inhibit_rules:
${inhibitRulesOf(settings).map(inhibitRuleText).join('')}
${receiversYaml(`or ${names.join(' ')} "Kafka"`)}  - name: kafka-follow-ups
`
}
