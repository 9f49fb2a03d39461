/** The command line of `npm run trial -- simulate`. */
import { parseArgs } from 'node:util'
import { fromInput, print, wholeNumber } from './command-line.ts'
import { kindOf, kinds, type KindName } from './draws.ts'
import { fixedStories } from './fixed-stories.ts'
import { play } from './play.ts'
import { describeFinding, search } from './search.ts'
import { storyText, type Story } from './story.ts'
import { Tally } from './tally.ts'
import { YesShare } from './yes-share.ts'

const usage = `npm run trial -- simulate [--kind KIND] [--stories N] [--seed S] [--only TEXT] [--no-shrink] [--share]
npm run trial -- simulate [--kind KIND] --trace SEED|NAME|JSON
npm run trial -- simulate --months N   # healthy months; --months 1 --help has their options
npm run trial -- simulate --file-rates N [--seed S]   # the forecast of open files alone, on N brokers

  --stories    how many stories to play (default 100), with the seeds from --seed (default 1) on
  --kind       plays only one kind of story; otherwise each seed draws its kind
  --only       reports only violations whose signature contains TEXT
  --no-shrink  lists the violations without shrinking their stories
  --share      also counts the safe stops that get a yes, and lists why the others do not
  --trace      prints each change in a story: a seed, a name in fixed-stories.ts, or the story itself; may be repeated

In a trace, what is wrong in Kafka stands left of the "|", and the exporter's status and steps right of it.
"kill 1!" is an act. "a-0 3/32 stalled" is a partition, its leader, its ISR, and the outcome of a write.
The act "wait-until-fresh" ends a story as soon as all values are fresh.

Kinds:
${Object.entries(kinds)
  .map(([name, { about }]) => `  ${name.padEnd(13)}${about}`)
  .join('\n')}`

const { values } = fromInput(() =>
  parseArgs({
    options: {
      stories: { type: 'string', default: '100' },
      seed: { type: 'string', default: '1' },
      kind: { type: 'string' },
      share: { type: 'boolean', default: false },
      'no-shrink': { type: 'boolean', default: false },
      only: { type: 'string', default: '' },
      trace: { type: 'string', multiple: true },
      help: { type: 'boolean', default: false },
    },
  }),
)
const kind = fromInput(() => {
  if (values.kind === undefined || values.kind in kinds) return values.kind as KindName | undefined
  throw new Error(`there is no kind "${values.kind}"`)
})

function storyNamed(name: string): Story {
  if (/^\d+$/.test(name)) return kinds[kind ?? kindOf(Number(name))].draw(Number(name))
  const story = name.startsWith('{') ? (JSON.parse(name) as Partial<Story>) : fixedStories[name]
  if (story === undefined) throw new Error(`fixed-stories.ts has no story "${name}"`)
  if (story.setup?.topics === undefined || story.acts === undefined)
    throw new Error('a story needs a setup with topics, and acts')
  return story as Story
}

/** Leaves out a line that differs from the one before only in its times. */
function printChanges(): (line: string) => void {
  let last = ''
  return (line) => {
    const content = line.replaceAll(/\d+ (?:s|min)\b/g, '')
    if (content !== last) print(line)
    last = content
  }
}

async function traceStory(name: string): Promise<number> {
  const story = fromInput(() => storyNamed(name))
  print(storyText(story))
  const violations = await play(story, { trace: printChanges() })
  for (const { signature, second, detail } of violations) print(`\n${signature}\nAt ${second} s: ${detail}`)
  if (violations.length === 0) print('The story has ended without a violation.')
  return violations.length
}

async function searchStories(seed: number, stories: number): Promise<number> {
  const before = process.cpuUsage()
  const share = values.share ? new YesShare() : undefined
  const tally = new Tally()
  const isSelected = ({ signature }: { readonly signature: string }): boolean => signature.includes(values.only)
  const all = await search({
    seed,
    stories,
    kind,
    optionsFor(each) {
      if (each > seed && (each - seed) % 50 === 0) print(`${each - seed} stories are played.`)
      return { sample: (truth, exporter) => share?.sample(truth, exporter, each) }
    },
    onFailure(failed, itsKind, violations) {
      tally.add(violations)
      for (const { signature, second, detail } of violations.filter(isSelected))
        print(`--kind ${itsKind} --trace ${failed}: ${signature}. At ${second} s: ${detail}`)
    },
  })
  const findings = all.filter(isSelected)
  const { user, system } = process.cpuUsage(before)
  for (const finding of findings)
    print(values['no-shrink'] ? `${finding.signature} (stories: ${finding.stories})` : await describeFinding(finding))
  if (share !== undefined) print(share.text)
  print(tally.text)
  const cpuMs = ((user + system) / 1_000 / stories).toFixed(0)
  print(`${stories} stories from seed ${seed}, ${cpuMs} ms of CPU each. Kinds of violation: ${findings.length}.`)
  return findings.length
}

if (values.help) print(usage)
else {
  const { trace } = values
  const [seed, stories] = [wholeNumber('seed', values.seed, 0), wholeNumber('stories', values.stories, 1)]
  let violations = trace === undefined ? await searchStories(seed, stories) : 0
  for (const name of trace ?? []) violations += await traceStory(name)
  process.exitCode = violations === 0 ? 0 : 1
}
