/** A cluster's metric families, as the catalogue declares them. test/suites/compatibility/ guards the released ones. */
import { catalogue } from '../../src/outputs/metrics/catalogue.ts'
import type { Family } from '../../src/outputs/metrics/family.ts'
import { catalogueOptions } from '../../testbed/scenes/exposition.ts'

export const families: readonly Family[] = catalogue(catalogueOptions)

const familiesByName = new Map(families.map((family) => [family.name, family]))

/** Undefined if there is no such family. */
export const typeOf = (name: string): Family['type'] | undefined => familiesByName.get(name)?.type

/** Undefined if there is no such family. */
export function labelsOf(name: string): ReadonlySet<string> | undefined {
  const family = familiesByName.get(name)
  return family && new Set(family.labels)
}
