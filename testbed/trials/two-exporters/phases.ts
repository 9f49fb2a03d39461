/** The phases of the drill. Each starts and ends on a healthy cluster without alerts, and returns its findings. */
import { setTimeout as sleep } from 'node:timers/promises'
import { waitUntil } from '../../helpers/wait.ts'
import { activeAlerts, nameOf, seriesOf } from '../../monitoring/alerts.ts'
import type { Labels, Message } from '../../monitoring/transcripts/message.ts'
import { DEADLINE_MS, type Site } from './site.ts'

/** Longer than the example's longest `group_interval` plus a scrape, so that a wrong message would have arrived. */
const HOLD_MS = 100_000
/** How long a broker stays down after the uninformed exporter has fired: a scrape, an evaluation and `group_wait`. */
const NOTIFY_MS = 30_000

type Phase = (site: Site, log: (text: string) => void) => Promise<readonly string[]>

const until = (what: string, holds: () => boolean | Promise<boolean>) => waitUntil(what, holds, DEADLINE_MS, 1_000)
const has = (alerts: readonly Labels[], name: string): boolean => alerts.some(({ alertname }) => alertname === name)

/** The alerts that the receivers last got as firing. */
function openAlerts(messages: readonly Message[]): ReadonlySet<string> {
  const open = new Set<string>()
  for (const { firing, resolved } of messages) {
    for (const labels of firing) open.add(nameOf({ labels }))
    for (const labels of resolved) open.delete(nameOf({ labels }))
  }
  return open
}

/** Waits until both exporters are scraped and fire nothing, and the receivers know that. */
export function untilCalm({ prometheus, messages }: Site): Promise<void> {
  return until(
    'all alerts to resolve',
    async () =>
      (await seriesOf(
        prometheus,
        'kafka_ha_alert_firing_series == 0 and kafka_ha_under_replicated_partitions == 0',
      )) === 2 && (await activeAlerts(prometheus)).length + openAlerts(messages).size === 0,
  )
}

/** Waits until Prometheus has scraped this alert from exporter b. That proves that the rules had something to veto. */
function untilBFires({ prometheus, b }: Site, matchers: string): Promise<void> {
  const query = `kafka_ha_alert_firing{instance="${new URL(b.url).host}",${matchers}} == 1`
  return until(query, async () => (await seriesOf(prometheus, query)) > 0)
}

const sentAsFiring = (messages: readonly Message[], isWrong: (labels: Labels) => boolean): readonly string[] =>
  messages.flatMap(({ firing }) => firing.filter(isWrong).map((labels) => `${nameOf({ labels })} was sent`))

const outage: Phase = async (site, log) => {
  const { cluster, messages } = site
  log('kill nodes 2 and 3')
  await Promise.all([cluster.act('kill', 'kafka2'), cluster.act('kill', 'kafka3')])
  await until('the page', () => messages.some(({ firing }) => has(firing, 'KafkaQuorumLost')))
  log('kill exporter b, and start it without its state')
  await site.restartWithoutState()
  await sleep(HOLD_MS)
  const findings = [
    ...messages.flatMap(({ resolved }) => resolved.map((labels) => `${nameOf({ labels })} resolved in the outage`)),
    ...['KafkaPartitionLeadersUnreachable', 'KafkaBrokerDown']
      .filter((name) => !messages.some(({ firing }) => has(firing, name)))
      .map((name) => `${name} was not sent`),
  ]
  log('start nodes 2 and 3')
  await Promise.all([cluster.act('start', 'kafka2'), cluster.act('start', 'kafka3')])
  await untilCalm(site)
  return findings
}

const cutOff: Phase = async (site, log) => {
  const before = site.messages.length
  log('cut exporter b off from all servers')
  await site.cutOff()
  await untilBFires(site, 'alertname="KafkaHaClusterUnreachable"')
  log('b fires KafkaHaClusterUnreachable')
  await sleep(HOLD_MS)
  log('reconnect b')
  await site.reconnect()
  await untilCalm(site)
  // A warning about b itself is right.
  return sentAsFiring(
    site.messages.slice(before),
    ({ severity, component }) => severity !== 'warning' || component !== 'exporter',
  )
}

const rollingRestart: Phase = async (site, log) => {
  const { cluster, a, messages } = site
  const before = messages.length
  for (const { id } of cluster.brokers) {
    const { code, stdout } = await a.command(['may-stop', String(id), '--wait=2m'])
    if (code !== 0) return [`may-stop ${id} exited with ${code}: ${stdout}`]
    log(`only exporter a has granted a turn: stop node ${id}`)
    await cluster.act('stop', `kafka${id}`)
    await untilBFires(site, `alertname="KafkaBrokerDown",broker="${id}"`)
    await sleep(NOTIFY_MS)
    log(`b fires KafkaBrokerDown: start node ${id}`)
    await cluster.act('start', `kafka${id}`)
  }
  await untilCalm(site)
  await sleep(NOTIFY_MS)
  return sentAsFiring(messages.slice(before), () => true)
}

export const phases: Readonly<Record<string, Phase>> = {
  'an outage, in which one exporter restarts': outage,
  'one exporter is cut off': cutOff,
  'a rolling restart with turns': rollingRestart,
}
