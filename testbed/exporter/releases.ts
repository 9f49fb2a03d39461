/** Builds an earlier release from the git history. A shallow clone needs `git fetch --unshallow` first. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')
const timeout = 120_000

/** Returns the built checkout, `directory/commit`. It is bundled with this checkout's dependencies. */
export function buildRelease(commit: string, directory: string): string {
  const cwd = join(directory, commit)
  mkdirSync(cwd)
  execFileSync('git', ['archive', `--output=${cwd}.tar`, commit], { cwd: ROOT, timeout })
  execFileSync('tar', ['-xf', `${cwd}.tar`], { cwd, timeout })
  symlinkSync(join(ROOT, 'node_modules'), join(cwd, 'node_modules'))
  execFileSync(process.execPath, ['scripts/build.mjs'], { cwd, timeout, env: { REVISION: commit } })
  return cwd
}
