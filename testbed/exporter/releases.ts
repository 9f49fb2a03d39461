/** Builds an earlier release from the git history. A shallow clone needs `git fetch --unshallow` first. */
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')
const timeout = 600_000

/** The commit of release 2.0.0. After each release, set this to that release's commit. */
export const PREVIOUS_RELEASE = '54bd901'

/** Unpacks the commit's sources into `directory/commit`, and returns that path. */
function unpackRelease(commit: string, directory: string): string {
  const cwd = join(directory, commit)
  mkdirSync(cwd)
  execFileSync('git', ['archive', `--output=${cwd}.tar`, commit], { cwd: ROOT, timeout })
  execFileSync('tar', ['-xf', `${cwd}.tar`], { cwd, timeout })
  return cwd
}

/** Returns the built checkout, `directory/commit`. It gets its own dependencies, because today's can lack one. */
export function buildRelease(commit: string, directory: string): string {
  const cwd = unpackRelease(commit, directory)
  execFileSync('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd, timeout })
  execFileSync(process.execPath, ['scripts/build.mjs'], { cwd, timeout, env: { REVISION: commit } })
  return cwd
}
