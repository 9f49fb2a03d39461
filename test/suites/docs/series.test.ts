/** Checks the formula of docs/reference/series.md against the exporter's expositions. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { dashboards } from '../../../dashboards/all.ts'
import {
  byDefault,
  canaryPerBroker,
  perLogDir,
  settings,
  total,
  unreadPerPartition,
} from '../../../scripts/docs/series.ts'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { canarySloFile, lagExportersFile, ruleFile, rulesIn } from '../../outputs/rules/rules.ts'
import { kafka } from '../../../testbed/fake-kafka/services/service.ts'
import { watch } from '../services/watch.ts'
import { textOfPage } from './saved-files.ts'

const ofMock = { partition: 6, topic: 2, commit: 3, subscription: 1, group: 1 }

async function scrape(...flags: readonly string[]) {
  const { run } = await watch(kafka, flags)
  return [...parseExposition(await run(15)).series.values()]
}

const [, dropped = ''] = /regex: (.+)/.exec(textOfPage('reference/series.md')) ?? []
const unread = new RegExp(`\\b${dropped}\\b`)

it('each unit has the stated series', async () => {
  const all = await scrape()
  const count = (keys: string): number => all.filter(({ labels }) => Object.keys(labels).join() === keys).length
  expect(byDefault).toMatchObject({
    partition: count('topic,partition') / ofMock.partition,
    topic: count('topic') / ofMock.topic,
    commit: count('consumergroup,topic,partition') / ofMock.commit,
    subscription: count('consumergroup,topic'),
    group: count('consumergroup') + count('consumergroup,state') + count('consumergroup,diagnosis,cause'),
  })
  const brokers = kafka.brokers.length
  expect(count('broker,log_dir')).toBe(brokers * perLogDir)
  expect(all.filter(({ name }) => unread.test(name))).toHaveLength(ofMock.partition * unreadPerPartition)

  // The mock has fewer configs than a real broker, and its exposition lacks the families of the process.
  const [configsOfKafka4, ofProcess] = [17, 75]
  const ofBroker = all.filter(({ labels }) => (labels['broker'] ?? labels['id']) === '1').length
  const ofCluster = all.length - total(ofMock) - brokers * ofBroker
  expect(Math.abs(ofBroker - count('broker,key') / brokers + configsOfKafka4 - byDefault.broker)).toBeLessThan(5)
  expect(Math.abs(ofCluster + ofProcess - byDefault.cluster)).toBeLessThan(50)
})

it('the canary adds the stated series', async () => {
  const all = await scrape('--canary.topic=canary', '--canary.create-topic')
  expect(all.filter(({ name, labels }) => name.includes('_canary_') && labels['broker'] === '1')).toHaveLength(
    canaryPerBroker,
  )
})

it.each(Object.entries(settings))('%s leaves the stated series', async (flag, changes) => {
  const all = await scrape(flag)
  expect(all.filter(({ labels }) => [labels['topic'], labels['consumergroup']].some(Boolean))).toHaveLength(
    total(ofMock, changes),
  )
})

it('the settings for fewer series affect only the stated alerts and panels', () => {
  const panels = JSON.stringify([...dashboards().values()])
  const ruleTexts = [ruleFile, canarySloFile, lagExportersFile].map((file) => readFileSync(file, 'utf8'))
  expect(unread.exec([panels, ...ruleTexts].join())?.[0]).toBeUndefined()
  const ofEachCommit = /\bkafka_consumergroup_(?:lag|current_offset)\b/
  expect(ofEachCommit.exec(panels)?.[0]).toBeUndefined()
  const readers = rulesIn(ruleFile).filter((rule) => ofEachCommit.test(JSON.stringify(rule)))
  expect(readers).toEqual([])
})
