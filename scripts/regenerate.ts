/** `npm run regenerate`: rewrites every generated and every expected file from the sources. Review the diff afterwards. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { globSync } from 'tinyglobby'

/** The step `recordings` writes the recordings' outputs, without the checks that make their test slow. */
const withSnapshots = globSync('test/**/*.test.ts', { ignore: 'test/suites/recordings/**' }).filter((file) =>
  /\.toMatch\w*Snapshot\(/.test(readFileSync(file, 'utf8')),
)
const isSlow = (file: string): boolean => /\.(?:slow|long)\.test\.ts$/.test(file)

type Command = readonly string[]

const updateSnapshots = (files: readonly string[]): readonly Command[] => [
  ['node_modules/vitest/vitest.mjs', 'run', ...files, '--update'],
  // Vitest does not format the inline snapshots that it writes.
  ['node_modules/prettier/bin/prettier.cjs', '--write', '--log-level=warn', ...files],
]

/** In order: later steps read the rule files that `docs` writes. Each command is a list of arguments for Node. */
const steps: Readonly<Record<string, { readonly about: string; readonly commands: readonly Command[] }>> = {
  docs: { about: "the rule files, the schemas and the manual's tables", commands: [['scripts/docs/main.ts']] },
  dashboards: { about: "the dashboards' JSON", commands: [['dashboards/build.ts']] },
  snapshots: {
    about: 'the golden files and snapshots of the unit tests',
    commands: updateSnapshots(withSnapshots.filter((file) => !isSlow(file))),
  },
  'slow-snapshots': {
    about: 'the snapshots of the slow and long tests; needs promtool and amtool',
    commands: [['scripts/build-first.mjs'], ...updateSnapshots(withSnapshots.filter(isSlow))],
  },
  recordings: { about: "the recordings' outputs", commands: [['test/suites/recordings/main.ts', '--update']] },
}

const wanted = process.argv.slice(2)
if (wanted.some((name) => !Object.hasOwn(steps, name))) {
  console.log('usage: npm run regenerate -- [STEP]...   (by default all)\n')
  for (const [name, { about }] of Object.entries(steps)) console.log(`  ${name.padEnd(16)}${about}`)
  process.exit(wanted.includes('--help') ? 0 : 2)
}

const failed: string[] = []
for (const [name, { about, commands }] of Object.entries(steps)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue
  console.log(`== ${name}: ${about}`)
  const codes = commands.map((args) => spawnSync(process.execPath, args, { stdio: 'inherit' }).status)
  if (codes.some((code) => code !== 0)) failed.push(name)
}
if (failed.length > 0) {
  console.error(`failed: ${failed.join(', ')}`)
  process.exitCode = 1
}
