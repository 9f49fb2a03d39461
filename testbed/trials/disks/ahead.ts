/**
 * One disk fills up, and must page in time for the steps to prevent the crash. At the same time five others only look
 * as if they did, and must not page.
 */
import { appendFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RiskList } from '../../../src/outputs/web/api/risks.ts'
import type { Exporter } from '../../exporter/exporter.ts'
import { firingAlertsIn } from '../../exporter/firing-alerts.ts'
import { commandsOf, MB, MIN_NOTICE_SECONDS, PAGE, pause, statusOf, type Site } from './site.ts'

const FLOOD_RATE = 150_000
const SECONDS = 720
const BURST_AT = 420
/** Longer than the shortest trend that can page. */
const OTHER_PROGRAM_FILLS_FOR = 480
const SAMPLE_EVERY = 5

/** Broker id -> what happens on its disk, and how much is free at the start. */
const disks = {
  1: { about: 'a flood', free: 180 * MB },
  2: { about: 'retention frees space in steps', free: 140 * MB },
  3: { about: 'a reassignment that fits', free: 100 * MB },
  4: { about: 'nearly full and steady', free: 2 * MB },
  5: { about: 'a burst that ends with a third of the disk free', free: 90 * MB },
  6: { about: 'another program writes for 8 minutes, and removes its file', free: 230 * MB },
}

async function prepare(site: Site): Promise<void> {
  const { cluster } = site
  const retention = { 'retention.bytes': String(5 * MB), 'segment.bytes': String(1024 ** 2) }
  await Promise.all([
    cluster.createTopic({ name: 'flood', replicaAssignment: '1' }),
    cluster.createTopic({ name: 'rolling', replicaAssignment: '2', config: retention }),
    cluster.createTopic({ name: 'moved', replicaAssignment: '4' }),
    cluster.createTopic({ name: 'burst', replicaAssignment: '5' }),
  ])
  await Promise.all([site.write('rolling', 10 * MB), site.write('moved', 60 * MB)])
  for (const [id, { free }] of Object.entries(disks)) await site.leave(Number(id), free)
  const plan = join(cluster.directory, 'plan.json')
  writeFileSync(plan, JSON.stringify({ version: 1, partitions: [{ topic: 'moved', partition: 0, replicas: [4, 3] }] }))
  const reassign = `kafka-reassign-partitions.sh --bootstrap-server ${cluster.bootstrap.join()}`
  await site.shell([`${reassign} --reassignment-json-file '${plan}' --execute --throttle 130000`])
  site.startWriter('flood', FLOOD_RATE)
  site.startWriter('rolling', 100_000)
}

export async function ahead(site: Site): Promise<void> {
  await prepare(site)
  const exporter = await site.launch('ahead')
  try {
    await watch(site, exporter)
  } finally {
    site.stopWriters()
    await exporter.stop()
  }
}

async function watch(site: Site, exporter: Exporter): Promise<void> {
  const startedAt = performance.now()
  const ballast = site.disk(6).ballastOf(site.cluster)
  const [paged, said] = [new Set<string>(), new Map<string, string>()]
  const free = new Map(Object.keys(disks).map((id) => [id, [] as number[]]))
  let [hasBurst, isEmptied] = [false, false]
  let followed: { free: number; undo: string | undefined } | undefined
  for (let second = 0; second < SECONDS; second = (performance.now() - startedAt) / 1_000) {
    await pause(SAMPLE_EVERY)
    const burst = Math.round(site.freeBytes(5) - site.disk(5).totalBytes(site.cluster) / 3)
    if (second >= BURST_AT && !hasBurst) hasBurst = await site.write('burst', burst)
    if (second >= OTHER_PROGRAM_FILLS_FOR && !isEmptied) rmSync(ballast)
    isEmptied = second >= OTHER_PROGRAM_FILLS_FOR
    appendFileSync(ballast, Buffer.alloc(140_000 * SAMPLE_EVERY))
    for (const [id, samples] of free) samples.push(site.freeBytes(Number(id)))

    const { forecasts } = (await exporter.json('/api/v1/risks')) as RiskList
    for (const id of free.keys()) {
      const { severity = 'nothing', text = '' } = forecasts.find(({ subject }) => subject['broker'] === id) ?? {}
      if (severity !== (said.get(id) ?? 'nothing')) site.print(`broker ${id}: ${severity}. ${text}`)
      if (severity === 'critical') paged.add(id)
      said.set(id, severity)
    }
    const pages = firingAlertsIn(await exporter.text('/metrics')).filter(({ name }) => name === PAGE)
    if (followed === undefined && pages.some(({ labels }) => labels['broker'] === '1')) {
      const notice = Math.round(site.freeBytes(1) / FLOOD_RATE)
      site.check(`${PAGE} fires 10 minutes before the disk is full`, notice >= MIN_NOTICE_SECONDS, `${notice} s`)
      const steps = (await statusOf(exporter)).nextSteps.filter(({ targets }) =>
        ['flood', '1'].includes(targets.join()),
      )
      site.check('the first step limits the writer', steps[0]?.action === 'limit_writes')
      // So little room that only the command can save the broker.
      await site.follow(steps, MB)
      followed = { free: site.freeBytes(1), undo: steps[0] && commandsOf(steps[0])[1] }
    }
  }

  for (const [id, { about }] of Object.entries(disks)) {
    const megabytes = (free.get(id) ?? []).filter((_, i) => i % 6 === 0).map((bytes) => Math.round(bytes / MB))
    site.check(
      `${about} ${id === '1' ? 'pages' : 'does not page'}`,
      paged.has(id) === (id === '1'),
      `MB free: ${megabytes.join(' ')}`,
    )
  }
  const hasStopped = followed !== undefined && followed.free - site.freeBytes(1) < MB
  site.check('the command has stopped the growth, although the producer goes on', hasStopped && site.isRunning(1))
  site.check('the forecast has ended', said.get('1') === 'nothing')
  site.stopWriters()
  await site.shell([followed?.undo ?? 'true'])
  site.check('the second command lets records in again', await site.write('flood', 100_000))
}
