/**
 * Keeps the exposition valid for any --kafka.labels. A constant label keeps its name and value on every series. If a
 * family has a label of the same name, the family's label becomes `exported_NAME`, which is how Prometheus resolves a
 * conflict with a target label.
 */
import type { Columns, Family, Row } from './family.ts'
import { labelText } from './label-text.ts'
import { LabelColumn } from './labels.ts'

export type Labels = Readonly<Record<string, string>>

/** A label name that is used both by some families and as a constant label. */
export interface Collision {
  readonly label: string
  readonly renamedTo: string
  readonly families: readonly string[]
  /** Describes the impact of the collision and how to fix it. */
  readonly todo: string
}

/** The labels whose values the shipped rules filter on. They use other labels only for display or grouping. */
const selectedByRules = ['alertname', 'agreement', 'log_origin']

/** Matches one `name="value"` including the whole value, so that text inside a value is never mistaken for a name. */
const labelPair = /(\w+)(="(?:[^"\\]|\\.)*")/gs
const sampleLine = /^([\w:]+)(?:\{(.*)\})? (\S+)$/s

/** Families without a collision are returned unchanged, and so cost nothing extra to render. */
export function withoutCollisions(families: readonly Family[], constant: Labels): readonly Family[] {
  return families.map((family) => (collides(family, constant) ? withRenamedLabels(family, constant) : family))
}

export function collisionsOf(families: readonly Family[], constant: Labels): readonly Collision[] {
  return Object.keys(constant).flatMap((label) => {
    const names = families.filter(({ labels }) => labels.includes(label)).map(({ name }) => name)
    if (names.length === 0) return []
    const effect = selectedByRules.includes(label)
      ? 'with this name, the shipped alert rules that select by it never fire'
      : `alert rules and dashboards that read ${label} would get the constant value`
    const todo = `give the constant label another name: ${effect}`
    return [{ label, renamedTo: exposedName(label, constant), families: names, todo }]
  })
}

/** Adds the constant labels to a line that prom-client has rendered. Comment lines are returned unchanged. */
export function withConstantLabels(line: string, constant: Labels): string {
  if (Object.keys(constant).length === 0) return line
  const [, name, labels = '', value] = sampleLine.exec(line) ?? []
  if (name === undefined || value === undefined) return line
  const pairs = [labelText(constant), renameIn(labels, constant)].filter((text) => text !== '').join(',')
  return pairs === '' ? line : `${name}{${pairs}} ${value}`
}

function collides({ labels }: Family, constant: Labels): boolean {
  return labels.some((label) => Object.hasOwn(constant, label))
}

/**
 * The name under which a family's label is exposed. Adds the prefix `exported_` until the name differs from every
 * constant label. The result cannot collide with a family's own labels, because none has that prefix.
 */
function exposedName(label: string, constant: Labels): string {
  let name = label
  while (Object.hasOwn(constant, name)) name = `exported_${name}`
  return name
}

function renameIn(text: string, constant: Labels): string {
  return text.replaceAll(labelPair, (_, name: string, rest: string) => `${exposedName(name, constant)}${rest}`)
}

function withRenamedLabels(family: Family, constant: Labels): Family {
  // Keep each renamed label column for as long as its original exists. A column caches its encoded text, so creating a
  // new one for each scrape would lose that cache.
  const renamedColumns = new WeakMap<LabelColumn, LabelColumn>()
  const renameColumns = ({ labels, value }: Columns): Columns => {
    const renamed =
      renamedColumns.get(labels) ??
      new LabelColumn(labels.length, (row) => {
        const text = labels.text(row)
        return text === undefined ? undefined : renameIn(text, constant)
      })
    renamedColumns.set(labels, renamed)
    return { labels: renamed, value }
  }
  return {
    ...family,
    labels: family.labels.map((label) => exposedName(label, constant)),
    *rows(state): Iterable<Row> {
      for (const row of family.rows(state)) yield { ...row, labels: renameIn(row.labels, constant) }
    },
    ...(family.columns !== undefined && {
      columns(state) {
        const columns = family.columns?.(state)
        return columns && renameColumns(columns)
      },
    }),
  }
}
