/** The README's pictures of the status page and the overview dashboard: a real cluster that loses two brokers. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Kafka, logLevel } from 'kafkajs'
import type { Browser } from 'playwright-core'
import { startCluster } from '../cluster.ts'
import { startExporter } from '../demo/exporter.ts'
import { BUILT, runSubcommand } from '../exporter/exporter.ts'
import { startMonitoring } from '../monitoring/monitoring.ts'
import type { Cluster, Mode } from '../types.ts'
import { drawDashboard, openDashboardPage } from './dashboards.ts'
import { screens } from './scenes.ts'

const groups = ['billing', 'search-indexer', 'shipping']
const topics = [
  { name: 'orders', partitions: 6, replicationFactor: 3, config: { 'min.insync.replicas': '2' } },
  { name: 'payments', partitions: 3, replicationFactor: 3, config: { 'min.insync.replicas': '2' } },
  { name: 'clicks', partitions: 6, replicationFactor: 2, config: { 'min.insync.replicas': '1' } },
]

/** Long enough for each stage to have a labelled bar in the timeline of 10 minutes. */
const stageMs = 75_000

export async function drawReadmePictures(
  browser: Browser,
  kind: { readonly kafka: string; readonly mode: Mode },
  folder: string,
): Promise<void> {
  const easel = await openDashboardPage(browser)
  const cluster = await startCluster({
    ...kind,
    ...(kind.mode === 'kraft' && { controllers: 'separate' }),
    ownHosts: process.platform === 'linux',
    quickStart: true,
    brokerConfig: { 'offsets.topic.replication.factor': '3' },
    configOfBroker: ({ id }) => ({ 'broker.rack': `zone-${id}` }),
  })
  try {
    await fill(cluster)
    const exporter = await startExporter(cluster, BUILT, ['--kafka.labels=kafka_cluster=shop'])
    try {
      const exporters = [new URL(exporter.url).host]
      const { directory } = cluster
      const monitoring = await startMonitoring({
        directory,
        exporters,
        every: '5s',
        ruleFile: await plainRules(directory),
      })
      if (monitoring === undefined) throw new Error('no Prometheus on PATH')
      try {
        await loseTwoBrokers(cluster)
        await photograph(browser, new URL('/', exporter.url).href, join(folder, 'status-page.png'))
        const picture = join(folder, 'overview.png')
        const { prometheus } = monitoring
        const lastS = (3 * stageMs) / 1_000
        const cut = await drawDashboard(easel, {
          prometheus,
          dashboard: 'kafka-ha-overview.json',
          picture,
          width: 1_600,
          lastS,
        })
        console.log(`${picture}${cut.length === 0 ? '' : `, cut off: ${cut.join('; ')}`}`)
      } finally {
        await monitoring.stop()
      }
    } finally {
      await exporter.stop()
    }
  } finally {
    await cluster.destroy()
  }
}

/** Writes the rules that the manual recommends, so that the picture shows their alerts. */
async function plainRules(directory: string): Promise<string> {
  const { code, stdout, stderr } = await runSubcommand(['rules'])
  if (code !== 0) throw new Error(`no rules: ${stderr}`)
  const file = join(directory, 'plain.rules.yaml')
  writeFileSync(file, stdout)
  return file
}

async function loseTwoBrokers(cluster: Cluster): Promise<void> {
  await sleep(stageMs)
  for (const unit of ['kafka3', 'kafka2'] as const) {
    console.log(`kill ${unit}`)
    await cluster.act('kill', unit)
    await sleep(stageMs)
  }
}

async function fill(cluster: Cluster): Promise<void> {
  for (const topic of topics) await cluster.createTopic(topic)
  await cluster.produce('orders', 0, 100)
  const admin = new Kafka({ brokers: [...cluster.bootstrap], logLevel: logLevel.NOTHING }).admin()
  await admin.connect()
  try {
    const partitions = [{ partition: 0, offset: '100' }]
    await Promise.all(groups.map((groupId) => admin.setOffsets({ groupId, topic: 'orders', partitions })))
  } finally {
    await admin.disconnect()
  }
}

/** The picture ends below the timeline. */
async function photograph(browser: Browser, url: string, path: string): Promise<void> {
  const page = await browser.newPage({ viewport: screens.laptop })
  await page.goto(url)
  const box = await page.locator('#overview').boundingBox()
  if (box === null) throw new Error(`${url} shows no overview`)
  const clip = { x: 0, y: 0, width: screens.laptop.width, height: box.y + box.height }
  await page.screenshot({ path, clip, fullPage: true })
  console.log(`${path}: ${await page.title()}`)
}
