import { describe, expect, it } from 'vitest'
import type { Family } from '../../../src/outputs/metrics/family.ts'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { families } from '../../support/families.ts'
import { exposition } from '../../../testbed/scenes/exposition.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'

const line = ({ name, type, labels }: Pick<Family, 'name' | 'type' | 'labels'>): string =>
  [name, type, ...labels].join(' ')
const declared = families.map(line)

describe('the catalogue', () => {
  it('has each family once', () => {
    const names = families.map(({ name }) => name)
    expect(names).toEqual([...new Set(names)])
  })

  it.each(families.map((family) => [family.name, family] as const))(
    '%s: name and labels are Prometheus names',
    (name, family) => {
      expect(name).toMatch(/^[a-z][a-z0-9_]*$/)
      expect(name.endsWith('_total')).toBe(family.type === 'counter')
      for (const label of family.labels) expect(label).toMatch(/^[a-z][a-z0-9_]*$/)
      expect(new Set(family.labels).size).toBe(family.labels.length)
    },
  )

  it.each(families.map(({ name, help }) => [name, help]))(
    '%s has a help text that says how to aggregate exporters',
    (_, help) => {
      expect(help.length).toBeGreaterThan(20)
      expect(help).toMatch(/Aggregate exporters with (max|min|sum)\.|Do not aggregate exporters\./)
    },
  )
})

/** Families that are present from the start of the process, in any outage. */
const always = [
  'kafka_ha_source_up',
  'kafka_ha_source_last_success_timestamp_seconds',
  'kafka_ha_source_max_age_seconds',
  'kafka_ha_leader_changes_total',
  'kafka_ha_isr_shrinks_total',
  'kafka_ha_isr_expands_total',
  'kafka_ha_requests_total',
  'kafka_ha_series_omitted',
  'kafka_ha_exporter_build_info',
]
/** Families that are present after the first liveness poll, which takes seconds at most. */
const sinceTheFirstPoll = ['kafka_ha_cluster_reachable', 'kafka_ha_controller_up', 'kafka_ha_controller_changes_total']
const sinceTheFirstTopology = [
  'kafka_ha_broker_up',
  'kafka_ha_broker_expected',
  'kafka_ha_unreachable_leader_partitions',
  'kafka_ha_unavailable_partitions',
  'kafka_ha_unreachable_isr_partitions',
]

describe.each(Object.entries(scenes))('the exposition of %s', (name, scene) => {
  const { types, series } = parseExposition(exposition(scene().state))

  it('has the declared labels in every series', () => {
    const shown = [...series.values()].map(({ family, labels }) => {
      const type = types.get(family)
      const names = Object.keys(labels).filter((label) => type !== 'histogram' || label !== 'le')
      return line({ name: family, type: type === 'counter' || type === 'histogram' ? type : 'gauge', labels: names })
    })
    // The series of a local log file have no label `log_origin`, so that label is optional.
    expect(
      [...new Set(shown)].filter((each) => !declared.includes(each) && !declared.includes(`${each} log_origin`)),
    ).toEqual([])
  })

  it('has the families that are always present', () => {
    const later = [...sinceTheFirstPoll, ...sinceTheFirstTopology]
    const isFirst = name === 'before-anything'
    expect([...always, ...(isFirst ? [] : later)].filter((family) => !types.has(family))).toEqual([])
    if (isFirst) expect(later.filter((family) => types.has(family))).toEqual([])
  })

  it('has no NaN and nothing infinite', () => {
    expect([...series].filter(([, { value }]) => !Number.isFinite(value))).toEqual([])
  })
})
