import { expect, it } from 'vitest'
import { parseYaml } from '../../../src/config/input/yaml.ts'

const repeated = (count: number, item: string): string => `[${Array.from({ length: count }, () => item).join(', ')}]`

it('accepts a large fleet whose clusters share a list whose entries share their labels', () => {
  const text = [
    'team: &team { team: shop }',
    `limits: &limits ${repeated(900, '{ labels: *team }')}`,
    `clusters: ${repeated(200, '{ limits: *limits }')}`,
  ].join('\n')
  expect(parseYaml(text)).toHaveProperty('value.clusters.199.limits.899.labels.team', 'shop')
})

it('rejects a small file that expands to a million values', () => {
  const text = ['a: &a x', ...['ab', 'bc', 'cd'].map(([from, to]) => `${to}: &${to} ${repeated(100, `*${from}`)}`)]
  expect(parseYaml(text.join('\n'))).toEqual({ problem: 'is not valid YAML: the aliases expand too often' })
})
