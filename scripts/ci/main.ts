/** The command line of .ci/run, which has the help text. */
import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { runSteps } from './runner.ts'
import { steps, stepsOf, type Step } from './steps.ts'

function refuse(problem: string): never {
  console.error(`${problem}\nSee .ci/run --help.`)
  process.exit(2)
}

function parse() {
  const flag = { type: 'boolean', default: false } as const
  try {
    return parseArgs({
      options: { all: flag, nightly: flag, resume: flag, list: flag, only: { type: 'string', multiple: true } },
    }).values
  } catch (error) {
    refuse(error instanceof Error ? error.message : String(error))
  }
}

function choose({ all, nightly, only }: ReturnType<typeof parse>): readonly Step[] {
  if ([all, nightly, only !== undefined].filter(Boolean).length > 1)
    refuse('give only one of --all, --nightly and --only')
  if (only === undefined) return stepsOf(nightly ? 'nightly' : all ? 'release' : 'gate')
  const names = only.flatMap((list) => list.split(','))
  for (const name of names) if (!steps.some((step) => step.name === name)) refuse(`unknown step "${name}": see --list`)
  return steps.filter(({ name }) => names.includes(name))
}

function prepare(program: string, ...args: readonly string[]): void {
  if (spawnSync(program, args, { stdio: 'inherit', timeout: 20 * 60_000 }).status === 0) return
  console.error(`== FAILED: ${[program, ...args].join(' ')}`)
  process.exit(1)
}

const options = parse()
const chosen = choose(options)
if (options.list) for (const step of steps) console.log(`${step.name.padEnd(24)}${step.in.padEnd(9)}${step.about}`)
else {
  prepare('.ci/install', ...(chosen.some(({ needsRoot }) => needsRoot) ? ['--all'] : []))
  const hasPassed = await runSteps(chosen, {
    resumes: options.resume,
    build: () => prepare('npm', 'run', '--silent', 'build'),
  })
  process.exitCode = hasPassed ? 0 : 1
}
