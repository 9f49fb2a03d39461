/** `npm run trial -- scenarios`: how much an operator has to read in the reference test, and how often it changes. */
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { createTestTopic } from '../../clients/test-topic.ts'
import { startCluster } from '../../cluster.ts'
import { mainOf } from '../../exporter/exporter.ts'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { reexecInObserver } from '../../observer.ts'
import { openBrowser } from '../../pictures/browser.ts'
import { components, openDashboardPage } from '../../pictures/dashboards.ts'
import { defaultVersion } from '../../servers/distribution.ts'
import { startSidecar } from '../../exporter/sidecar.ts'
import { chains } from './chains.ts'
import { HEADER } from './figures.ts'
import { play } from './play.ts'

const HELP = `Plays the reference test on Kafka 2.6.0, with a host and a sidecar for each node, a producer and a consumer.
Prints the first line, the chat messages, and each change of the headline and of the first step. It does not judge them.
Needs root, Prometheus, Alertmanager and Chromium. A chain takes about 3 minutes.

  npm run trial -- scenarios [LETTER]... [OPTION]...

  --kraft         Kafka ${defaultVersion('kraft')} with combined controllers, without D and E
  --on-nodes      one exporter runs on node 1, which fails, and one on node 3, which survives. Prometheus scrapes both from
                  outside. Takes no screenshots. Default: G, H and I, held for 100 s
  --checkout DIR  tests another built checkout
  --beside DIR    also runs this built checkout, with the same sidecars. Not for I with 1.5.0, which blocks broker 3
  --hold SECONDS  how long each fault lasts before it is read; default 60
  --resolved      waits until the chat has resolved every alert, up to 4 minutes for each chain
  --pictures      also draws the overview dashboard and the status page, at 1280 and 1600 pixels
  --out DIR       for the texts, reports and screenshots

A letter selects its whole chain. Default: all.
${chains.map(({ name, verb, phases }) => `  ${name.padEnd(4)}${verb} ${Object.values(phases).join(', then ')}`).join('\n')}`

function refuse(message: string): never {
  console.error(`${message}\n\n${HELP}`)
  process.exit(2)
}

function readArguments() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const
  const options = {
    kraft: flag,
    checkout: text,
    beside: text,
    hold: text,
    resolved: flag,
    pictures: flag,
    out: text,
    help: flag,
    'on-nodes': flag,
  }
  try {
    return parseArgs({ options, allowPositionals: true })
  } catch (error) {
    return refuse((error as Error).message)
  }
}

const { values, positionals } = readArguments()
const { kraft = false, resolved = false, 'on-nodes': isOnNodes = false, checkout = '.', beside } = values
// The alert on an exporter that cannot be scraped waits 75 s.
const { hold = isOnNodes ? '100' : '60' } = values
if (values.help === true) {
  console.log(HELP)
  process.exit(0)
}
if (!/^[1-9]\d*$/.test(hold)) refuse('--hold takes a number of seconds')
const playable = chains.filter(({ needsZookeeper }) => !(kraft && needsZookeeper))
if (isOnNodes && beside !== undefined) refuse('--on-nodes takes only one build')
const named = (isOnNodes && positionals.length === 0 ? ['G', 'H'] : positionals).map(
  (letter) => playable.find(({ name }) => name.includes(letter)) ?? refuse(`unknown scenario: ${letter}`),
)
const builds = [{ name: 'tested', checkout: resolve(checkout) }]
if (beside !== undefined) builds.push({ name: 'beside', checkout: resolve(beside) })
const kafka = kraft ? defaultVersion('kraft') : '2.6.0'

exitWithNpm()
// The observer's namespace cannot download them.
if (values.pictures === true) await components()
const code = await reexecInObserver([kafka])
if (code !== undefined) process.exit(code)

const out = values.out ?? evidenceDirectory('scenarios')
const browser = isOnNodes ? undefined : await openBrowser()
const studio = values.pictures === true && browser ? { browser, easel: await openDashboardPage(browser) } : undefined
const cluster = await startCluster({
  kafka,
  mode: kraft ? 'kraft' : 'zookeeper',
  plan: 'namespaces',
  quickStart: true,
  // Each chain begins with the preferred leaders, without a wait of 5 minutes.
  brokerConfig: { 'leader.imbalance.check.interval.seconds': '5' },
})
const table = [...HEADER]
try {
  await createTestTopic(cluster)
  await Promise.all(cluster.brokers.map(({ id }) => startSidecar(cluster, id, [], mainOf(resolve(checkout)))))
  for (const chain of new Set(named.length > 0 ? named : playable)) {
    const settings = { builds, holdMs: Number(hold) * 1_000, awaitsResolved: resolved, isOnNodes, out, browser, studio }
    table.push(...(await play(cluster, chain, settings)))
    writeFileSync(join(out, 'table.md'), `${table.join('\n')}\n`)
  }
} finally {
  await Promise.all([browser?.close(), cluster.destroy()])
}
console.log([...table, '', `Texts and screenshots: ${out}`].join('\n'))
process.exit()
