import { expect, it } from 'vitest'
import { AlertSender } from '../../../src/outputs/alerts/sender.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { IncidentLog } from '../../../src/answers/incidents/incident-log.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { find, receiver, textsOf, type Found } from './watched.ts'

/** Plays a broker's crash and return. Resolves with the incident. */
async function play(...flags: string[]) {
  return (await playDeaths(flags, 200, (second) => ({ dead: second >= 20 && second < 80 ? [2] : [] })))[0]
}

async function playDeaths(flags: string[], seconds: number, foundAt: (second: number) => Found) {
  const loaded = loadConfig(flags, {})
  if (!loaded.ok || loaded.config.alerts === undefined) throw new Error('not usable')
  const store = new TestStore()
  const incidents = new IncidentLog(store.store)
  const sender = new AlertSender(loaded.config, loaded.config.alerts, () => undefined, { incidents })
  for (let second = 0; second < seconds; second++) {
    find(store.tick(1_000), foundAt(second))
    await sender.tick(store.state)
  }
  return incidents.recorder.incidents()
}

const events = (isDelivered: boolean) =>
  ['firing', 'resolved'].map((state) => ({ name: 'KafkaBrokerDown', subject: 'broker 2', state, isDelivered }))

it("a webhook's resolving message links to the incident, which lists both messages", async () => {
  const { url, received } = await receiver()
  const incident = await play(`--alert.webhook=${url}`)
  expect(textsOf(received).at(-1)).toMatch(
    new RegExp(`RESOLVED.*\nThis incident: http://.*:10308/incidents/${incident?.id ?? ''}$`),
  )
  expect(incident?.alerts).toMatchObject(events(true))
})

it('a message that also resolves an earlier incident links to the one that fires', async () => {
  let now = 0
  const { url, received } = await receiver(() => (now > 100 && now < 450 ? 503 : 200))
  const [later, earlier] = await playDeaths([`--alert.webhook=${url}`], 480, (second) => {
    now = second
    const dead = second >= 400 ? [3] : second >= 20 && second < 80 ? [2] : []
    return { dead, areDeadListed: second % 380 < 30 }
  })
  const texts = textsOf(received)
  expect(texts.map((text) => text.match(/(?<=incidents\/)\S+/g))).toEqual([[earlier?.id], [later?.id]])
  expect(texts[1]).toContain('Resolved in an earlier incident: broker 2 down.')
})

it('a new incident gets a message although its alert has kept firing, and the all-clear links to it', async () => {
  const { url, received } = await receiver()
  const [later, earlier] = await playDeaths([`--alert.webhook=${url}`], 300, (second) => ({
    dead: second < 200 && second % 100 >= 40 ? [2] : [],
  }))
  const texts = textsOf(received)
  expect(texts.map((text) => /incidents\/(\S+)/.exec(text)?.[1])).toEqual([earlier?.id, later?.id, later?.id])
  expect(texts[1]).toContain('The problem has returned.')
})

it('a crash loop gets ever fewer messages', async () => {
  const { url, received } = await receiver()
  let afterSixCrashes = 0
  const incidents = await playDeaths([`--alert.webhook=${url}`], 900, (second) => {
    if (second === 600) afterSixCrashes = received.length
    return { dead: second % 100 >= 40 ? [2] : [] }
  })
  expect(incidents).toHaveLength(1)
  expect(afterSixCrashes).toBeLessThanOrEqual(6)
  expect(received).toHaveLength(afterSixCrashes)
})

it('links begin with the external URL', async () => {
  const { url, received } = await receiver()
  const incident = await play(`--alert.webhook=${url}`, '--web.external-url=https://ops.test/kafka/')
  expect(textsOf(received)[0]).toContain('Runbook: https://ops.test/kafka/runbook#')
  expect(textsOf(received).at(-1)).toContain(`This incident: https://ops.test/kafka/incidents/${incident?.id ?? ''}`)
})

it.each(['ops.test/kafka', 'https://ops:secret@ops.test', 'https://ops.test/?token=secret'])(
  'rejects the external URL %s',
  (url) => {
    const loaded = loadConfig([`--web.external-url=${url}`], {})
    expect(loaded.ok).toBe(false)
    expect(JSON.stringify(loaded)).not.toContain('secret')
  },
)

it('an Alertmanager gets the link as an annotation', async () => {
  const { url, received } = await receiver()
  const incident = await play(`--alertmanager.url=${url}`)
  expect(JSON.stringify(received[0]?.body)).toMatch(
    new RegExp(`"incident_url":"[^"]*/incidents/${incident?.id ?? ''}"`),
  )
})

it('an alert that no receiver accepted is recorded as not delivered', async () => {
  const { url } = await receiver(() => 503)
  expect((await play(`--alert.webhook=${url}`))?.alerts).toMatchObject(events(false))
})

it("the alerts of many consumer groups leave room in an incident for Kafka's own", () => {
  const store = new TestStore()
  const incidents = new IncidentLog(store.store)
  for (let second = 0; second < 40; second++) find(store.tick(1_000), { dead: second >= 20 ? [2] : [] })
  const firing = { holds: true, since: store.now.mono, startsAt: store.now.wall }
  for (let i = 0; i < 300; i++)
    incidents.noteAlert({ ...firing, name: 'KafkaConsumerGroupBehind', labels: { consumergroup: `g${i}` } }, true)
  incidents.noteAlert({ ...firing, name: 'KafkaBrokerDown', labels: { broker: '2' } }, true)
  const names = incidents.recorder.incidents()[0]?.alerts.map(({ name }) => name)
  expect(new Set(names)).toEqual(new Set(['KafkaConsumerGroupBehind', 'KafkaBrokerDown']))
})

it.each([
  [200, [undefined, 'rate_limit', undefined, 'never_announced']],
  [503, Array.from({ length: 4 }, () => 'not_accepted')],
])('an incident says why a message is missing at a webhook that responds with %i', async (status, reasons) => {
  const { url } = await receiver(() => status)
  const [incident] = await playDeaths([`--alert.webhook=${url}`, '--alert.wait=KafkaBrokerDown=0s'], 160, (second) => ({
    dead: second < 20 || second >= 48 ? [] : second < 40 ? [2] : [2, 3],
  }))
  const alerts = incident?.alerts.filter(({ name }) => name === 'KafkaBrokerDown')
  expect(alerts?.map(({ undeliveredReason }) => undeliveredReason)).toEqual(reasons)
})
