/** `npm run trial -- faults`: one real case for each kind of fault that no drill plays. */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { exitWithNpm } from '../../helpers/parent.ts'
import { cases, type Case } from './cases.ts'
import { play } from './play.ts'

const named = new Map<string, Case>(Object.entries(cases))

const HELP = `Plays a fault on broker 2 of a real cluster. Exits with 1 unless exactly the expected alerts fire, in their order, and
the status is OK with fresh offsets after the repair. Each case takes 2 to 6 minutes.

  npm run trial -- faults CASE... [--kafka VERSION]

${[...named].map(([name, { about }]) => `  ${name.padEnd(18)}${about}`).join('\n')}`

const { values, positionals } = parseArgs({
  options: { kafka: { type: 'string', default: '4.4.0' }, help: { type: 'boolean' } },
  allowPositionals: true,
})
if (positionals.length === 0 || positionals.some((name) => !named.has(name))) {
  console.log(HELP)
  process.exit(values.help === true ? 0 : 2)
}

exitWithNpm()
const evidence = evidenceDirectory('faults')
for (const [name, played] of named) {
  if (!positionals.includes(name)) continue
  console.log(`${name}, Kafka ${values.kafka}. Timeline and log: ${join(evidence, name)}`)
  const problems = await play(played, values.kafka, join(evidence, name)).then(
    (findings) => findings.map((finding) => `FAILED: ${finding}`),
    (error: unknown) => [`NOT PLAYED: ${String(error)}`],
  )
  console.log((problems.length === 0 ? ['passed'] : problems).map((line) => `  ${line}`).join('\n'))
  if (problems.length > 0) process.exitCode = 1
}
process.exit()
