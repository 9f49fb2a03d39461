import { expect, it } from 'vitest'
import { parseController, readProducerIdCounter, type SendQuery } from '../../../src/collect/zookeeper/znodes.ts'
import { success } from '../../../src/model/helpers/result.ts'

it.each<[text: string, controller: ReturnType<typeof parseController>]>([
  ['{"version":1,"brokerid":3,"timestamp":"1766"}', { id: 3, kraft: false }],
  ['{"version":2,"brokerid":3,"timestamp":"1766","kraftControllerEpoch":-1}', { id: 3, kraft: false }],
  ['{"version":2,"brokerid":101,"timestamp":"1766","kraftControllerEpoch":5}', { id: 101, kraft: true }],
  ['{"version":2,"brokerid":101,"kraftControllerEpoch":"5"}', { id: 101, kraft: false }],
  ['{"brokerid":"3"}', undefined],
  ['{"brokerid":-1}', undefined],
  ['3', undefined],
  ['{', undefined],
])('%s', (text, controller) => {
  expect(parseController(Buffer.from(text))).toEqual(controller)
})

it.each([
  ['{"version":1,"broker":2,"block_start":"8000","block_end":"8999"}', { ok: true, value: 8_000 }],
  ['', { ok: true, value: 0 }],
  ['{"version":2}', { ok: false }],
])('reads the counter of producer ids from %j', async (text, result) => {
  const send = (() => Promise.resolve(success(Buffer.from(text)))) as SendQuery
  expect(await readProducerIdCounter(send, '/latest_producer_id_block')).toMatchObject(result)
})
