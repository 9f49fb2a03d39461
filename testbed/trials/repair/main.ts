/** `npm run trial -- repair`: following the steps repairs a cluster that has the reference test's settings. */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { createTestTopic } from '../../clients/test-topic.ts'
import { startCluster } from '../../cluster.ts'
import { commandOf, mainOf } from '../../exporter/exporter.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { reexecInObserver } from '../../observer.ts'
import { defaultVersion } from '../../servers/distribution.ts'
import { cases } from './cases.ts'
import { startConsumer } from './consumer.ts'
import { play } from './play.ts'

const HELP = `Breaks Kafka 2.6.0 under traffic. An operator then follows each step as soon as it appears.
Fails on a failed start, a lost record or a harmful step. Needs root. A case takes one or two minutes.

  npm run trial -- repair [CASE]... [--kraft] [--checkout DIR]

  --kraft         Kafka ${defaultVersion('kraft')} with combined controllers, and only the power cuts
  --checkout DIR  tests another built checkout

${cases.map(({ name, title, exporterRestarts }) => `  ${name.padEnd(16)}${title}${exporterRestarts ? `; the exporter restarts ${exporterRestarts}` : ''}`).join('\n')}`

const { values, positionals } = parseArgs({
  options: { kraft: { type: 'boolean' }, checkout: { type: 'string', default: '.' }, help: { type: 'boolean' } },
  allowPositionals: true,
})
const playable = cases.filter(({ needsZookeeper }) => !(values.kraft && needsZookeeper))
if (values.help === true || positionals.some((given) => playable.every(({ name }) => name !== given))) {
  console.log(HELP)
  process.exit(values.help === true ? 0 : 2)
}
const kafka = values.kraft === true ? defaultVersion('kraft') : '2.6.0'
const command = commandOf(mainOf(resolve(values.checkout)))

exitWithNpm()
const code = await reexecInObserver([kafka])
if (code !== undefined) process.exit(code)

const cluster = await startCluster({ kafka, plan: 'namespaces', quickStart: true })
const rows = ['| case | repaired after | failed starts | lost records |', '|-|-|-|-|']
try {
  await createTestTopic(cluster)
  const stopConsumer = await startConsumer(cluster)
  await stopConsumer()
  for (const each of playable.filter(({ name }) => positionals.length === 0 || positionals.includes(name))) {
    console.log(`\n${each.name}: ${each.title}`)
    const { seconds, failedStarts, acknowledged, lost, repeatedErrors } = await play(cluster, each, command)
    for (const complaint of repeatedErrors) console.log(`FAILED: ${complaint}`)
    if (failedStarts + lost + repeatedErrors.length > 0) process.exitCode = 1
    rows.push(`| ${each.name} | ${Math.round(seconds)} s | ${failedStarts} | ${lost} of ${acknowledged} |`)
  }
} finally {
  console.log(['', ...rows].join('\n'))
  await cluster.destroy()
}
process.exit()
