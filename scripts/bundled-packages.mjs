// Describes the npm packages whose code is in dist/: their licence notices, and a CycloneDX bill of materials (SBOM).
// Both come from esbuild's list of inputs, so they leave out the build and test tools in package.json.
import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The property of CycloneDX's npm taxonomy for a package's place below node_modules. */
export const pathProperty = 'cdx:npm:package:path'

export const readJson = (path) => JSON.parse(readFileSync(path, 'utf8'))

/** The directory of the package that a file belongs to; '' for the project's own files. */
const directoryOf = (file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? ''

/**
 * The packages that contribute code to dist/. `path` is the package's key in package-lock.json, which differs from
 * `directory` if node_modules is a symbolic link.
 */
export function bundledPackages({ outputs }) {
  const files = Object.values(outputs).flatMap(({ inputs }) => Object.keys(inputs))
  const directories = [...new Set(files.map(directoryOf))].filter((directory) => directory !== '')
  return directories.sort().map((directory) => {
    const { name, version, license } = readJson(join(directory, 'package.json'))
    return { name, version, license, directory, path: directory.slice(directory.indexOf('node_modules/')) }
  })
}

/** The licences of bundled packages require that their notices ship with every copy. */
export function licenseNotices(packages) {
  const texts = packages.map(({ name, version, license, directory }) => {
    const files = licenseFiles(directory)
    // Some packages of the AWS SDK are published without the licence file of their common repository.
    if (files.length === 0 && name.startsWith('@aws-sdk/') && license === 'Apache-2.0')
      files.push(...licenseFiles('node_modules/@aws-sdk/core'))
    if (files.length === 0) throw new Error(`${directory} has no licence: dist/ must not include it`)
    const text = files.map((file) => readFileSync(file, 'utf8').trim()).join('\n\n')
    return `${name} ${version} (${license})\n\n${text}\n`
  })
  return ['The files in this directory include code from the following packages.\n', ...texts].join(
    `\n${'-'.repeat(80)}\n\n`,
  )
}

function licenseFiles(directory) {
  return readdirSync(directory)
    .filter((file) => /^(licen[cs]e|copying|notice)/i.test(file))
    .map((file) => join(directory, file))
}

/** A CycloneDX 1.5 document. It has no timestamp and no random part, so equal inputs give equal bytes. */
export function billOfMaterials({ project, lock, metafile, packages }) {
  const components = new Map()
  for (const bundled of packages) {
    // npm may install one version in several places. That is one component with several paths.
    const component = components.get(purlOf(bundled)) ?? {
      ...componentOf('library', bundled),
      hashes: hashesOf(bundled, lock),
      properties: [],
    }
    component.properties.push({ name: pathProperty, value: bundled.path })
    components.set(component.purl, component)
  }
  const content = {
    metadata: { lifecycles: [{ phase: 'build' }], component: componentOf('application', project) },
    components: [...components.values()],
    dependencies: dependencyGraph(project, packages, metafile),
  }
  return {
    $schema: 'http://cyclonedx.org/schema/bom-1.5.schema.json',
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    serialNumber: `urn:uuid:${uuidOf(JSON.stringify(content))}`,
    version: 1,
    ...content,
  }
}

const purlOf = ({ name, version }) => `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`

function componentOf(type, { name, version, license }) {
  if (typeof license !== 'string') throw new Error(`${name} declares no licence: dist/ must not include it`)
  const purl = purlOf({ name, version })
  const licenses = [/^[\w.-]+$/.test(license) ? { license: { id: license } } : { expression: license }]
  return { type, 'bom-ref': purl, name, version, licenses, purl }
}

/** The hash of the package's tarball, if the lock file describes the installed version. */
function hashesOf({ path, version }, lock) {
  const locked = lock.packages[path]
  const base64 = locked?.version === version ? /\bsha512-(\S+)/.exec(locked.integrity ?? '')?.[1] : undefined
  return base64 === undefined ? [] : [{ alg: 'SHA-512', content: Buffer.from(base64, 'base64').toString('hex') }]
}

/** Which bundled package imports which. */
function dependencyGraph(project, packages, { inputs }) {
  const purls = new Map([['', purlOf(project)], ...packages.map((bundled) => [bundled.directory, purlOf(bundled)])])
  const graph = new Map([...purls.values()].map((purl) => [purl, new Set()]))
  for (const [file, { imports }] of Object.entries(inputs)) {
    const importer = purls.get(directoryOf(file))
    // Node's built-in modules have no directory either, and must not count as the project.
    const imported = imports
      .filter(({ path }) => directoryOf(path) !== '')
      .map(({ path }) => purls.get(directoryOf(path)))
    for (const purl of imported) if (purl !== undefined && purl !== importer) graph.get(importer)?.add(purl)
  }
  return [...graph].map(([ref, dependsOn]) => ({ ref, dependsOn: [...dependsOn].sort() }))
}

/** A name-based UUID (version 5) in the URL namespace of RFC 4122. */
function uuidOf(name) {
  const namespace = Buffer.from('6ba7b8119dad11d180b400c04fd430c8', 'hex')
  const bytes = createHash('sha1').update(namespace).update(name).digest().subarray(0, 16)
  bytes[6] = (bytes[6] & 0x0f) | 0x50
  bytes[8] = (bytes[8] & 0x3f) | 0x80
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
