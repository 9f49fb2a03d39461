/** The trial `mutations` takes long and is run by hand, so this test notices when a change of src/ outdates a plant. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as plants from './plants.ts'

it.each(Object.values(plants).flat())('the text of the plant $name occurs once in its file', ({ file, find }) => {
  expect(readFileSync(file, 'utf8').split(find).length - 1, `${file}: ${find}`).toBe(1)
})
