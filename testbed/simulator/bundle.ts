/**
 * Bundles the simulator with the exporter, because a loader's indirection for each import slows the stories down.
 *
 * SIMULATOR_SRC names the src/ of another checkout to test. If its exports differ, SIMULATOR_ADAPTER names a copy of
 * exporter.ts that fits it.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type Plugin } from 'esbuild'

const here = dirname(fileURLToPath(import.meta.url))

/** The number of names at the end of two paths that are the same. */
function sharedEnd(path: string, other: string): number {
  const [names, others] = [path.split('/').reverse(), other.split('/').reverse()]
  const first = names.findIndex((name, i) => name !== others[i])
  return first === -1 ? names.length : first
}

/** Files have moved between releases, so each import goes to the file whose path ends most like it. */
function importingFrom(src: string, text: string): string {
  const files = readdirSync(src, { recursive: true, encoding: 'utf8' })
  return text.replaceAll(/'(?:\.\.\/)+src\/([^']+)'/g, (_, path: string) => {
    const [best = path] = files.toSorted((a, b) => sharedEnd(path, b) - sharedEnd(path, a))
    return `'${resolve(src, sharedEnd(path, best) > 0 ? best : path)}'`
  })
}

const otherSource = (src: string | undefined, adapter: string | undefined): Plugin => ({
  name: 'other-source',
  setup(bundler) {
    bundler.onLoad({ filter: /simulator[/\\]exporter\.ts$/ }, ({ path }) => {
      const text = readFileSync(adapter ?? path, 'utf8')
      return { contents: src === undefined ? text : importingFrom(src, text), loader: 'ts' }
    })
    bundler.onLoad({ filter: /consumers[/\\]exporter\.ts$/ }, ({ path }) => {
      if (src === undefined) return undefined
      return { contents: importingFrom(src, readFileSync(path, 'utf8')), loader: 'ts' }
    })
  },
})

/** Writes the bundle of `entry` to `outfile`. A relative entry is in this folder. */
export async function bundle(entry: string, outfile: string): Promise<void> {
  await build({
    entryPoints: [resolve(here, entry)],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    // Bundled CommonJS packages call `require` for Node's modules.
    banner: {
      js: "import { createRequire as requireOf } from 'node:module'; const require = requireOf(import.meta.url)",
    },
    external: ['kerberos', '@aws-sdk/*'],
    plugins: [otherSource(process.env['SIMULATOR_SRC'], process.env['SIMULATOR_ADAPTER'])],
  })
}

/** Runs a file of this folder with this process's arguments and without the TypeScript loader. Returns its exit code. */
export async function runBundled(entry: string, nodeFlags: readonly string[] = []): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), 'simulator-'))
  try {
    const main = join(directory, 'main.mjs')
    await bundle(entry, main)
    // Nearly all objects die young, so a larger young generation saves most collections.
    const args = ['--max-semi-space-size=64', ...nodeFlags, main, ...process.argv.slice(2)]
    return spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1
  } finally {
    rmSync(directory, { recursive: true })
  }
}
