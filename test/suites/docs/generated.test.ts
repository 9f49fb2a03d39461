/** The generated files are committed, so that users need no build and reviews show the changes. */
import { expect, it } from 'vitest'
import { currentText, outputs } from '../../../scripts/docs/outputs.ts'

it.each(Object.entries(outputs))('%s is current', (path, generate) => {
  const current = currentText(path)
  expect(current, `${path} is stale: run \`npm run docs\``).toBe(generate(current))
})
