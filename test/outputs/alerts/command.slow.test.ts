/** The `rules` command. */
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { runRules } from '../../../src/commands/cli/rules.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { printedRules, type Recording, type Rule } from '../rules/rules.ts'

interface RuleFile {
  readonly groups: readonly { readonly interval?: string; readonly rules: readonly (Rule | Recording)[] }[]
}

const fileOf = (...flags: readonly string[]) =>
  parse(printedRules(...flags), { merge: true, maxAliasCount: -1 }) as RuleFile
const rulesOf = (...flags: readonly string[]) => fileOf(...flags).groups.flatMap(({ rules }) => rules)

describe('the settings', () => {
  it.each(['never', 'none', 'disabled'])('the severity %s is accepted, with a pointer to off', (word) => {
    const notes: string[] = []
    const io = { write: () => undefined, warn: (text: string) => notes.push(text) }
    expect(runRules([`--severity=KafkaBrokerDown=${word}`], io)).toBe(0)
    expect(notes).toEqual([expect.stringContaining('use --severity=KafkaBrokerDown=off')])
  })

  it('change labels, severities, links and the interval', () => {
    const flags = [
      '--labels=team=streaming',
      '--severity=KafkaBrokerDown=page',
      '--severity',
      'KafkaDiskFullSoon=off',
      '--runbook-url=https://wiki.example.com/k',
      '--interval=1m',
    ]
    const alerts = new Map(rulesOf(...flags).flatMap((rule) => ('alert' in rule ? [[rule.alert, rule]] : [])))
    expect(alerts.get('KafkaBrokerDown')).toMatchObject({
      labels: { severity: 'page', component: 'kafka', team: 'streaming' },
      annotations: { runbook_url: 'https://wiki.example.com/k#kafkabrokerdown' },
    })
    expect(alerts.has('KafkaDiskFullSoon')).toBe(false)
    expect(new Set(fileOf(...flags).groups.map(({ interval }) => interval))).toEqual(new Set(['60s', undefined]))
  })

  it('give a PrometheusRule with the same groups, and values that Kubernetes reads as text', () => {
    const flags = [
      '--format=prometheusrule',
      '--namespace=monitoring',
      '--metadata-labels=a.io/on=yes',
      '--labels=x=no',
    ]
    expect(parse(printedRules(...flags), { version: '1.1', maxAliasCount: -1 })).toEqual({
      apiVersion: 'monitoring.coreos.com/v1',
      kind: 'PrometheusRule',
      metadata: { name: 'kafka-ha-exporter', namespace: 'monitoring', labels: { 'a.io/on': 'yes' } },
      spec: fileOf('--labels=x=no'),
    })
  })

  it("reach Alertmanager's groups and receivers", () => {
    const text = printedRules('--format=alertmanager', '--cluster-labels=region')
    expect(text).toContain('group_by: [region, kafka_cluster, alertname]')
    expect(text).toContain('{{ or .CommonLabels.kafka_cluster .CommonLabels.region "Kafka" }}')
  })

  it.each([
    ['--severity=KafkaBrokersDown=off', 'did you mean KafkaBrokerDown'],
    ['--severity=KafkaBrokerDown', 'must look like'],
    ['--severity=KafkaQuorumLost=critcal', 'did you mean critical'],
    ['--severity=KafkaQuorumLost=OFF', 'did you mean off'],
    ['--selector=env=~"(?!dev).*"', 'use the operator !~'],
    ['--selector=env=prod', 'must be PromQL label matchers'],
    ['--selector=env="a"} or up{', 'must be PromQL label matchers'],
    ['--selector=job=~"("', '--selector'],
    ['--selector=topic="orders"', 'use the label topic'],
    ['--selector=kafka_cluster="pay"', 'lack the label kafka_cluster'],
    ['--cluster-labels=a-b', 'is not a label name'],
    ['--labels=job=kafka', 'would merge their alerts'],
    ['--labels=severity=page', 'use the label severity'],
    ['--interval=2m', 'from 5s to 60s'],
    ['--runbook-url=wiki', 'must be an http or https URL'],
    ['--runbook-url=https://me:secret@wiki.example.com', 'must not contain a password'],
    ['--format=json', 'must be rules, prometheusrule or alertmanager'],
    ['--name=x', 'needs --format=prometheusrule'],
    ['--selectr=a', 'did you mean selector'],
    ['--labels', 'needs a value'],
    ['out.yaml', 'unexpected argument'],
  ])('%s is refused, with no output', (flag, message) => {
    expect(() => printedRules(flag)).toThrow(new RegExp(`^exit 2, output "": .*${message}`))
  })
})

describe('with a selector and other cluster labels', () => {
  it('the rules see only the selected exporters, and keep their clusters apart', () => {
    const exporter = (labels: string, state: number) => [
      {
        series: `kafka_ha_alert_state{${labels},alertname="KafkaBrokerDown",broker="1",agreement="all"}`,
        values: `${state}x9`,
      },
      { series: `kafka_ha_alert_firing{${labels},alertname="KafkaBrokerDown",broker="1"}`, values: `${state / 2}x9` },
      { series: `kafka_ha_alert_firing_series{${labels}}`, values: `${state / 2}x9` },
      { series: `kafka_ha_cluster_reachable{${labels}}`, values: '1x9' },
    ]
    const test = {
      interval: '1m',
      input_series: [
        ...exporter('job="k",instance="a",env="prod",region="eu"', 2),
        ...exporter('job="k",instance="b",env="prod",region="us"', 0),
        ...exporter('job="k",instance="c",env="dev",region="asia"', 2),
        { series: 'up{job="kafka-ha",instance="d",env="dev",region="asia"}', values: '0x9' },
        // This exporter is not selected, so it has no veto.
        ...exporter('job="k",instance="e",env="dev",region="eu"', 0),
      ],
      promql_expr_test: [
        {
          expr: 'count by (alertname, job, region) (ALERTS{alertstate="firing"})',
          eval_time: '8m',
          exp_samples: [{ labels: '{alertname="KafkaBrokerDown",region="eu"}', value: 1 }],
        },
      ],
    }
    const rules = rulesOf('--selector=env="prod", region!="mars"', '--cluster-labels=region')
    expect(promtoolTest({ evaluation_interval: '1m', tests: [test] }, rules).text).toContain('SUCCESS')
  })
})

describe('without KafkaHaExporterDown', () => {
  it("KafkaHaNoExporter still fires hours after the exporter's last series", () => {
    const test = {
      interval: '5m',
      input_series: [
        { series: 'up{job="kafka-ha",instance="a"}', values: '1 0x90' },
        { series: 'kafka_ha_cluster_reachable{job="kafka-ha",instance="a"}', values: '1 stale' },
      ],
      promql_expr_test: [
        {
          expr: 'count(ALERTS{alertname="KafkaHaNoExporter",alertstate="firing"})',
          eval_time: '7h',
          exp_samples: [{ labels: '{}', value: 1 }],
        },
      ],
    }
    const rules = rulesOf('--severity=KafkaHaExporterDown=off')
    expect(promtoolTest({ evaluation_interval: '5m', tests: [test] }, rules).text).toContain('SUCCESS')
  })
})
