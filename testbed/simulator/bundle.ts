/**
 * Bundles the simulator with the exporter, because a loader's indirection for each import slows the stories down.
 *
 * SIMULATOR_SRC names the src/ of another checkout to test, through that checkout's exporter.ts. If that file does not
 * fit today's stories, SIMULATOR_ADAPTER names a copy that does.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type Plugin } from 'esbuild'

const here = dirname(fileURLToPath(import.meta.url))

const adapters = /simulator[/\\](consumers[/\\])?exporter\.ts$/

/** An esbuild plugin that loads the adapters of another checkout, because only those fit that checkout's layout. */
const otherSource = (src: string | undefined, copy: string | undefined): Plugin => ({
  name: 'other-source',
  setup(bundler) {
    bundler.onLoad({ filter: adapters }, ({ path }) => {
      if (copy !== undefined && path === join(here, 'exporter.ts')) {
        const text = readFileSync(copy, 'utf8')
        return { contents: src === undefined ? text : importingFrom(src, text), loader: 'ts' }
      }
      if (src === undefined || !path.startsWith(here + sep)) return undefined
      const theirs = resolve(src, '../testbed/simulator', relative(here, path))
      return { contents: readFileSync(theirs, 'utf8'), resolveDir: dirname(theirs), loader: 'ts' }
    })
  },
})

function importingFrom(src: string, text: string): string {
  return text.replaceAll(/'(?:\.\.\/)+src\//g, `'${resolve(src)}/`)
}

/** Writes the bundle of `entry` to `outfile`. A relative entry is in this folder. */
export async function bundle(entry: string, outfile: string): Promise<void> {
  await build({
    entryPoints: [resolve(here, entry)],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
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
