/** Loads product.ts with its src/ as one bundle, which runs much faster than modules that a loader has transformed. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { compileFunction } from 'node:vm'
import { build } from 'esbuild'
import { optimizeLater } from '../../../testbed/helpers/v8-flags.ts'
import type { StartExporter } from './exporter.ts'

export const thisCheckout = fileURLToPath(new URL('../../..', import.meta.url))
/** Up to 1.2.0, product.ts had this path. Its imports are relative, so it has to stay there. */
const formerAdapter = 'test/recordings/product.ts'
const adapters = ['test/suites/recordings/product.ts', formerAdapter]

const adapterIn = (checkout: string): string | undefined =>
  adapters.map((path) => join(checkout, path)).find((path) => existsSync(path))

/** Writes the bundle of a checkout, and its source map, into `directory`. Returns the bundle's path. */
export async function bundleProduct(checkout: string, directory: string): Promise<string> {
  const outfile = join(directory, 'product.cjs')
  await build({
    entryPoints: [adapterIn(checkout) ?? checkout],
    outfile,
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node20.19',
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

/** Compiles the bundle here, because tsx would transform a file that is imported, and so shift its coverage. */
export function loadProduct(bundle: string): StartExporter {
  for (const flag of optimizeLater) setFlagsFromString(flag)
  const loaded = { exports: {} }
  const run = compileFunction(readFileSync(bundle, 'utf8'), ['module', 'require'], { filename: bundle })
  Reflect.apply(run, undefined, [loaded, createRequire(import.meta.url)])
  return (loaded.exports as { startExporter: StartExporter }).startExporter
}

/** Unpacks a commit's src/ and product.ts. A commit from before the replay gets the first product.ts there was. */
export function unpackCommit(commit: string, directory: string): void {
  const git = (...args: string[]): Buffer => execFileSync('git', args, { cwd: thisCheckout, maxBuffer: 2 ** 28 })
  const paths = git('ls-tree', '--name-only', commit, 'src', 'testbed/exporter', ...adapters)
    .toString()
    .trim()
    .split('\n')
  mkdirSync(join(directory, dirname(formerAdapter)), { recursive: true })
  execFileSync('tar', ['-x', '-C', directory], { input: git('archive', commit, ...paths) })
  if (adapterIn(directory) !== undefined) return
  const first = git('log', '--format=%H', '--diff-filter=A', '--', formerAdapter).toString().trim().split('\n').at(-1)
  writeFileSync(join(directory, formerAdapter), git('show', `${first ?? ''}:${formerAdapter}`))
}
