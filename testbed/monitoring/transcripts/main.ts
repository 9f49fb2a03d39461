/** `npm run trial -- alerts`: the messages that reach people during an outage, with a real Prometheus and Alertmanager. */
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { evidenceDirectory } from '../../helpers/evidence.ts'
import { STORIES } from './stories.ts'
import { judgeStories, playStories } from './trial.ts'

const HELP = `npm run trial -- alerts [--beside DIR]... [--out DIR] STORY... | stories
npm run trial -- alerts --judge DIR

Plays an outage until up to seven minutes after its repair. Prints and judges the messages that PagerDuty, Slack and a webhook would
show, by each route: the shipped rules, the same with a stock Alertmanager, the direct webhook, and direct alerts. Needs no root.

  --beside DIR  Let this built checkout watch the same cluster. Its result does not change the exit code.
  --out DIR     Where the logs, deliveries and transcripts go. Default: a new temporary directory.
  --judge DIR   Only judge the stories that were saved there.

Stories: ${STORIES.map(({ name }) => name).join(', ')}.

Exit code: 0 if all was as expected, 1 if not, 2 for wrong usage.`

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    beside: { type: 'string', multiple: true, default: [] },
    out: { type: 'string' },
    judge: { type: 'string' },
    help: { type: 'boolean' },
  },
})
if (values.judge !== undefined) process.exit(judgeStories(values.judge) ? 0 : 1)
const stories = STORIES.filter(({ name }) => positionals[0] === 'stories' || positionals.includes(name))
if (values.help === true || stories.length === 0 || stories.length < positionals.length) {
  console.log(HELP)
  process.exit(values.help === true ? 0 : 2)
}
const builds = [join(import.meta.dirname, '../../..'), ...values.beside].map((build) => resolve(build))
const directory = resolve(values.out ?? evidenceDirectory('alerts'))
await playStories(stories, builds, directory)
process.exit(judgeStories(directory, stories) ? 0 : 1)
