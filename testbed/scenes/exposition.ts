/** Renders a state as /metrics would, and reads series from the result. */
import { AlertsForRules } from '../../src/outputs/alerts/for-rules.ts'
import { catalogue, type CatalogueOptions } from '../../src/outputs/metrics/catalogue.ts'
import { withoutCollisions } from '../../src/outputs/metrics/constant-labels.ts'
import { labelText } from '../../src/outputs/metrics/label-text.ts'
import { render } from '../../src/outputs/metrics/render.ts'
import { mntrFamilies } from '../../src/outputs/metrics/zookeeper.ts'
import { sources } from '../../src/model/sources.ts'
import type { State } from '../../src/engine/store.ts'
import { parseExposition } from '../drills/exposition.ts'

export const build = { version: '0.1.0', revision: '0123456', node: '20.19.0' }

export const catalogueOptions: CatalogueOptions = {
  wantsTopic: () => true,
  offsetsMaxAgeMs: sources.offsets.pace.maxAgeMs,
  build,
}

/** The exposition, without process metrics. */
export function exposition(
  state: State,
  options: Partial<CatalogueOptions> = {},
  constant: Record<string, string> = {},
): string {
  const forRules = new AlertsForRules('test')
  const all = { ...catalogueOptions, exporterState: () => ({ forRules }), ...options }
  const families = [...catalogue(all), ...mntrFamilies(state)]
  return [...render(withoutCollisions(families, constant), state, labelText(constant))].join('')
}

/** One family's values, keyed by labels in the form `a=1,b=2`. Undefined if the family is absent. */
export function series(text: string, family: string): Record<string, number> | undefined {
  const found = [...parseExposition(text).series.values()].filter(({ name }) => name === family)
  const key = (labels: object): string =>
    Object.entries(labels)
      .map(([name, value]) => `${name}=${String(value)}`)
      .join(',')
  return found.length === 0 ? undefined : Object.fromEntries(found.map(({ labels, value }) => [key(labels), value]))
}

/** The value of a family without labels. Undefined if the family is absent. */
export function value(text: string, family: string): number | undefined {
  return series(text, family)?.['']
}
