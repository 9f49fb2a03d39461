import { expect, it } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { exportableTopicKeys as all } from '../../../src/model/facts/configs.ts'

function load(argv: readonly string[], file?: string) {
  const loaded = loadConfig(file === undefined ? argv : ['--config.file=exporter.yml'], {}, () =>
    Buffer.from(file ?? ''),
  )
  if (!loaded.ok || loaded.action !== 'run') throw new Error(JSON.stringify(loaded))
  return { keys: loaded.config.exportedTopicKeys, warnings: loaded.warnings }
}

it.each<[argv: string[], keys: readonly string[], warning?: string]>([
  [[], []],
  [['--topic.config'], all],
  [['--topic.config', '--log.level=info'], all],
  [['--topic.config=all'], all],
  [['--topic.config=false'], []],
  [['--topic.config', 'segment.ms'], ['segment.ms']],
  [
    ['--topic.config=segment.ms,retention.ms', '--topic.config=retention.ms'],
    ['retention.ms', 'segment.ms'],
  ],
  [
    ['--topic.config=retention.ms', '--topic.config=cleanup.policy'],
    ['cleanup.policy', 'retention.ms'],
  ],
  [['--topic.config', '--no-source.configs'], all, 'the source configs is disabled'],
])('%j exports %j', (argv, keys, warning) => {
  expect(load(argv)).toEqual({ keys, warnings: warning === undefined ? [] : [expect.stringContaining(warning)] })
})

it.each<[value: string, keys: readonly string[]]>([
  ['true', all],
  ['[retention.ms]', ['retention.ms']],
  ['false', []],
])('the YAML value %s is accepted', (value, keys) => {
  expect(load([], `topic:\n  config: ${value}\n`).keys).toEqual(keys)
})

it.each(['flush.ms,size', '1'])('--topic.config=%s is rejected', (value) => {
  expect(() => load([`--topic.config=${value}`])).toThrow('is not a topic config, such as retention.ms')
})
