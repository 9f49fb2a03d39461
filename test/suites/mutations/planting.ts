/** Applies a plant's edits to source text. The checkout is never changed. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Plugin } from 'esbuild'
import type { Plant } from './plants.ts'

export const root = join(import.meta.dirname, '../../..')

/** File -> its text with the bug. Throws if the plant no longer applies. */
export function plantedTexts(plant: Plant): ReadonlyMap<string, string> {
  const texts = new Map<string, string>()
  for (const { file, find, replace } of [plant, ...(plant.also ?? [])]) {
    const parts = (texts.get(file) ?? readFileSync(join(root, file), 'utf8')).split(find)
    if (parts.length !== 2) throw new Error(`"${plant.name}": ${file} has this text ${parts.length - 1} times: ${find}`)
    texts.set(file, parts.join(replace))
  }
  return texts
}

/** Plants the bug in a bundle. */
export function planting(plant: Plant): Plugin {
  const texts = new Map([...plantedTexts(plant)].map(([file, text]) => [join(root, file), text]))
  return {
    name: 'planting',
    setup(bundler) {
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = texts.get(path)
        return contents === undefined ? undefined : { contents, loader: 'ts' }
      })
    },
  }
}
