// Builds an archive for Linux machines without Node: the npm package, the Node that runs this script, and a launcher.
//   node scripts/archive.mjs [DIRECTORY]   writes the archive and its checksum there, and prints the archive's path
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { readJson } from './bundled-packages.mjs'

// `exec` lets signals reach the exporter, and `command -p` works with any PATH. The program takes its defaults from
// the name under which Node runs it.
const launcher = `#!/bin/sh
self=$(command -p readlink -f -- "$0") || exit
root=\${self%/*}
export MALLOC_ARENA_MAX="\${MALLOC_ARENA_MAX:-1}"
main=main.js
if [ "\${0##*/}" = kafka_exporter ]; then main=kafka_exporter; fi
exec "$root/node/node" "$root/dist/$main" "$@"
`

const [destination = '.', ...others] = process.argv.slice(2)
if (others.length > 0 || destination.startsWith('-')) fail('usage: node scripts/archive.mjs [DIRECTORY]')
if (process.platform !== 'linux') fail('The archive contains the Node that builds it: build it on Linux.')
if (Object.entries(process.config.variables).some(([key, value]) => key.startsWith('node_shared') && value === true))
  fail(`${process.execPath} needs libraries that other machines lack: use a Node from nodejs.org.`)
// The places of nodejs.org's archives and of NodeSource's packages.
const license = ['LICENSE', 'share/doc/nodejs/LICENSE']
  .map((path) => join(process.execPath, '../..', path))
  .find(existsSync)
if (license === undefined) fail(`${process.execPath} has no licence file: use a Node from nodejs.org.`)

const { name, version } = readJson('package.json')
const folder = `${name}-${version}-linux-${process.arch}`
const archive = resolve(destination, `${folder}.tar.gz`)
const scratch = mkdtempSync(join(tmpdir(), 'archive-'))
try {
  const root = join(scratch, folder)
  mkdirSync(join(root, 'node'), { recursive: true })
  // npm would skip the build if the user has set ignore-scripts.
  run(process.execPath, 'scripts/build.mjs')
  run('npm', 'pack', '--ignore-scripts', '--loglevel=error', `--pack-destination=${scratch}`)
  run('tar', '-xf', join(scratch, `${name}-${version}.tgz`), '-C', root, '--strip-components=1')
  copyFileSync(process.execPath, join(root, 'node/node'))
  copyFileSync(license, join(root, 'node/LICENSE'))
  writeFileSync(join(root, name), launcher, { mode: 0o755 })
  symlinkSync(name, join(root, 'kafka_exporter'))
  symlinkSync('main.js', join(root, 'dist/kafka_exporter'))
  mkdirSync(destination, { recursive: true })
  // When root unpacks the archive, the files keep this owner and these modes.
  run('tar', '-czf', archive, '--owner=0', '--group=0', '--mode=a+rX,go-w', '-C', scratch, folder)
} finally {
  rmSync(scratch, { recursive: true })
}
const checksum = createHash('sha256').update(readFileSync(archive)).digest('hex')
writeFileSync(`${archive}.sha256`, `${checksum}  ${folder}.tar.gz\n`)
process.stdout.write(`${archive}\n`)

function run(program, ...args) {
  execFileSync(program, args, { stdio: ['ignore', 'ignore', 'inherit'], timeout: 5 * 60_000 })
}

function fail(message) {
  console.error(message)
  process.exit(1)
}
