/**
 * Bundles the simulator with the exporter, because a loader's indirection for each import slows the stories down.
 *
 * SIMULATOR_SRC names the src/ of another checkout to test. If its layout differs, SIMULATOR_ADAPTER names a copy of
 * exporter.ts that fits it.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type Plugin } from 'esbuild'

const here = dirname(fileURLToPath(import.meta.url))

function importingFrom(src: string, text: string): string {
  // Up to 1.1.0, the life cycle of alerts was in incidents/.
  const inLayout = existsSync(join(src, 'alert-lifecycle')) ? text : text.replaceAll('/alert-lifecycle/', '/incidents/')
  return inLayout.replaceAll(/'(?:\.\.\/)+src\//g, `'${resolve(src)}/`)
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
