/** The trial `mutations` takes long and is run by hand, so this test notices when a change of src/ outdates a plant. */
import { expect, it } from 'vitest'
import { kinds } from './kinds.ts'
import { plantedTexts } from './planting.ts'

it.each(kinds.flatMap(({ plants }) => plants))('the plant $name applies to its file', (plant) => {
  expect(plantedTexts(plant).get(plant.file)).toContain(plant.replace)
})
