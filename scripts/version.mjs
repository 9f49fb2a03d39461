// The version in package.json is the version of the program, the image and the chart.
//   node scripts/version.mjs sync        copies it into Chart.yaml and the Dockerfile; `npm version` runs this
//   node scripts/version.mjs check TAG   fails unless the tag, these two and the changelog have this version
import { readFileSync, writeFileSync } from 'node:fs'

const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
const copies = Object.entries({
  'deploy/helm/kafka-ha-exporter/Chart.yaml': /(?<=^(?:version|appVersion): ).*/gm,
  Dockerfile: /(?<=image\.version=")[^"]*/,
}).map(([path, place]) => {
  const text = readFileSync(path, 'utf8')
  return { path, text, synced: text.replace(place, version) }
})
const [command, tag] = process.argv.slice(2)

if (command === 'sync') {
  for (const { path, synced } of copies) writeFileSync(path, synced)
} else if (command === 'check' && tag !== undefined) {
  const problems = releaseProblems(tag)
  for (const problem of problems) console.error(problem)
  process.exitCode = problems.length === 0 ? 0 : 1
} else {
  console.error('usage: node scripts/version.mjs sync | check TAG')
  process.exitCode = 2
}

function releaseProblems(tag) {
  return [
    tag !== `v${version}` && `The tag is ${tag}, but package.json has ${version}: tag with npm version`,
    ...copies.map(
      ({ path, text, synced }) =>
        text !== synced && `${path} does not have ${version}: run node scripts/version.mjs sync`,
    ),
    changelogProblem(),
  ].filter(Boolean)
}

/** Unreleased entries need a new version, or two different builds would share a version and an image tag. */
function changelogProblem() {
  // A pre-release such as 1.1.0-rc.1 shares the section of its release.
  const heading = `## ${version.replace(/-.*/, '')}`
  const headings = readFileSync('CHANGELOG.md', 'utf8').match(/^## .*/gm) ?? []
  if (!headings.includes(heading)) return `CHANGELOG.md has no section "${heading}"`
  if (headings[0] === heading) return undefined
  return `CHANGELOG.md has "${headings[0]}" above ${version}: name that section after the next version, and run npm version`
}
