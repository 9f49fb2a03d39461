/** The chart's rules in a real Prometheus, whose targets are the endpoints of the chart's Services. */
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join, resolve } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { fetchText } from '../../../../testbed/exporter/fetch-text.ts'
import type { KubeObject } from '../../../../testbed/kubernetes/objects.ts'
import { startChild, type Child } from '../../../../testbed/kubernetes/processes.ts'
import type { World } from '../../../../testbed/kubernetes/world.ts'
import { findProgram } from '../../../../testbed/monitoring/programs.ts'
import { at, listen, protectedKafka, scenarioOptions, until, useWorlds } from './scenario.ts'

const createWorld = useWorlds()
const ADDRESS = '127.0.0.1:9090'
const JOB = 'exporter-kafka-ha-exporter'

async function rulesOf(world: World): Promise<unknown> {
  const chart = resolve(import.meta.dirname, '../../../../deploy/helm/kafka-ha-exporter')
  const values = '--set=replicas=2,rules.enabled=true,monitor.enabled=true,config.kafka.server={unused.invalid:9092}'
  const { code, stdout, stderr } = await world.helm(
    4,
    'template',
    'exporter',
    chart,
    values,
    '--show-only=templates/monitoring.yaml',
  )
  expect(code, stderr).toBe(0)
  // promtool's tests check how long each alert is pending.
  return (parse(stdout, (key, value) => (key === 'for' || key === 'interval' ? '2s' : value)) as { spec: unknown }).spec
}

interface EndpointSlice extends KubeObject {
  readonly ports: readonly { readonly name: string; readonly port: number }[] | null
  readonly endpoints: readonly { readonly addresses: readonly string[] }[] | null
}

/** The targets and labels of a ServiceMonitor. Debian builds Prometheus without kubernetes_sd_configs. */
async function targetsOf({ plane, exporterNamespace: namespace }: World): Promise<object[]> {
  const { items } = await plane.api.get<{ items: EndpointSlice[] }>(
    `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`,
  )
  return items.flatMap(({ metadata, ports, endpoints }) =>
    (ports ?? [])
      .filter(({ name }) => name === 'metrics')
      .map(({ port }) => ({
        targets: (endpoints ?? []).map(({ addresses }) => `${at(addresses, 0)}:${port}`),
        labels: { namespace, service: metadata.labels?.['kubernetes.io/service-name'] },
      })),
  )
}

function startPrometheus(directory: string, discovery: string, rules: unknown): Child {
  const job = { job_name: JOB, http_sd_configs: [{ url: `http://${discovery}/`, refresh_interval: '2s' }] }
  const config = {
    global: { scrape_interval: '2s', evaluation_interval: '2s' },
    rule_files: ['rules.json'],
    scrape_configs: [job],
  }
  writeFileSync(join(directory, 'rules.json'), JSON.stringify(rules))
  writeFileSync(join(directory, 'prometheus.json'), JSON.stringify(config))
  const program = findProgram(['prometheus'])
  if (program === undefined) throw new Error('prometheus is not installed')
  const flags = ['--config.file=prometheus.json', '--storage.tsdb.path=prometheus', `--web.listen-address=${ADDRESS}`]
  return startChild([program, ...flags], join(directory, 'prometheus.log'), directory)
}

function untilServices(query: string, expected: readonly string[]): Promise<void> {
  return until(query, async () => {
    const body = await fetchText(
      `http://${ADDRESS}/api/v1/query?query=${encodeURIComponent(query)}`,
      false,
      AbortSignal.timeout(10_000),
    )
    const { data } = JSON.parse(body) as { data: { result: { metric: { service?: string } }[] } }
    expect(data.result.map(({ metric }) => metric.service).sort()).toEqual(expected)
    return true
  })
}

it('a Pending replica, which has no target, raises an alert until it runs', scenarioOptions, async (context) => {
  const world = await createWorld(context, 'pending')
  await protectedKafka(world)
  const discovery = createServer((_request, response) => {
    targetsOf(world).then(
      (targets) => response.setHeader('content-type', 'application/json').end(JSON.stringify(targets)),
      () => response.writeHead(503).end(),
    )
  })
  const prometheus = startPrometheus(world.plane.directory, await listen(context, discovery), await rulesOf(world))
  context.onTestFinished(() => prometheus.signal('SIGKILL'))
  const firing = 'ALERTS{alertname="KafkaHaReplicaMissing",alertstate="firing"}'
  await untilServices('up == 1', [JOB, `${JOB}-2`])
  await untilServices(firing, [])

  for (const node of world.nodes) await world.cordon(node)
  const second = world.exporters().filter(({ metadata }) => metadata.name.startsWith(`${JOB}-2-`))
  await world.deletePod(at(second, 0).metadata.name, world.exporterNamespace)
  await untilServices('up', [JOB])
  await untilServices(firing, [`${JOB}-2`])

  await world.uncordon(at(world.nodes, 0))
  await untilServices(firing, [])
})
