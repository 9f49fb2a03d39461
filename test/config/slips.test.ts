import { expect, it } from 'vitest'
import { loadConfig } from '../../src/config/load.ts'
import { checkOutput } from '../../src/config/redacted.ts'

function valid(argv: readonly string[], file = '') {
  const loaded = loadConfig(argv, {}, () => Buffer.from(file))
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded
}

it('suggests the subcommand for a misspelt first word', () => {
  expect(() => valid(['chek'])).toThrow('did you mean kafka-ha-exporter check?')
})

it('ignores blank lines in a password file', () => {
  const { sasl } = valid(['--sasl.enabled', '--sasl.username=u', '--sasl.password-file=p'], 'a b\n \t\n').config.kafka
  expect(sasl?.mechanism === 'plain' && sasl.password.reveal()).toBe('a b')
})

it.each(['constructor', '__proto__'])('refuses the mechanism %s', (word) => {
  expect(() => valid([`--sasl.mechanism=${word}`])).toThrow('is not one of')
})

it.each(['9308', '"9308"'])('takes %s as the port to listen on', (port) => {
  const { web } = valid(['--config.file=c'], `web: {listen-address: ${port}}`).config
  expect(web).toEqual(valid(['--web.listen-address=:9308']).config.web)
})

it('prints the canary as disabled if it has no topic', () => {
  expect(checkOutput(valid([])).match(/canary: \w+/g)).toEqual(['canary: false'])
})
