import { expect, it } from 'vitest'
import { optionalTools, skippedLine } from './optional-tools.ts'

const without = (...names: readonly string[]): typeof optionalTools => {
  const tools = structuredClone(optionalTools)
  for (const [name, tool] of Object.entries(tools)) tool.isMissing = names.includes(name)
  return tools
}

it.each<readonly [why: string, missing: readonly string[], forKafka: string | undefined, ending: RegExp]>([
  ['only the longer suites if nothing is missing', [], undefined, /\(npm run suite -- long[^()]*\)$/],
  ['a missing tool and its package', ['promtool'], undefined, /need promtool \(.* install prometheus\)$/],
  [
    'a package once',
    ['amtool', 'Alertmanager'],
    undefined,
    /amtool, Alertmanager .*install prometheus-alertmanager\)$/,
  ],
  ['what the drill needs', ['promtool'], 'Install Java', /promtool.*; the drill on a real cluster\. Install Java$/],
])('the last line of npm test names %s', (_, missing, forKafka, ending) => {
  expect(skippedLine(without(...missing), forKafka)).toMatch(ending)
})
