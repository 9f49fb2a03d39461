/** `npm run trial -- two-exporters`: the messages that two exporters on one cluster cause, with the shipped rules. */
import { startCluster } from '../../cluster.ts'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { nameOf } from '../../monitoring/alerts.ts'
import type { Message } from '../../monitoring/transcripts/message.ts'
import { reexecInObserver } from '../../observer.ts'
import { phases, untilCalm } from './phases.ts'
import { startSite } from './site.ts'

const KAFKA = '3.9.1'
const HELP = `npm run trial -- two-exporters

Two exporters watch Kafka ${KAFKA}, with Prometheus, Alertmanager and the shipped rules and routes. Plays an outage in which one
exporter restarts without its state, one exporter that is cut off, and a rolling restart with turns. Prints every message.
Exits with 1 if an alert is missing, resolves early or is false. Needs root and nftables. Takes about 15 minutes.`

if (process.argv.length > 2) {
  console.log(HELP)
  process.exit(process.argv[2] === '--help' ? 0 : 2)
}
exitWithNpm()
const code = await reexecInObserver([KAFKA])
if (code !== undefined) process.exit(code)

let startedAt = Date.now()
function log(text: string): void {
  console.log(`${String(Math.round((Date.now() - startedAt) / 1_000)).padStart(5)} s  ${text}`)
}

function logMessage({ receiver, firing, resolved }: Message): void {
  const states = Object.entries({ firing, resolved }).flatMap(([state, alerts]) =>
    alerts.map((labels) => `${nameOf({ labels }).replace(' kafka_cluster=shop', '')} ${state}`),
  )
  log(`MESSAGE to ${receiver}: ${states.join(', ')}`)
}

const out = evidenceDirectory('two-exporters')
const cluster = await startCluster({ kafka: KAFKA, mode: 'kraft', plan: 'namespaces', quickStart: true })
try {
  await cluster.createTopic({
    name: 'orders',
    partitions: 3,
    replicationFactor: 3,
    config: { 'min.insync.replicas': '2' },
  })
  const site = await startSite(cluster, out, logMessage)
  await untilCalm(site)
  const findings: string[] = []
  for (const [title, play] of Object.entries(phases)) {
    console.log(`== ${title}`)
    startedAt = Date.now()
    findings.push(...(await play(site, log)).map((finding) => `FAILED: ${title}: ${finding}`))
  }
  console.log(['', ...findings, `${findings.length} findings. The logs are in ${out}`].join('\n'))
  process.exitCode = findings.length > 0 ? 1 : 0
} finally {
  await cluster.destroy()
}
// The exit closes the receivers and the link.
process.exit()
