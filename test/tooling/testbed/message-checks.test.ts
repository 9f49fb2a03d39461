/** The checks of messages accept right ones, and find each fault that is planted in them. */
import { describe, expect, it } from 'vitest'
import { checkMessage, checkNews } from '../../../testbed/monitoring/message-checks.ts'
import { messageOf, type Labels, type Message } from '../../../testbed/monitoring/message.ts'

const PAGE = 'http://exporter'
const minute = (count: number): number => Date.parse('2026-01-01T10:00:00Z') + count * 60_000

const offline = { alertname: 'KafkaPartitionsLeaderless' }
const quorum = { alertname: 'KafkaQuorumLost' }
const down = { alertname: 'KafkaBrokerDown', broker: '1' }
const behind = { alertname: 'KafkaConsumerGroupBehind', consumergroup: 'checkout' }

const outage = `shop: 1 partition of 1 topic has no leader. As of 2026-01-01 10:05:50 UTC: 2 of 3 brokers are down. To do: Start broker 1 first, then resume broker 3. Do not start broker 2. ${PAGE}/`
const lost = `shop: The quorum is lost (2 of 3 voters). As of 10:10:50 UTC. To do: Resume controller 101 or 102. ${PAGE}/`
const stuck = `shop: Consumer group checkout is 60 s behind: stuck. ${PAGE}/groups?group=checkout`

/** At the pager, the first alert's name is the incident's key. */
function sent(at: number, receiver: string, text: string, firing: Labels[], resolved: Labels[] = []): Message {
  const alerts = [
    ...firing.map((labels) => ({ status: 'firing', labels })),
    ...resolved.map((labels) => ({ status: 'resolved', labels })),
  ]
  const received = (format: string, body: object): Message =>
    messageOf({ at: minute(at), path: `/${format}/${receiver}`, body: JSON.stringify(body) })
  const listed = JSON.stringify(alerts)
  if (receiver === 'direct') return received('webhook', { text, alerts })
  if (receiver === 'chat') {
    const attachment = { title: 'shop', title_link: 'http://am/#/alerts', text, fallback: text, callback_id: listed }
    return received('slack', { icon_emoji: 'warnings', attachments: [attachment] })
  }
  const key = [...firing, ...resolved][0]?.['alertname']
  return received('pagerduty', { dedup_key: key, payload: { summary: text, class: listed } })
}

describe('one message', () => {
  it.each([
    ['first line', 'shop', 'Kafka'],
    ['first line', '1 partition of 1 topic has', 'Partitions have'],
    ['done', 'Do not start broker 2.', 'Restart broker 2. Do not restart brokers 1 or 2.'],
    ['done', 'Do not', 'Affected: no partition is unavailable. Do not'],
    ['steps', '2026-01-01 10:05:50 UTC', 'now'],
    ['steps', `${PAGE}/`, `${PAGE}/runbook`],
  ])('fails "%s" if "%s" becomes "%s"', (check, right, wrong) => {
    expect(checkMessage(sent(6, 'page', outage.replace(right, wrong), [offline]), 'shop')).toMatchObject([{ check }])
  })

  it.each(['', 'https://runbooks.example.com/x'])('has no link with "%s"', (link) => {
    const message = sent(6, 'chat', `shop: Resolved: KafkaBrokerDown. ${link}`, [], [down])
    expect(checkMessage(message, 'shop')).toMatchObject([{ check: 'link' }])
  })

  it('needs the cluster in its title too', () => {
    const message = sent(6, 'chat', outage, [offline])
    const untitled = { ...message, text: message.text.replace('shop', '1 firing') }
    expect(checkMessage(untitled, 'shop')).toMatchObject([{ check: 'first line' }])
  })

  it('must not put the quorum first once it is back', () => {
    const text = outage.replace('Start', 'Start ZooKeeper on zk1:2181 first, then start')
    expect(checkMessage(sent(6, 'direct', text, [offline], [quorum]), 'shop')).toMatchObject([{ check: 'done' }])
  })

  it('may resolve the alert of another broker, but not of the one that it says to start', () => {
    const resolving = (broker: string) =>
      checkMessage(sent(6, 'direct', outage, [offline], [{ ...down, broker }]), 'shop')
    expect(resolving('2')).toEqual([])
    expect(resolving('1')).toMatchObject([{ check: 'done' }])
  })
})

type Changes = Record<string, Message>

describe('the direct webhook', () => {
  const back = `shop: The quorum is back. As of 10:12:10 UTC. To do: Start broker 1. ${PAGE}/`
  const right = {
    team: sent(1, 'direct', stuck, [behind]),
    outage: sent(6, 'direct', outage, [behind, offline]),
    quorum: sent(11, 'direct', lost, [behind, offline, quorum]),
    back: sent(12.2, 'direct', back, [behind, offline], [quorum]),
    end: sent(22, 'direct', `shop: All alerts have resolved. ${PAGE}/`, [], [behind, offline]),
  }
  const faultsWith = (changes: Changes): string =>
    checkNews(Object.values({ ...right, ...changes }).sort((a, b) => a.at - b.at))
      .map(({ text }) => text)
      .join('\n')

  it('is right if each message begins with its news', () => {
    expect(faultsWith({})).toBe('')
  })

  it.each<[string, Changes]>([
    ['repeats the previous', { again: sent(2, 'direct', stuck.replace('60 s', '2 min'), [behind]) }],
    ['does not describe KafkaQuorumLost', { quorum: { ...right.quorum, firstLine: 'shop: Broker 1 is down.' } }],
    [
      'begins with what was known',
      { again: sent(6.1, 'direct', `shop: Do not start broker 2. Broker 3 is down.`, [behind, offline]) },
    ],
    [
      'begins like the previous',
      { outage: sent(6, 'direct', `${stuck.replace('60 s', '6 min')} ${outage}`, [behind, offline]) },
    ],
  ])('finds "%s"', (fault, changes) => {
    expect(faultsWith(changes)).toContain(fault)
  })

  it('may begin with a new step, and refer to it later', () => {
    const step = `shop: New next step (as of 10:14:00 UTC): Start broker 1. ${PAGE}/`
    const later = `shop: Broker 3 is down. To do (as of 10:15:00 UTC): The steps of 10:14:00 UTC still apply. ${PAGE}/`
    const changes = {
      back: { ...right.back, text: back.replace('Start broker 1', 'Wait') },
      step: sent(14, 'direct', step, [behind, offline]),
      later: sent(15, 'direct', later, [behind, offline]),
    }
    expect(faultsWith(changes)).toBe('')
  })

  it('does not count the same message about another broker as a repetition', () => {
    const returns = [1, 3].map((id) => sent(20, 'direct', `shop: Broker ${id} is back.`, []))
    expect(checkNews(returns)).toEqual([])
  })
})
