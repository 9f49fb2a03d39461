import { expect, it } from 'vitest'
import { markup } from '../../../../src/model/text/html.ts'
import { sentence } from '../../../../src/outputs/report/sentence.ts'

it.each([
  ['Run `ls <dir>`, then `df -h`.', 'Run <code>ls &lt;dir&gt;</code>, then <code>df -h</code>.'],
  ['Groups a`b and c`d are stuck.', 'Groups a`b and c`d are stuck.'],
])('shows commands as code, and keeps other backticks: %s', (text, html) => {
  expect(markup`${sentence(text)}`.toString()).toBe(html)
})
