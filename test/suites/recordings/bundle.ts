/** Loads product.ts with its src/ as one bundle, which runs much faster than modules that a loader has transformed. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compileFunction } from 'node:vm'
import { build } from 'esbuild'
import type { StartExporter } from './exporter.ts'

export const thisCheckout = fileURLToPath(new URL('../../..', import.meta.url))
const adapter = 'test/suites/recordings/product.ts'

/** Writes the bundle of a checkout, and its source map, into `directory`. Returns the bundle's path. */
export async function bundleProduct(checkout: string, directory: string): Promise<string> {
  const outfile = join(directory, 'product.cjs')
  await build({
    entryPoints: [join(checkout, adapter)],
    outfile,
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node26',
    nodePaths: [join(thisCheckout, 'node_modules')],
    external: ['kerberos', '@aws-sdk/credential-provider-node'],
    define: { 'import.meta.url': JSON.stringify(import.meta.url) },
    // Coverage must also count the code that nothing calls.
    treeShaking: false,
    sourcemap: 'linked',
    sourcesContent: false,
    logLevel: 'error',
  })
  return outfile
}

/** Compiles the bundle here, so that it loads its external packages from this checkout. */
export function loadProduct(bundle: string): StartExporter {
  const loaded = { exports: {} }
  const run = compileFunction(readFileSync(bundle, 'utf8'), ['module', 'require'], { filename: bundle })
  Reflect.apply(run, undefined, [loaded, createRequire(import.meta.url)])
  return (loaded.exports as { startExporter: StartExporter }).startExporter
}

/** Bundles and loads this checkout. */
export async function importProduct(): Promise<StartExporter> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'kafka-ha-replay-'))
  return loadProduct(await bundleProduct(thisCheckout, directory.path))
}

/** Unpacks the files of a commit that its bundle needs. */
export function unpackCommit(commit: string, directory: string): void {
  const archive = ['archive', commit, 'src', 'testbed/exporter', adapter]
  const input = execFileSync('git', archive, { cwd: thisCheckout, maxBuffer: 2 ** 28 })
  mkdirSync(directory, { recursive: true })
  execFileSync('tar', ['-x', '-C', directory], { input })
}
