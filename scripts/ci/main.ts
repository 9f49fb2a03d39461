/** The command line of .ci/run. */
import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { runSteps } from './runner.ts'
import { steps, type Step } from './steps.ts'

const help = `usage: .ci/run [--all | --only NAME[,NAME]...] [--resume]

Without arguments, it runs the gate, which every change has to pass.

  --all        Run every step, as a release needs it. Needs root and micromamba.
  --only NAME  Run these steps. Can be repeated.
  --resume     Leave out the steps that have passed on the same sources.
  --list       Print the steps, and run nothing.

Each step keeps its output and its servers' logs in .ci/results/NAME/.
Exit code: 0 if all chosen steps have passed, 1 if not, 2 for wrong usage.`

function refuse(problem: string): never {
  console.error(`${problem}\n\n${help}`)
  process.exit(2)
}

function parse() {
  const flag = { type: 'boolean', default: false } as const
  try {
    return parseArgs({
      options: { all: flag, resume: flag, list: flag, help: flag, only: { type: 'string', multiple: true } },
    }).values
  } catch (error) {
    refuse(error instanceof Error ? error.message : String(error))
  }
}

function choose({ all, only }: ReturnType<typeof parse>): readonly Step[] {
  if (only === undefined) return steps.filter((step) => all || step.in === 'gate')
  if (all) refuse('give either --all or --only')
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
if (options.help) console.log(help)
else if (options.list) for (const step of steps) console.log(`${step.name.padEnd(24)}${step.in.padEnd(6)}${step.about}`)
else {
  prepare('.ci/install', ...(chosen.some(({ needsRoot }) => needsRoot) ? ['--all'] : []))
  const hasPassed = await runSteps(chosen, {
    resumes: options.resume,
    build: () => prepare('npm', 'run', '--silent', 'build'),
  })
  process.exitCode = hasPassed ? 0 : 1
}
