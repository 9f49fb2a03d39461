/** The command line of `npm run trial -- simulate`. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { Violation } from './checker.ts'
import { searchConsumers, traceConsumers } from './consumers/search.ts'
import { drawStory } from './draw.ts'
import { drawRecurring } from './draw-recurring.ts'
import { drawRestart } from './draw-restarts.ts'
import { drawStarts } from './draw-starts.ts'
import { drawTurns } from './draw-turns.ts'
import { fixedStories } from './fixed-stories.ts'
import { drawLife } from './life.ts'
import { play } from './play.ts'
import { describeFinding, search } from './search.ts'
import { storyText, type Story } from './story.ts'
import { Tally } from './tally.ts'
import { varied } from './variations.ts'
import { YesShare } from './yes-share.ts'

const usage = `npm run trial -- simulate [--operations|--turns|--starts|--restarts|--recurring] [--stories N] [--seed S] [--exact] [--no-shrink] [--save DIR] [--only TEXT] [--share]
npm run trial -- simulate [--operations|--turns|--starts|--restarts|--recurring] --trace SEED|NAME|FILE
npm run trial -- simulate --consumers [--stories N] [--seed S] [--only TEXT] [--trace SEED]

  --consumers  a seed draws a consuming application, which a calm and a disturbed exporter watch
  --operations a seed draws the planned work of a cluster's life, from its first start
  --turns      a seed draws a short story of competing turns, turns just after a fault, and failing logins
  --starts     a seed draws restarts that fail, second processes and missed log lines
  --restarts   a seed draws a story in which the exporter restarts with its state file
  --recurring  a seed draws a fault that comes and goes with a random period, or work that resembles one
  --varied     varies every story, and not half of them: small clusters, failed starts, restarts of the exporter
  --plain      varies no story
  --share      also counts the safe stops that get a yes, and lists why the others do not
  --stories    how many stories to play (default 1000), with the seeds from --seed (default 1) on
  --exact      makes every poll and every check also in quiet times, which is slower
  --no-shrink  lists the violations without their stories
  --save       prints each failing seed at once, and writes its story to DIR/SEED.json
  --only       reports only violations whose signature contains TEXT
  --trace      prints each second of a story: a seed, a name in fixed-stories.ts, or a JSON file; may be repeated`

const print = (text: string): void => void process.stdout.write(`${text}\n`)

const { values } = parseArgs({
  options: {
    stories: { type: 'string', default: '1000' },
    seed: { type: 'string', default: '1' },
    operations: { type: 'boolean', default: false },
    consumers: { type: 'boolean', default: false },
    turns: { type: 'boolean', default: false },
    starts: { type: 'boolean', default: false },
    restarts: { type: 'boolean', default: false },
    recurring: { type: 'boolean', default: false },
    plain: { type: 'boolean', default: false },
    varied: { type: 'boolean', default: false },
    share: { type: 'boolean', default: false },
    exact: { type: 'boolean', default: false },
    'no-shrink': { type: 'boolean', default: false },
    save: { type: 'string' },
    only: { type: 'string', default: '' },
    trace: { type: 'string', multiple: true },
    help: { type: 'boolean', default: false },
  },
})

const drawPlain = values.operations ? drawLife : values.turns ? drawTurns : values.starts ? drawStarts : drawStory
const drawUnvaried = values.restarts ? drawRestart : values.recurring ? drawRecurring : undefined
const draw = drawUnvaried ?? (values.plain ? drawPlain : varied(drawPlain, values.varied))

async function traceStory(name: string): Promise<number> {
  if (values.consumers) return traceConsumers(Number(name), print)
  const known = /^\d+$/.test(name) ? draw(Number(name)) : fixedStories[name]
  const story = known ?? (JSON.parse(readFileSync(name, 'utf8')) as Story)
  print(storyText(story))
  const violations = await play(story, { trace: print })
  for (const { signature, second, detail } of violations) print(`\n${signature}\nAt ${second} s: ${detail}`)
  return violations.length
}

async function searchConsumerStories(seed: number, stories: number): Promise<number> {
  const before = process.cpuUsage()
  const { findings, failingStories } = await searchConsumers(seed, stories, values.only)
  const { user, system } = process.cpuUsage(before)
  findings.forEach(print)
  const cpuMs = ((user + system) / 1_000 / stories).toFixed(1)
  print(`${stories} stories from seed ${seed}, ${cpuMs} ms of CPU each. Stories with a violation: ${failingStories}.`)
  return findings.length
}

function saveStory(directory: string, seed: number, story: Story, violations: readonly Violation[]): void {
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, `${seed}.json`), `${storyText(story)}\n`)
  for (const { signature, second, detail } of violations) print(`Seed ${seed}, ${signature}. At ${second} s: ${detail}`)
}

async function searchStories(seed: number, stories: number): Promise<number> {
  if (values.consumers) return searchConsumerStories(seed, stories)
  const before = process.cpuUsage()
  const share = values.share ? new YesShare() : undefined
  const tally = new Tally()
  const isSelected = ({ signature }: Pick<Violation, 'signature'>): boolean => signature.includes(values.only)
  const onFailure = (failed: number, story: Story, violations: readonly Violation[]): void => {
    const selected = violations.filter(isSelected)
    tally.add(violations)
    if (values.save !== undefined && selected.length > 0) saveStory(values.save, failed, story, selected)
  }
  const findings = (await search(seed, stories, values.exact, draw, share, onFailure)).filter(isSelected)
  const { user, system } = process.cpuUsage(before)
  for (const finding of findings) {
    const line = `${finding.signature} (stories: ${finding.stories}, first seed: ${finding.seed})\n  ${finding.text}`
    print(values['no-shrink'] ? line : await describeFinding(finding))
  }
  if (share !== undefined) print(share.text)
  print(tally.text)
  const cpuMs = ((user + system) / 1_000 / stories).toFixed(1)
  print(`${stories} stories from seed ${seed}, ${cpuMs} ms of CPU each. Kinds of violation: ${findings.length}.`)
  return findings.length
}

const lacksSeed = values.consumers && values.trace?.some((name) => !/^\d+$/.test(name)) === true

if (values.help || lacksSeed || !/^\d+$/.test(values.seed) || !/^[1-9]\d*$/.test(values.stories)) {
  print(usage)
  process.exitCode = values.help ? 0 : 2
} else {
  const { trace, seed, stories } = values
  let violations = trace === undefined ? await searchStories(Number(seed), Number(stories)) : 0
  for (const name of trace ?? []) violations += await traceStory(name)
  process.exitCode = violations === 0 ? 0 : 1
}
