/** Identifies the sources on which a step has passed: every file that git does not ignore, committed or not. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { lstatSync, readFileSync, readlinkSync } from 'node:fs'

export interface Fingerprints {
  readonly withManual: string
  readonly withoutManual: string
}

/** Whether the file belongs to the manual. The runbook counts as a source instead, because the exporter serves it. */
const isManual = (path: string): boolean =>
  /^(docs\/|contributing\/|[^/]+\.md$)|\/README\.md$/.test(path) && path !== 'docs/runbooks.md'

/** The fingerprints of the working tree. Undefined outside a git checkout, where nothing can be resumed. */
export function fingerprints(of: 'content' | 'times'): Fingerprints | undefined {
  const { status, stdout } = spawnSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
    timeout: 60_000,
  })
  if (status !== 0 || stdout === '') return undefined
  const [withManual, withoutManual] = [createHash('sha256'), createHash('sha256')]
  for (const path of stdout.split('\0').sort()) {
    const stats = lstatSync(path, { throwIfNoEntry: false })
    if (stats === undefined || stats.isDirectory()) continue
    const read = (): string | Buffer => (stats.isSymbolicLink() ? readlinkSync(path) : readFileSync(path))
    const content = of === 'times' ? String(stats.mtimeMs) : read()
    for (const hash of isManual(path) ? [withManual] : [withManual, withoutManual])
      hash.update(`${path}\0${stats.mode}\0${content.length}\0`).update(content)
  }
  return {
    withManual: withManual.update(process.version).digest('hex'),
    withoutManual: withoutManual.update(process.version).digest('hex'),
  }
}
