/** Renders pictures of dashboards with Grafana's own components and data from Prometheus. */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Browser, Page } from 'playwright-core'
import { cacheRoot } from '../servers/distribution.ts'
import { run } from '../helpers/run.ts'

/** These packages take 400 MB and are needed only for pictures, so they are not dependencies of the project. */
const PACKAGES = [
  '@grafana/data@13.2.3',
  '@grafana/schema@13.2.3',
  '@grafana/ui@13.2.2',
  'esbuild@0.28.2',
  'react@18.3.1',
  'react-dom@18.3.1',
  'rxjs@7.8.2',
]
const INSTALL_DEADLINE_MS = 10 * 60_000
const PAGE = fileURLToPath(new URL('dashboard.jsx', import.meta.url))

/** Installs the packages into the cache on first use, and returns their directory. */
export async function components(): Promise<string> {
  const folder = join(cacheRoot(), 'grafana-components-13.2')
  if (existsSync(folder)) return folder
  const unfinished = `${folder}.unfinished-${process.pid}`
  mkdirSync(unfinished, { recursive: true })
  try {
    console.error(`installing Grafana's components, once, into ${folder}`)
    const flags = ['--prefix', unfinished, '--ignore-scripts', '--legacy-peer-deps', '--no-audit', '--no-fund']
    const { code, stderr } = await run('npm', ['install', ...flags, ...PACKAGES], { deadlineMs: INSTALL_DEADLINE_MS })
    if (code !== 0) throw new Error(`npm could not install Grafana's components:\n${stderr}`)
    renameSync(unfinished, folder)
  } finally {
    rmSync(unfinished, { recursive: true, force: true })
  }
  return folder
}

interface Bundler {
  readonly build: (
    options: object,
  ) => Promise<{ readonly outputFiles: readonly { readonly path: string; readonly text: string }[] }>
}

/** Opens a browser page that can render dashboards. */
export async function openDashboardPage(browser: Browser): Promise<Page> {
  const folder = await components()
  const { build } = createRequire(join(folder, 'package.json'))('esbuild') as Bundler
  const { outputFiles } = await build({
    entryPoints: [PAGE],
    bundle: true,
    write: false,
    outdir: folder,
    jsx: 'automatic',
    logLevel: 'error',
    nodePaths: [join(folder, 'node_modules')],
    define: { 'process.env.NODE_ENV': '"production"', global: 'window' },
    loader: { '.svg': 'text', '.woff2': 'dataurl', '.woff': 'dataurl', '.ttf': 'dataurl', '.png': 'dataurl' },
  })
  const text = (extension: string): string => outputFiles.find(({ path }) => path.endsWith(extension))?.text ?? ''
  const page = await browser.newPage()
  const body = '<!doctype html><body style="margin: 0"><main></main>'
  // The components use local storage, which needs an origin. All requests are intercepted, so none reaches the network.
  await page.route('**', (route) => route.fulfill({ contentType: 'text/html', body }))
  await page.exposeFunction('ask', async (url: string) => (await fetch(url)).text())
  await page.goto('http://dashboard.invalid/')
  await page.addStyleTag({ content: text('.css') })
  await page.addScriptTag({ content: text('.js') })
  return page
}

export interface PictureOptions {
  readonly prometheus: string
  /** Name of a file in dashboards/. */
  readonly dashboard: string
  readonly picture: string
  readonly width: number
  /** Seconds that the graphs show, up to this moment. */
  readonly lastS: number
}

/** Saves the picture, and returns the texts that are clipped in it. */
export async function drawDashboard(page: Page, options: PictureOptions): Promise<readonly string[]> {
  const { prometheus, dashboard, picture, width, lastS } = options
  const json = readFileSync(new URL(`../../dashboards/${dashboard}`, import.meta.url), 'utf8')
  const to = Math.floor(Date.now() / 1_000)
  const time = { prometheus, from: to - lastS, to, step: Math.max(5, Math.round(lastS / 400)) }
  await page.setViewportSize({ width, height: 100 })
  await page.evaluate(`draw(${json}, ${width}, ${JSON.stringify(time)})`)
  // Tables and graphs measure themselves before they draw their rows and lines.
  await page.waitForTimeout(1_000)
  await page.screenshot({ path: picture, fullPage: true })
  return page.evaluate<readonly string[]>('cutOff()')
}
