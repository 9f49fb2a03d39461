import { describe, expect, it } from 'vitest'
import { histogram } from '../../../src/outputs/metrics/family.ts'
import { render } from '../../../src/outputs/metrics/render.ts'
import { emptyHistogram, observe } from '../../../src/model/helpers/histogram.ts'
import { promtool } from '../../support/promtool.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const took = observe(observe(emptyHistogram([0.5, 10]), [0.2, 0.5, 3]), [11, 10])
const { state } = new TestStore()
const page = (labels: string, constant = ''): string =>
  [...render([histogram('took_seconds', 'How long it took.', [], () => [[labels, took]])], state, constant)].join('')

it('counts each value in every bucket whose bound it does not exceed', () => {
  expect(page('')).toBe(
    `# HELP took_seconds How long it took.
# TYPE took_seconds histogram
took_seconds_bucket{le="0.5"} 2
took_seconds_bucket{le="10"} 4
took_seconds_bucket{le="+Inf"} 5
took_seconds_sum 24.7
took_seconds_count 5
`,
  )
})

it('has its labels, and the constant ones first', () => {
  const lines = page('phase="elect"', 'env="a"').split('\n')
  expect(lines[2]).toBe('took_seconds_bucket{env="a",phase="elect",le="0.5"} 2')
  expect(lines[5]).toBe('took_seconds_sum{env="a",phase="elect"} 24.7')
})

describe('promtool', () => {
  it('finds nothing wrong', () => {
    expect(promtool(['check', 'metrics'], page('phase="elect"'))).toMatchObject({ text: '' })
  })
})
