/** `npm run trial -- overload`: brokers respond to every request seconds late, and the exporter must call them slow. */
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { BUILT, commandOf, mainOf } from '../../exporter/exporter.ts'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { cases } from './cases.ts'
import { play } from './play.ts'

const HELP = `Other clients keep all request handlers busy, so that each request waits 2.5 s and every write still succeeds.
Exits with 1 if the exporter reports a failure, stops reading, or does not report the slow brokers.

  npm run trial -- overload CASE... [OPTION]...

  --canary         the exporter runs the canary
  --kafka VERSION  default: that of the case
  --checkout DIR   tests another built checkout

Cases, by what is overloaded:
${cases.map(({ name, about, kafka }) => `  ${name.padEnd(16)}${about} (Kafka ${kafka})`).join('\n')}`

function refuse(message: string): never {
  console.error(`${message}\n\n${HELP}`)
  process.exit(2)
}

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const
const { values, positionals } = parseArgs({
  options: { canary: flag, kafka: text, checkout: text, help: flag },
  allowPositionals: true,
})
if (values.help === true) {
  console.log(HELP)
  process.exit(0)
}
if (positionals.length === 0) refuse('name a case')
const chosen = positionals.map((word) => cases.find(({ name }) => name === word) ?? refuse(`unknown case: ${word}`))
const command = commandOf(values.checkout === undefined ? BUILT : mainOf(resolve(values.checkout)))

exitWithNpm()
const evidence = evidenceDirectory('overload')
for (const one of chosen) {
  const played = { ...one, kafka: values.kafka ?? one.kafka }
  const directory = join(evidence, played.name)
  const from = performance.now()
  console.log(`${played.name}, Kafka ${played.kafka}. Timeline and logs: ${directory}`)
  const problems = await play({ case: played, command, hasCanary: values.canary === true, directory }).then(
    (findings) => [...findings].map((finding) => `FAILED: ${finding}`),
    (error: unknown) => [`NOT PLAYED: ${String(error)}`],
  )
  for (const problem of problems) console.log(`  ${problem}`)
  if (problems.length > 0) process.exitCode = 1
  console.log(`  ${problems.length > 0 ? 'failed' : 'passed'} in ${Math.round((performance.now() - from) / 1_000)} s`)
}
process.exit()
