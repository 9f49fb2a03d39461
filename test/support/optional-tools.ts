/** The programs without which `npm test` skips tests, and the line that reports them. */
import { findProgram, findPrograms } from '../../testbed/monitoring/programs.ts'

/** In CI a test whose program is missing fails instead. */
export const maySkip = process.env['CI'] !== 'true'

export const optionalTools = {
  promtool: { debian: 'prometheus', isMissing: findProgram(['promtool']) === undefined },
  amtool: { debian: 'prometheus-alertmanager', isMissing: findProgram(['amtool']) === undefined },
  Alertmanager: { debian: 'prometheus-alertmanager', isMissing: findPrograms().alertmanager === undefined },
}

/** `forKafka` is the testbed's advice on what to install, if it cannot run a cluster. */
export function skippedLine(tools: typeof optionalTools, forKafka: string | undefined): string {
  const missing = Object.entries(tools).filter(([, { isMissing }]) => isMissing)
  const names = missing.map(([name]) => name).join(', ')
  const packages = [...new Set(missing.map(([, { debian }]) => debian))].join(' ')
  const parts = [
    'the longer suites (npm run suite -- long; contributing/testing.md lists the others)',
    ...(missing.length === 0 ? [] : [`the tests that need ${names} (on Debian: sudo apt install ${packages})`]),
    ...(forKafka === undefined ? [] : [`the drill on a real cluster. ${forKafka}`]),
  ]
  return `npm test skipped ${parts.join('; ')}`
}
