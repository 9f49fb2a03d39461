/** The judge of delivered messages accepts a right transcript, and finds each fault that is planted in it. */
import { describe, expect, it } from 'vitest'
import type { Facts } from '../../../testbed/monitoring/transcripts/facts.ts'
import { judge, judgeAdvice, withOutdatedOrders } from '../../../testbed/monitoring/transcripts/judge.ts'
import { checkMessage, checkNews } from '../../../testbed/monitoring/transcripts/message-checks.ts'
import { messageOf, type Labels, type Message } from '../../../testbed/monitoring/transcripts/message.ts'
import type { NamedServer, PlayedAct, Route, Sample } from '../../../testbed/monitoring/transcripts/record.ts'
import { statementsIn } from '../../../testbed/monitoring/transcripts/statements.ts'
import type { Act } from '../../../testbed/monitoring/transcripts/stories.ts'
import { resultOf, transcriptOf } from '../../../testbed/monitoring/transcripts/transcript.ts'

const PAGE = 'http://exporter'
const minute = (count: number): number => Date.parse('2026-01-01T10:00:00Z') + count * 60_000
const played = (at: number, act: Act, step?: string): PlayedAct => ({
  act,
  beganAt: minute(at),
  doneAt: minute(at),
  ...(step !== undefined && { advice: { text: step, isFollowed: true } }),
})

/** From minute 5 to 20 two of three brokers are down. Checkout is stuck from minute 0 to 20. */
function sampleAt(at: number): Sample {
  const isOutage = at >= 5 && at < 20
  const partition = (number: number, replicas: readonly number[]) => {
    const isr = replicas.filter((id) => !isOutage || id === 2)
    return { topic: 'orders', partition: number, leader: isr[0] ?? -1, epoch: 0, replicas, isr }
  }
  const stuckMinutes = at >= 0 && at < 20 ? at : 0
  return {
    at: minute(at),
    partitions: [partition(0, [1, 3]), partition(1, [1, 2]), partition(2, [2, 3])],
    lags: { checkout: { records: 120 * stuckMinutes, ms: 60_000 * stuckMinutes } },
  }
}

const facts: Facts = {
  owners: [{ group: 'checkout', severity: 'critical', team: 'payments' }],
  minIsr: 2,
  servers: [1, 2, 3].flatMap((node): readonly NamedServer[] => [
    { kind: 'broker', unit: `kafka${node}`, names: [`${node}`] },
    { kind: 'controller', unit: `controller${node}`, names: [`${100 + node}`, `127.0.0.1:909${node}`] },
  ]),
  acts: [
    played(0, { do: 'break', group: 'checkout' }),
    played(5, { do: 'pause', units: ['kafka3'] }),
    played(5, { do: 'kill', units: ['kafka1'], pages: ['KafkaPartitionsLeaderless'] }),
    played(10, { do: 'pause', units: ['controller1', 'controller2'], pages: ['KafkaQuorumLost'] }),
    played(12, { do: 'resume', units: ['controller1'] }, 'Resume controller 101.'),
    played(20, { do: 'start', units: ['kafka1'] }, 'Start broker 1.'),
    played(20, { do: 'resume', units: ['kafka3', 'controller2'] }),
    played(20, { do: 'repair', group: 'checkout' }),
  ],
  samples: Array.from({ length: 35 * 30 }, (_, index) => sampleAt(index / 30 - 5)),
  recoveredAt: minute(21),
}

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

type Changes = Record<string, Message | undefined>

