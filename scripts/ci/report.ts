/** Judges vitest's JSON report. The exit code is not enough: it is also 0 if tests were skipped or interrupted. */
import { readFileSync } from 'node:fs'
import { relative } from 'node:path'

interface TestFile {
  readonly name: string
  /** An error outside the file's tests. */
  readonly message: string
  readonly assertionResults: readonly {
    readonly fullName: string
    readonly status: string
    readonly failureMessages?: readonly string[]
  }[]
}

export interface TestReport {
  readonly passed: number
  readonly failures: readonly string[]
  /** Whether a test itself failed. If none did, only the step's output explains the failure, such as that of a hook. */
  readonly hasFailedTest?: boolean
}

const maxMessageLines = 12

export function readReport(path: string): TestReport {
  let files: readonly TestFile[]
  try {
    files = (JSON.parse(readFileSync(path, 'utf8')) as { readonly testResults: typeof files }).testResults
  } catch {
    return { passed: 0, failures: ['vitest wrote no report'] }
  }
  const failures: string[] = []
  let passed = 0
  for (const { name, message, assertionResults } of files) {
    // A step may have run in the copy of in-copy.sh, which is gone by now.
    const file = relative(process.cwd(), name).replace(/^.*\/My Projects \(1\)\/kafka-ha-exporter\//, '')
    if (message !== '') failures.push(`${file}: ${message}`)
    for (const { fullName, status, failureMessages: [failure = ''] = [] } of assertionResults) {
      const lines = failure.split('\n').filter((line) => line !== '' && !line.includes('node_modules'))
      if (status === 'passed') passed++
      else failures.push([`${status}: ${file}: ${fullName}`, ...lines.slice(0, maxMessageLines)].join('\n  '))
    }
  }
  const hasFailedTest = files.some((file) => file.assertionResults.some(({ status }) => status === 'failed'))
  return { passed, hasFailedTest, failures: passed + failures.length === 0 ? ['no test ran'] : failures }
}
