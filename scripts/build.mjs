// Bundles src/ and its dependencies into dist/, so that the program needs no node_modules. Lazily imported modules
// become separate files. Runs as `npm run build` and as npm's `prepare` script (install in a checkout, `npm pack`,
// install from git). REVISION overrides the git commit, for builds without a checkout.
import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { billOfMaterials, bundledPackages, licenseNotices, readJson } from './bundled-packages.mjs'

const { build } = await import('esbuild').catch(stopWithoutEsbuild)
const project = readJson('package.json')
const { version, peerDependencies } = project
const options = {
  entryNames: '[name]',
  outdir: 'dist',
  bundle: true,
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node26',
  // A lazily imported CommonJS module loses its named exports, and the AWS SDK imports its providers lazily.
  mainFields: ['module', 'main'],
  define: {
    'process.env.BUILT_VERSION': JSON.stringify(version),
    'process.env.BUILT_REVISION': JSON.stringify(process.env.REVISION ?? gitRevision()),
    // This notice is about later releases of the SDK, and would put plain text into a JSON log.
    'process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED': '"true"',
  },
  // Optional peer dependencies are not bundled. Users who need them install them next to the exporter.
  external: Object.keys(peerDependencies),
  plugins: [requireBuiltIns(), omitLegacyCharsets()],
  // Bundled CommonJS packages load Node's built-in modules with `require`, which an ES module lacks.
  banner: {
    js: "import { createRequire as requireOf } from 'node:module'\nconst require = requireOf(import.meta.url)",
  },
  // V8 keeps the source text in memory. Names stay as they are, for stack traces and profiles.
  minifyWhitespace: true,
  lineLimit: 200,
  sourcemap: 'linked',
  sourcesContent: false,
  legalComments: 'none',
  metafile: true,
}
const commands = await build({
  ...options,
  // The Dockerfile, the chart and bcrypt.ts refer to these output files by name.
  entryPoints: ['src/main.ts', 'src/commands/cli/healthcheck.ts', 'src/outputs/web/http/bcrypt-thread.js'],
  inject: ['scripts/source-lines.mjs'],
  plugins: [...options.plugins, leaveOutExporter()],
})
// esbuild makes a file for each set of commands that share code, and each file takes Node a millisecond or two. Bundled
// together with the other commands, the exporter would load more than 50 files before it listens.
const exporter = await build({ ...options, entryPoints: ['src/commands/cli/exporter.ts'] })
const metafile = {
  inputs: { ...commands.metafile.inputs, ...exporter.metafile.inputs },
  outputs: { ...commands.metafile.outputs, ...exporter.metafile.outputs },
}
chmodSync('dist/main.js', 0o755)
for (const path of Object.keys(exporter.metafile.outputs)) if (path.endsWith('.js')) escapeNonAscii(path)

const packages = bundledPackages(metafile)
const sbom = billOfMaterials({ project, lock: readJson('package-lock.json'), metafile, packages })
const documents = {
  'third-party-licenses.txt': licenseNotices(packages),
  'sbom.cdx.json': `${JSON.stringify(sbom, undefined, 2)}\n`,
}
for (const [name, text] of Object.entries(documents)) writeFileSync(join('dist', name), text)

// Delete stale files last, so that dist/ stays usable during the build and after a failed build.
const made = [...Object.keys(documents), ...Object.keys(metafile.outputs).map((path) => basename(path))]
for (const name of readdirSync('dist')) if (!made.includes(name)) rmSync(join('dist', name), { recursive: true })

/** esbuild is missing after `npm ci --omit=dev`. That install runs `prepare` and must still succeed. */
function stopWithoutEsbuild() {
  const { npm_command: command, npm_config_global: isGlobal, npm_lifecycle_event: script } = process.env
  const isBuilt = existsSync('dist/main.js')
  console.error(`esbuild is not installed: dist/ ${isBuilt ? 'stays as it is' : 'is not built'} (npm ci installs it)`)
  // A global install from a git URL has no dev dependencies. Fail, or npm would install a package without the program.
  const isEmpty = !isBuilt && isGlobal === 'true'
  if (isEmpty)
    console.error(
      'To install from git: npm pack --allow-git=all git+URL && npm install --global ./kafka-ha-exporter-*.tgz',
    )
  process.exit(script === 'prepare' && !isEmpty && (isBuilt || command !== 'pack') ? 0 : 1)
}

function leaveOutExporter() {
  return {
    name: 'leave-out-exporter',
    setup: ({ onResolve }) =>
      onResolve({ filter: /\/cli\/exporter\.ts$/ }, () => ({ path: './exporter.js', external: true })),
  }
}

/**
 * Loads Node's own modules with `require`. An `import` evaluates every lazy export: importing
 * `node:http` loads `WebSocket` and with it the whole of undici. The suffix makes a stub for each importer's name,
 * because one that all share would become one more file to load.
 */
function requireBuiltIns() {
  const namespace = 'built-in'
  return {
    name: 'require-built-ins',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^node:/ }, ({ path, kind, importer }) =>
        kind === 'import-statement' ? { path, namespace, suffix: `?${basename(importer)}` } : undefined,
      )
      onLoad({ filter: /^node:/, namespace }, ({ path }) => ({ contents: `module.exports = require('${path}')` }))
    },
  }
}

/** Express brings half a megabyte of tables for charsets such as Big5. Its JSON parser accepts only Unicode. */
function omitLegacyCharsets() {
  const filter = /iconv-lite[\\/]encodings[\\/](dbcs-data|sbcs-data-generated)\.js$/
  return {
    name: 'omit-legacy-charsets',
    setup: ({ onLoad }) => onLoad({ filter }, () => ({ contents: 'module.exports = {}' })),
  }
}

/**
 * One character outside ASCII doubles the memory that the text of a file takes. esbuild leaves such characters
 * in regular expressions and tagged templates, where an escape means the same, except with `String.raw`.
 */
function escapeNonAscii(path) {
  const escape = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  writeFileSync(path, readFileSync(path, 'utf8').replace(/[\u0080-\uffff]/g, escape))
}

function gitRevision() {
  try {
    const output = { stdio: ['ignore', 'pipe', 'ignore'], encoding: 'utf8' }
    return execFileSync('git', ['rev-parse', '--short=12', 'HEAD'], output).trim()
  } catch {
    return ''
  }
}
