/** The command line of `npm run trial -- drains`. */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { z } from 'zod'
import { Plane } from '../plane.ts'
import type { Outcome, Violation } from './play.ts'
import { outcomeText, playSeries } from './series.ts'

const help = `Plays random sequences of drains and mishaps against two replicas of the chart, on a real Kubernetes control plane.
Exits with 1 if a drain hangs, or if an eviction takes a partition below its min ISR (contributing/drills.md).

  npm run trial -- drains [OPTIONS]

  --seed N             the first seed, default 1
  --sequences N        default 50
  --worlds N           how many sequences run side by side, default 4
  --brokers N          default 3
  --advertise WHAT     name (default) or address
  --failure-policy P   Fail or Ignore; default: Fail for odd seeds, Ignore for even seeds
  --checkout DIR       test the chart and dist/ of another built checkout
  --verbose            also print the timelines of sequences that pass

KEEP_TESTBED=1 keeps the logs of all pods.`

const atLeast = (min: number) => z.coerce.number().int().min(min)
const schema = z.object({
  seed: atLeast(0).default(1),
  sequences: atLeast(1).default(50),
  worlds: atLeast(1).default(4),
  brokers: atLeast(3).default(3),
  advertise: z.enum(['name', 'address']).default('name'),
  'failure-policy': z.enum(['Fail', 'Ignore']).optional(),
  checkout: z.string().optional(),
})
const withValue = Object.fromEntries(Object.keys(schema.shape).map((name) => [name, { type: 'string' } as const]))
const { values } = parseArgs({ options: { ...withValue, verbose: { type: 'boolean' }, help: { type: 'boolean' } } })
const parsed = schema.safeParse(values)

if (values.help === true) console.log(help)
else if (parsed.success) await main(parsed.data)
else {
  console.error(z.prettifyError(parsed.error))
  process.exitCode = 2
}

async function main({
  seed,
  sequences,
  checkout,
  'failure-policy': failurePolicy,
  ...shape
}: z.infer<typeof schema>): Promise<void> {
  const seeds = Array.from({ length: sequences }, (_, index) => seed + index)
  const install = checkout === undefined ? {} : { checkout: resolve(checkout) }
  const plane = await Plane.start()
  console.log(`logs: ${plane.directory}/logs`)
  const outcomes = await playSeries(plane, { ...shape, seeds, failurePolicy, install }, (outcome) =>
    console.log(outcomeText(outcome, values.verbose)),
  )
  await plane.stop()
  const sum = (count: (outcome: Outcome) => number) => outcomes.reduce((total, outcome) => total + count(outcome), 0)
  const having = (kind: Violation['kind']) =>
    `${sum(({ violations }) => Number(violations.some((found) => found.kind === kind)))} ${kind}`
  const evictions = (result: keyof Outcome['evictions']) => `${sum((outcome) => outcome.evictions[result])} ${result}`
  console.log(
    `${outcomes.length} sequences in ${Math.round(process.uptime())} s: ${having('unsafe')}, ${having('unheard')}, ${having('hung')}, ${having('stuck')}`,
  )
  console.log(`evictions of brokers: ${evictions('allowed')}, ${evictions('refused')}, ${evictions('failed')}`)
  console.log(`allowed with no replica's answer, under Ignore: ${sum(({ failedOpen }) => failedOpen)}`)
  console.log(`drains that exited with an error and were run again: ${sum(({ reruns }) => reruns)}`)
  if (sum(({ violations }) => violations.length) > 0) process.exitCode = 1
}
