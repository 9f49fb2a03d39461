// Summarises vitest's JSON reports at the end of .ci/run, because a long log may be cut to its tail. A skipped test
// counts as a failure. So does a missing report, because vitest exits with 0 when it is interrupted.
import { existsSync, readFileSync } from 'node:fs'
import { relative } from 'node:path'

const reports = process.argv.slice(2)
const missing = reports.filter((report) => !existsSync(report))
const files = reports
  .filter((report) => !missing.includes(report))
  .flatMap((report) => JSON.parse(readFileSync(report, 'utf8')).testResults)

const countOf = (tests, ...wanted) => tests.filter(({ status }) => wanted.includes(status)).length
const skipped = (tests) => tests.length - countOf(tests, 'passed', 'failed')

const secondsOf = ({ startTime, endTime }) => (endTime - startTime) / 1000
console.log('The ten slowest files:')
for (const file of files.toSorted((a, b) => secondsOf(b) - secondsOf(a)).slice(0, 10))
  console.log(`${secondsOf(file).toFixed(0).padStart(5)} s  ${relative(process.cwd(), file.name)}`)

if (missing.length > 0) console.log(`no report ${missing.join(', ')}`)
for (const { name, message, assertionResults: tests } of files) {
  const file = relative(process.cwd(), name)
  if (message || skipped(tests) > 0) console.log(`FAILED ${file}: ${message || 'not all tests ran'}`)
  for (const { fullName, status, failureMessages, meta } of tests) {
    if (meta?.retried !== undefined) console.log([`TRIED TWICE ${file}: ${fullName}`, ...meta.retried].join('\n  '))
    if (status !== 'failed') continue
    console.log(`FAILED ${file}: ${fullName}`)
    const projectLines = failureMessages[0]?.split('\n').filter((line) => !line.includes('node_modules')) ?? []
    console.log(projectLines.slice(0, 12).join('\n'))
  }
}
const all = files.flatMap(({ assertionResults }) => assertionResults)
const [passed, failed] = [countOf(all, 'passed'), countOf(all, 'failed')]
console.log(`${passed} passed, ${failed} failed, ${skipped(all)} skipped`)
const hasPassed = missing.length === 0 && failed === 0 && passed > 0 && skipped(all) === 0
if (!hasPassed || files.some(({ message }) => message)) process.exitCode = 1
