import { expect, it } from 'vitest'
import { chainWithoutSecrets } from '../../../src/model/text/log-secrets.ts'

const thrown = 'a.b.OddException: cannot use 400'

it.each([
  'Error for partition auth.tokens-1',
  'Error for partitions Set(orders-1, user.credentials-12) at offset 3',
  'Error while rolling log segment for doc.signature.v2-0 in dir /data',
  'Error for topic auth.tokens: it is gone',
  'Error for group auth.token.service',
  '[Log partition=auth.tokens-1, dir=/data] Error',
])('the exception of "%s" keeps its text', (message) => {
  expect(chainWithoutSecrets(message, [thrown])).toEqual([thrown])
})

it.each([
  'Cannot apply ssl.key.password',
  'Cannot apply ssl.key.password=400 to topic auth.tokens',
  'Cannot parse auth.token for partition auth.tokens-1',
  'Cannot parse listener.name.sasl-1.plain.sasl.jaas.config',
  'Cannot apply db.password-1: 400',
  'Invalid topic password: 400',
])('the exception of "%s" keeps only its class', (message) => {
  expect(chainWithoutSecrets(message, [thrown])).toEqual(['a.b.OddException'])
})
