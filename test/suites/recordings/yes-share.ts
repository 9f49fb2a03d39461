/**
 * Prints for what share of the time may-stop says yes in the recordings' expected outputs. A recording has no truth about
 * a stop that did not happen, so all questions count.
 *
 *   node test/suites/recordings/yes-share.ts [COMMIT]
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { recordingNames, RECORDINGS } from '../../../testbed/recordings/recording.ts'

/** Seconds, summed over the questions. */
interface Times {
  yes: number
  asked: number
}

function timesIn(timeline: string): Times {
  const times = { yes: 0, asked: 0 }
  const answers = new Map<string, string>()
  let now = 0
  for (const [, at, query = '', answer = ''] of timeline.matchAll(/^(?:@ ([\d.]+) s|may-stop\((\S+)\) = (\w+))/gm)) {
    if (at === undefined) {
      answers.set(query, answer)
      continue
    }
    const seconds = Number(at) - now
    now = Number(at)
    times.asked += seconds * answers.size
    times.yes += seconds * [...answers.values()].filter((each) => each === 'yes').length
  }
  return times
}

function timelineOf(name: string, commit: string | undefined): string {
  if (commit === undefined) return readFileSync(join(RECORDINGS, `${name}.txt`), 'utf8')
  return execFileSync('git', ['show', `${commit}:./${name}.txt`], {
    cwd: RECORDINGS,
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  })
}

function print(name: string, { yes, asked }: Times): void {
  process.stdout.write(
    `${name}: yes for ${yes.toFixed(0)} of ${asked.toFixed(0)} s, ${((100 * yes) / asked).toFixed(1)} %\n`,
  )
}

const total = { yes: 0, asked: 0 }
for (const name of recordingNames()) {
  const times = timesIn(timelineOf(name, process.argv[2]))
  print(name, times)
  total.yes += times.yes
  total.asked += times.asked
}
print('all', total)
