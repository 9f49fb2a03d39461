/** The command line of `npm run trial -- simulate`. */
import { parseArgs } from 'node:util'
import { kindOf, kinds, type KindName } from './draws.ts'
import { fixedStories } from './fixed-stories.ts'
import { play } from './play.ts'
import { describeFinding, search } from './search.ts'
import { storyText, type Story } from './story.ts'
import { Tally } from './tally.ts'
import { YesShare } from './yes-share.ts'

const usage = `npm run trial -- simulate [--kind KIND] [--stories N] [--seed S] [--only TEXT] [--no-shrink] [--share]
npm run trial -- simulate [--kind KIND] --trace SEED|NAME|JSON

  --stories    how many stories to play (default 100), with the seeds from --seed (default 1) on
  --kind       plays only one kind of story; otherwise each seed draws its kind
  --only       reports only violations whose signature contains TEXT
  --no-shrink  lists the violations without shrinking their stories
  --share      also counts the safe stops that get a yes, and lists why the others do not
  --trace      prints each change in a story: a seed, a name in fixed-stories.ts, or the story itself; may be repeated

Kinds:
${Object.entries(kinds)
  .map(([name, { about }]) => `  ${name.padEnd(13)}${about}`)
  .join('\n')}`

const print = (text: string): void => void process.stdout.write(`${text}\n`)

const { values } = parseArgs({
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
})
const kind = values.kind as KindName | undefined

function storyNamed(name: string): Story | undefined {
  if (/^\d+$/.test(name)) return kinds[kind ?? kindOf(Number(name))].draw(Number(name))
  return name.startsWith('{') ? (JSON.parse(name) as Story) : fixedStories[name]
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
  const story = storyNamed(name)
  if (story === undefined) throw new Error(`fixed-stories.ts has no story "${name}"`)
  print(storyText(story))
  const violations = await play(story, { trace: printChanges() })
  for (const { signature, second, detail } of violations) print(`\n${signature}\nAt ${second} s: ${detail}`)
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
    optionsFor: (each) => ({ sample: (truth, exporter) => share?.sample(truth, exporter, each) }),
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

const isValid = (kind === undefined || kind in kinds) && /^\d+$/.test(values.seed) && /^[1-9]\d*$/.test(values.stories)

if (values.help || !isValid) {
  print(usage)
  process.exitCode = values.help ? 0 : 2
} else {
  const { trace, seed, stories } = values
  let violations = trace === undefined ? await searchStories(Number(seed), Number(stories)) : 0
  for (const name of trace ?? []) violations += await traceStory(name)
  process.exitCode = violations === 0 ? 0 : 1
}
