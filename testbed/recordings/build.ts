/** Builds an exporter that records its inputs: this checkout's src/, with hooks.ts in the place of three exports. */
import { cpSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type Plugin } from 'esbuild'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const HOOKS = join(ROOT, 'testbed/recordings/hooks.ts')
/** The module, and its export that hooks.ts replaces. */
const REPLACED = new Map([
  [join(ROOT, 'src/engine/store.ts'), 'Store'],
  [join(ROOT, 'src/server/running-sources.ts'), 'RunningSources'],
  [join(ROOT, 'src/server/cluster.ts'), 'createCluster'],
])
const IMPORTERS = [join(ROOT, 'src/server/cluster.ts'), join(ROOT, 'src/server/fleet.ts')]

/** Afterwards `directory` serves as a built checkout for drills and nights. */
export async function buildRecordingExporter(directory: string): Promise<void> {
  await build({
    entryPoints: [join(ROOT, 'src/main.ts')],
    outdir: join(directory, 'dist'),
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    external: ['kerberos', '@aws-sdk/credential-provider-node'],
    banner: {
      js: "import { createRequire as requireOf } from 'node:module'\nconst require = requireOf(import.meta.url)",
    },
    plugins: [hooks],
  })
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }\n')
  for (const file of ['alerts/kafka-ha.rules.yaml', 'docs/runbooks.md']) cpSync(join(ROOT, file), join(directory, file))
}

const hooks: Plugin = {
  name: 'hooks',
  setup(bundler) {
    const namespace = 'hooked'
    bundler.onResolve({ filter: /^\./ }, ({ path, importer, resolveDir }) => {
      const target = resolve(resolveDir, path)
      return IMPORTERS.includes(importer) && REPLACED.has(target) ? { path: target, namespace } : undefined
    })
    bundler.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `export { ${REPLACED.get(path) ?? ''} } from ${JSON.stringify(HOOKS)}; export * from ${JSON.stringify(path)}`,
      resolveDir: ROOT,
    }))
  },
}
