/** `npm run pictures`: the pictures of the README, the status page in every scene, and every dashboard in an outage. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { dashboards } from '../../dashboards/all.ts'
import { modeOf } from '../cluster.ts'
import { startSite } from '../monitoring/site.ts'
import type { Mode, Unit } from '../types.ts'
import { openBrowser } from './browser.ts'
import { drawDashboard, openDashboardPage } from './dashboards.ts'
import { drawFleetPicture } from './fleet.ts'
import { drawReadmePictures } from './readme.ts'
import { drawScenes } from './scenes.ts'

const HELP = `npm run pictures -- [readme] | fleet | dashboards DIRECTORY [--kafka VERSION] [--kraft]
npm run pictures -- scenes DIRECTORY [--only REGEX]

Needs Chromium (on the PATH, or set CHROMIUM), and except for fleet and scenes also Java, Prometheus, and 400 MB for Grafana's components.

  readme        docs/pictures/: the status page and the overview dashboard, two of three real brokers killed (default)
  fleet         docs/pictures/: the fleet page with five simulated clusters
  scenes        the status page of simulated clusters: calm, maintenance, crashes, a hung disk, a total outage, a lost
                quorum and afterwards, with 3 and 100 brokers, and fleets, on a laptop and a phone, light and dark
  dashboards    each dashboard at 1600 and 1100 pixels: healthy, with one and two brokers killed, without a
                quorum, and after the recovery`

const pictures = fileURLToPath(new URL('../../docs/pictures/', import.meta.url))

interface Stage {
  readonly name: string
  readonly acts: readonly (readonly ['kill' | 'start', Unit])[]
  /** The time for alerts to fire or resolve, and for graphs to show the change. */
  readonly waitS: number
}

/** The stages of the outage. */
function stagesOf(mode: Mode): readonly Stage[] {
  const unit = mode === 'zookeeper' ? 'zk' : 'controller'
  const kill = (...units: readonly Unit[]): Stage['acts'] => units.map((target) => ['kill', target])
  const start = (...units: readonly Unit[]): Stage['acts'] => units.map((target) => ['start', target])
  return [
    { name: 'healthy', acts: [], waitS: 60 },
    { name: 'one-broker', acts: kill('kafka3'), waitS: 120 },
    { name: 'two-brokers', acts: kill('kafka2'), waitS: 90 },
    { name: 'no-quorum', acts: [...start('kafka2', 'kafka3'), ...kill(`${unit}1`, `${unit}2`)], waitS: 120 },
    { name: 'after', acts: start(`${unit}1`, `${unit}2`), waitS: 240 },
  ]
}

/** Breaks a real cluster stage by stage, and calls back at the end of each stage. */
async function through(
  stages: readonly Stage[],
  { kafka, mode }: { readonly kafka: string; readonly mode: Mode },
  onStage: (stage: Stage, prometheus: string, lastS: number) => Promise<void>,
): Promise<void> {
  const controllers = mode === 'kraft' ? 'separate' : undefined
  const sessionTimeoutMs = mode === 'kraft' ? 9_000 : 18_000
  const site = await startSite(
    { kafka, mode, controllers, plan: 'loopback', sessionTimeoutMs, whitelist: 'default' },
    5,
  )
  const began = Date.now()
  try {
    for (const stage of stages) {
      console.log(`${stage.name}: ${stage.acts.map((act) => act.join(' ')).join(', ') || 'no fault'}, ${stage.waitS} s`)
      for (const [verb, unit] of stage.acts) await site.cluster.act(verb, unit)
      await sleep(stage.waitS * 1_000)
      await onStage(stage, site.monitoring.prometheus, Math.ceil((Date.now() - began) / 1_000))
    }
  } finally {
    await site.destroy()
  }
}

async function main(argv: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: {
      kafka: { type: 'string', default: '3.9.1' },
      kraft: { type: 'boolean', default: false },
      only: { type: 'string', default: '' },
      help: { type: 'boolean', default: false },
    },
  })
  const [what = 'readme', folder] = positionals
  if (
    values.help ||
    !['readme', 'fleet', 'scenes', 'dashboards'].includes(what) ||
    ['scenes', 'dashboards'].includes(what) !== (folder !== undefined)
  ) {
    console.log(HELP)
    return values.help ? 0 : 2
  }
  const browser = await openBrowser()
  try {
    const { kafka } = values
    const kind = { kafka, mode: modeOf({ kafka, ...(values.kraft && { mode: 'kraft' }) }) }
    if (folder !== undefined) mkdirSync(folder, { recursive: true })
    if (what === 'scenes' && folder !== undefined) {
      await drawScenes(browser, folder, new RegExp(values.only))
      return 0
    }
    if (what === 'fleet') {
      await drawFleetPicture(browser, pictures)
      return 0
    }
    if (folder === undefined) {
      await drawReadmePictures(browser, kind, pictures)
      return 0
    }
    const easel = await openDashboardPage(browser)
    await through(stagesOf(kind.mode), kind, async ({ name }, prometheus, lastS) => {
      for (const dashboard of dashboards().keys()) {
        for (const width of [1_600, 1_100]) {
          const picture = join(folder, `${dashboard.replace(/^kafka-ha-|\.json$/g, '')}-${name}-${width}.png`)
          const cut = await drawDashboard(easel, { prometheus, dashboard, picture, width, lastS })
          console.log(`${picture}${cut.length === 0 ? '' : `, cut off: ${cut.join('; ')}`}`)
        }
      }
    })
    return 0
  } finally {
    await browser.close()
  }
}

process.exit(await main(process.argv.slice(2)))
