/** Binds a bundle to the simulated world. The exporter's source stays as it is shipped. */
import { join } from 'node:path'
import type { Plugin } from 'esbuild'

/** Node's modules through which the exporter reaches the network, the time or files -> their replacements. */
const replacements: Readonly<Record<string, string>> = {
  'node:net': 'net.ts',
  'node:dns': 'dns.ts',
  'node:timers/promises': 'timers.ts',
  'node:perf_hooks': 'machine.ts',
  'node:os': 'machine.ts',
  'node:fs': 'fs.ts',
  'node:fs/promises': 'fs.ts',
}

/** The files that live in the world. Libraries and the simulator's command line keep Node's modules. */
const inWorld = /[/\\](?:src|simulator[/\\]wire(?![/\\]platform))[/\\]/

export const onWire: Plugin = {
  name: 'on-wire',
  setup(bundler) {
    bundler.initialOptions.inject = [join(import.meta.dirname, 'globals.ts')]
    bundler.onResolve({ filter: /^node:/ }, ({ path, importer }) => {
      const file = replacements[path]
      const isReplaced = file !== undefined && inWorld.test(importer) && !importer.includes('node_modules')
      return isReplaced ? { path: join(import.meta.dirname, file) } : undefined
    })
  },
}
