/** `run.ts KIND [NAME [ARGUMENT]...]` runs a task of tasks.ts. Without a name, it lists the tasks of that kind. */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { tasks } from './tasks.ts'

const [kind = '', name = '--help', ...args] = process.argv.slice(2)
const named = new Map(Object.entries(tasks[kind] ?? {}))
const task = named.get(name)

if (task === undefined) {
  if (name !== '--help') console.error(`unknown ${kind}: ${name}`)
  console.log(`usage: npm run ${kind} -- NAME [ARGUMENT]...\n`)
  for (const [key, { about }] of named) console.log(`  ${key.padEnd(17)}${about}`)
  process.exit(name === '--help' ? 0 : 2)
}

if (task.needsBuild) await import(new URL('build-first.mjs', import.meta.url).href)

const [program = '', ...first] = task.command.split(' ')
if (program.endsWith('.ts')) {
  // The file runs in this process, because it cleans up on signals and watches for the exit of npm.
  process.argv = [process.execPath, resolve(program), ...first, ...args]
  await import(pathToFileURL(program).href)
} else {
  process.exitCode = spawnSync('sh', ['-c', `${task.command} "$@"`, 'sh', ...args], { stdio: 'inherit' }).status ?? 1
}
