/**
 * `npm run trial -- vmalert`: VictoriaMetrics scrapes a recorded outage, and a real vmalert with its own `cluster` label
 * evaluates the rules. The trial checks what vmalert sends to Alertmanager's API.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { alertNames, isAboutGroup } from '../../../src/engine/tracking/faults/alerts.ts'
import { labelText } from '../../../src/outputs/metrics/label-text.ts'
import { findProgram } from '../../../testbed/monitoring/programs.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import { ServerProcess } from '../../../testbed/servers/server-process.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { rules, printedRules } from './rules.ts'
import { watch } from './side-by-side.ts'

interface Sent {
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
  readonly endsAt: string
}

const directory = mkdtempSync(join(tmpdir(), 'vmalert-'))
const [ownPort, databasePort, rulerPort] = await freePorts(3)
const sent = new Map<string, Sent>()
/** undefined: scrapes fail. */
let exposition: string | undefined

/** Both the scrape target and the Alertmanager. */
const server = createServer((request, response) => {
  if (request.method === 'GET') return void response.writeHead(exposition === undefined ? 503 : 200).end(exposition)
  void json(request).then((alerts) => {
    for (const alert of alerts as Sent[]) sent.set(JSON.stringify(Object.entries(alert.labels).sort()), alert)
    response.end()
  })
})

function program(name: string, port: number | undefined, args: readonly string[]): ServerProcess {
  return new ServerProcess({
    name,
    command: findProgram([name]) ?? assert.fail(`${name} is not installed (Debian: apt-get install victoria-metrics)`),
    args: [`-httpListenAddr=127.0.0.1:${port}`, ...args],
    directory,
    outputFile: join(directory, `${name}.log`),
    isReady: async () => (await fetch(`http://127.0.0.1:${port}/health`, { signal: AbortSignal.timeout(2_000) })).ok,
  })
}

const firing = (): readonly Sent[] => [...sent.values()].filter(({ endsAt }) => Date.parse(endsAt) > Date.now())

async function expectFiring(what: string, names: readonly string[], deadlineMs = 90_000): Promise<void> {
  const check = (): boolean => {
    const actual = firing().map(({ labels }) => labels['alertname'])
    assert.deepEqual(actual.sort(), [...names].sort())
    return true
  }
  await waitUntil(what, check, deadlineMs)
  process.stdout.write(`ok  ${what}: ${names.length > 6 ? `${names.length} alerts` : names.join(', ') || 'no alert'}\n`)
}

/** Serves each scrape that changes the alerts. */
async function playRecording(recording: string): Promise<void> {
  let before = ''
  let annotations: Sent['annotations'] | undefined
  for (const scrape of (await watch(recording)).first) {
    const lines = [...(scrape ?? [])].map(([key, value]) => `${key.replace('TARGET', 'kafka_cluster="pay"')} ${value}`)
    const names = lines.flatMap((line) => /^kafka_ha_alert_firing\{.*alertname="(\w+)".* 1$/.exec(line)?.[1] ?? [])
    if (scrape === undefined || names.join() === before) continue
    before = names.join()
    exposition = `${lines.join('\n')}\n`
    await expectFiring(recording, names)
    annotations ??= firing().find(({ labels }) => labels['alertname'] === 'KafkaQuorumLost')?.annotations
  }
  assert.ok(annotations)
  assert.match(annotations['problem'] ?? '', /^Failover is impossible: ZooKeeper has no quorum/)
  assert.match(annotations['first_steps'] ?? '', /To do: Start ZooKeeper/)
  assert.match(annotations['steps_at'] ?? '', /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC$/)
  assert.equal(annotations['status_url'], 'http://exporter.invalid/')
  process.stdout.write("ok  the exporter's texts\n")
}

async function fireEveryAlert(): Promise<void> {
  // The target has a team too, but no owner.
  const entry = { consumergroup: 'a "{{ b }}"', team: 'payments', owner: 'ann', severity: 'critical' }
  const lines = alertNames.map((alertname) => {
    const labels = { kafka_cluster: 'shop', alertname, ...(isAboutGroup(alertname) && { ...entry, routing_id: 'a' }) }
    return `kafka_ha_alert_firing{${labelText(labels)}} 1\n`
  })
  exposition = [exposition, ...lines].join('')
  await expectFiring('every decision', alertNames)
  for (const name of alertNames) {
    const rule = rules.find(({ alert }) => alert === name)
    const alert = firing().find(({ labels }) => labels['alertname'] === name)
    const common = { alertname: name, job: 'kafka', kafka_cluster: 'shop', cluster: 'ruler' }
    assert.deepEqual(alert?.labels, {
      ...common,
      ...rule?.labels,
      ...(isAboutGroup(name) && { ...entry, exported_team: entry.team }),
    })
    assert.ok(alert.annotations['description']?.startsWith(`shop: ${rule?.annotations['summary']}`))
  }
  process.stdout.write('ok  labels, severities and annotations\n')
}

const target = { targets: [`127.0.0.1:${ownPort}`], labels: { team: 'platform' } }
const job = { job_name: 'kafka', scrape_interval: '1s', static_configs: [target] }
writeFileSync(join(directory, 'scrape.yaml'), JSON.stringify({ scrape_configs: [job] }))
writeFileSync(join(directory, 'rules.yaml'), printedRules())
const programs = [
  program('victoria-metrics', databasePort, [
    '-storageDataPath=data',
    '-promscrape.config=scrape.yaml',
    '-search.latencyOffset=1s',
  ]),
  program('vmalert', rulerPort, [
    '-rule=rules.yaml',
    '-evaluationInterval=5s',
    '-external.label=cluster=ruler',
    '-disableAlertgroupLabel',
    `-datasource.url=http://127.0.0.1:${databasePort}`,
    `-notifier.url=http://127.0.0.1:${ownPort}`,
  ]),
]
try {
  await once(server.listen(ownPort, '127.0.0.1'), 'listening')
  for (const each of programs) await each.start()
  await playRecording('zk-quorum-lost')
  await fireEveryAlert()
  exposition = undefined
  await expectFiring('the exporter is gone', [...alertNames, 'KafkaHaExporterDown', 'KafkaHaNoExporter'], 270_000)
} finally {
  for (const each of programs.reverse()) if (each.isRunning) await each.stop()
  server.close()
  rmSync(directory, { recursive: true })
}