function faultsIn(transcript: Changes, route: Route): string {
  const messages = Object.values(transcript).filter((message) => message !== undefined)
  const inOrder = messages.sort((a, b) => a.at - b.at)
  return judge(inOrder, facts, route, PAGE)
    .map(({ text }) => text)
    .join('\n')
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

describe('a statement', () => {
  const isTrue = (at: number, text: string): boolean => {
    const message = sent(at, 'direct', text, [])
    expect(statementsIn(message)).toHaveLength(1)
    return !judge([message], facts, 'webhook', PAGE).some(({ check }) => check === 'untrue')
  }

  it.each([
    [6, 'Brokers 1 and 3 do not answer.', 'Brokers 1 and 2 do not answer.'],
    [6, 'Broker 1 is down.', 'Broker 4 is down.'],
    [6, '2 of 3 brokers are down.', '1 of 3 brokers is down.'],
    [6, '2 of 3 brokers are down.', 'No broker answers.'],
    [13, 'Controller 101 is back.', 'Controller 102 is back.'],
    [6, '1 partition of 1 topic has no leader.', '2 partitions of orders have no leader.'],
    [6, 'Partition orders-0 has no leader.', 'Partition orders-1 has no leader.'],
    [6, 'Partition orders-0 is offline.', 'Partition orders-0 has an unreachable leader.'],
    [6, 'Writes are rejected by 2 partitions of orders.', 'Writes are rejected by 1 partition of orders.'],
    [6, '3 partitions are under min ISR.', '4 partitions are under min ISR.'],
    [11, 'The quorum is lost.', 'The quorum is back.'],
    [13, 'The quorum is back.', 'The controllers have no quorum.'],
    [6, 'Start broker 1.', 'Resume broker 1.'],
    [6, 'Resume broker 3.', 'Start broker 3.'],
    [6, 'Bring back broker 3.', 'Bring back broker 2.'],
    [
      11,
      'Resume controller 101 (127.0.0.1:9091) or controller 102.',
      'Resume controller 101 (127.0.0.1:9091) or controller 103.',
    ],
    [6, 'Start or resume broker 3.', 'Start or resume broker 2.'],
    [11, 'Resume the controller on 127.0.0.1:9091 or 127.0.0.1:9092.', 'Resume the controller on 127.0.0.1:9093.'],
    [2, 'Group checkout: stuck.', 'Group checkout is waiting for Kafka.'],
    [6, 'Group reports is waiting for Kafka.', 'Group reports has high lag. Check its consumers.'],
    [2, 'No partition is unavailable.', 'Partition orders-0 has no leader.'],
    [6, 'Partition orders-0 has no leader.', 'No partition is unavailable.'],
    [15, 'Group checkout is 15 min behind.', 'Group checkout is 10 min behind.'],
    [15, 'Group checkout is 1,800 records behind.', 'Group checkout is 800 records behind.'],
    [12.4, 'As of 10:11:59 UTC: The quorum is lost.', 'As of 10:11:00 UTC: The quorum is lost.'],
    [10.2, 'As of 10:10:10 UTC: The quorum is lost.', 'As of 10:09:50 UTC: The quorum is lost.'],
  ])('at minute %d may be "%s", but not "%s"', (at, right, wrong) => {
    expect([isTrue(at, right), isTrue(at, wrong)]).toEqual([true, false])
  })

  it('is not made by a condition, a caution or a list of what has resolved', () => {
    const text = 'If broker 2 is down, wait. Do not start broker 2 until it is safe. Resolved: the quorum is lost.'
    expect(statementsIn(sent(6, 'direct', text, []))).toEqual([])
  })
})

describe('a route through Alertmanager', () => {
  const right = {
    team: sent(1, 'payments', stuck, [behind]),
    page: sent(6, 'page', outage, [offline]),
    chat: sent(6, 'chat', `shop: Broker 1 is down. ${PAGE}/`, [down]),
    quorum: sent(11, 'page', lost, [quorum]),
    quorumEnd: sent(14, 'page', '', [], [quorum]),
    pageEnd: sent(22, 'page', '', [], [offline]),
    teamEnd: sent(22, 'payments', '', [], [behind]),
    chatEnd: sent(23, 'chat', `shop: Resolved: KafkaBrokerDown. ${PAGE}/`, [], [down]),
  }
  const faultsWith = (changes: Changes): string => faultsIn({ ...right, ...changes }, 'recommended')

  it('is right with an incident for each urgent alert', () => {
    expect(faultsWith({})).toBe('')
    const messages = Object.values(right)
    expect(transcriptOf(messages, facts, [])).toMatch(
      /## page.*kill kafka1.*opens incident 1.*compared.*opens incident 2.*after the step.*resolves incident 2.*resolves incident 1/s,
    )
    expect(resultOf(messages, facts, [])).toBe(
      'messages 8, pager incidents 3 (words: 9, 35, 20), outdated orders 0, statements compared 9: right',
    )
  })

  it('may fire an alert again after a new fault', () => {
    const early = { ...right.chatEnd, at: minute(9) }
    const again = { ...right.chat, at: minute(11) }
    expect(faultsWith({ early, again })).not.toContain('fires again')
  })

  it('may list a resolved alert again with its old time, but not resolve it anew while the fault lasts', () => {
    const end = (at: number, time: string) =>
      sent(at, 'chat', `shop: ${PAGE}/\nResolved: KafkaBrokerDown 1 at ${time} UTC`, [], [down])
    const earlier = end(1, '10:00:30')
    expect(faultsWith({ earlier, again: end(9, '10:00:30') })).not.toContain('resolves while')
    expect(faultsWith({ earlier, again: end(9, '10:08:30') })).toContain('resolves while')
  })

  it('counts a message that asks for a repair that was done before the message arrived', () => {
    const [early, late] = [19.9, 20.1].map((at) => ({ ...right.page, at: minute(at) })) as [Message, Message]
    expect(withOutdatedOrders([early, late, right.pageEnd], facts)).toEqual([late])
  })

  it('may drop an inhibited warning from its group', () => {
    const other = { ...down, broker: '3' }
    const replaced = sent(9, 'chat', `shop: Broker 3 is down. ${PAGE}/`, [other])
    expect(faultsWith({ replaced, chatEnd: { ...right.chatEnd, resolved: [other] } })).toBe('')
  })

  const joined = { ...right.quorum, dedupKey: offline.alertname, firing: [offline, quorum] }
  it.each<[string, Changes]>([
    ['no page for KafkaPartitionsLeaderless', { page: undefined }],
    ['no page for KafkaPartitionsLeaderless', { page: { ...right.page, at: minute(7.5) } }],
    ['no page for KafkaQuorumLost', { quorum: joined }],
    ['not begin with the fact of KafkaQuorumLost', { quorum: { ...joined, firstLine: right.page.firstLine } }],
    ['after the fact of KafkaQuorumLost ended', { quorumEnd: { ...right.quorumEnd, at: minute(15.15) } }],
    ['KafkaQuorumLost resolves while its fact holds', { quorumEnd: { ...right.quorumEnd, at: minute(11.5) } }],
    ['checkout resolves while its fact holds', { teamEnd: { ...right.teamEnd, at: minute(4) } }],
    ['fires without a cause', { chat: { ...right.chat, at: minute(4) } }],
    ['"as of" is 190 s old', { update: { ...right.page, at: minute(9) } }],
    ['fires anew', { late: { ...right.chat, at: minute(24) } }],
    ['fires again after its end', { again: { ...right.quorum, at: minute(14.2) } }],
    ['never resolves for page', { pageEnd: undefined }],
    ['never resolves for chat', { chatEnd: undefined }],
    ['never resolves for chat', { chatEnd: { ...right.chatEnd, resolved: [], chatGroup: 'other' } }],
    ["no link leads to the exporter's page", { chat: sent(6, 'chat', 'shop: Broker 1 is down. http://am/', [down]) }],
    ['payments got no page', { team: undefined }],
    ['belongs to payments', { team: { ...right.team, receiver: 'chat' } }],
    ['not an alert for payments', { page: { ...right.page, receiver: 'payments' } }],
    ['payments got no link', { team: sent(1, 'payments', `${stuck}-eu`, [behind]) }],
  ])('finds "%s"', (fault, changes) => {
    expect(faultsWith(changes)).toContain(fault)
  })
})

describe('the direct webhook', () => {
  const back = `shop: The quorum is back. As of 10:12:10 UTC. To do: Start broker 1. ${PAGE}/`
  const right = {
    team: sent(1, 'direct', stuck, [behind]),
    outage: sent(6, 'direct', outage, [behind, offline]),
    quorum: sent(11, 'direct', lost, [behind, offline, quorum]),
    back: sent(12.2, 'direct', back, [behind, offline], [quorum]),
    end: sent(22, 'direct', `shop: All alerts have resolved. ${PAGE}/`, [], [behind, offline]),
  }
  const faultsWith = (changes: Changes): string => faultsIn({ ...right, ...changes }, 'webhook')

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
    ['no step led to "start kafka1"', { back: { ...right.back, text: back.replace('Start broker 1', 'Wait') } }],
    ['no page for KafkaQuorumLost', { quorum: undefined }],
    ['never resolves for direct', { end: { ...right.end, resolved: [behind] } }],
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

describe("the exporter's first step", () => {
  const faultsOf = (repair: PlayedAct) => [...judgeAdvice({ ...facts, acts: [...facts.acts.slice(0, 4), repair] })]
  const resume = played(12, { do: 'resume', units: ['controller1'] }, 'Resume controller 101.')

  it('must put a lost quorum first', () => {
    expect(faultsOf(resume)).toEqual([])
    expect(faultsOf(played(12, { do: 'start', units: ['kafka1'] }, 'Start broker 1.'))).toMatchObject([
      { text: '"Start broker 1." does not put the quorum first' },
    ])
  })

  it('must name a server that is down', () => {
    expect(faultsOf({ ...resume, advice: { text: 'Wait.', isFollowed: false } })).toMatchObject([
      { text: '"Wait." names no server that is down' },
    ])
  })
})
