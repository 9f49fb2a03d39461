/** The judge of delivered messages accepts a right transcript, and finds each fault that is planted in it. */
import { describe, expect, it } from 'vitest'
import { judge, type Facts } from '../../testbed/monitoring/transcripts/judge.ts'
import { checkMessage } from '../../testbed/monitoring/transcripts/message-checks.ts'
import { messageOf, type Labels, type Message } from '../../testbed/monitoring/transcripts/message.ts'
import type { Act } from '../../testbed/monitoring/transcripts/stories.ts'
import { transcriptOf } from '../../testbed/monitoring/transcripts/transcript.ts'

const minute = (count: number): number => Date.parse('2026-01-01T10:00:00Z') + count * 60_000
const played = (at: number, act: Act) => ({ act, beganAt: minute(at), doneAt: minute(at) })
const facts: Facts = {
  owners: [{ group: 'checkout', severity: 'critical', team: 'payments' }],
  acts: [
    played(0, { do: 'break', group: 'checkout' }),
    played(1, { do: 'kill', units: ['kafka2'], pages: true }),
    played(5, { do: 'start', units: ['kafka2'] }),
    played(5, { do: 'repair', group: 'checkout' }),
  ],
  recoveredAt: minute(6),
}

const offline = { alertname: 'KafkaPartitionsLeaderless' }
const down = { alertname: 'KafkaBrokerDown', broker: '2' }
const behind = { alertname: 'KafkaConsumerGroupBehind', consumergroup: 'checkout' }
const outage = 'shop: 3 partitions have no leader. To do (as of 10:02:00 UTC): Start broker 2. Keep its disk. http://e/'
const stuck = 'shop: Group checkout is 40 s behind. http://e/groups?group=checkout'

function sent(at: number, receiver: string, text: string, firing: Labels[], resolved: Labels[] = []): Message {
  const alerts = [
    ...firing.map((labels) => ({ status: 'firing', labels })),
    ...resolved.map((labels) => ({ status: 'resolved', labels })),
  ]
  const [format, body] =
    receiver === 'direct'
      ? ['webhook', { text, alerts }]
      : ['pagerduty', { dedup_key: receiver, payload: { summary: text, class: JSON.stringify(alerts) } }]
  return messageOf({ at: minute(at), path: `/${format}/${receiver}`, body: JSON.stringify(body) })
}

describe('one message', () => {
  it.each([
    ['first line', 'shop', 'Kafka'],
    ['first line', '3 partitions', 'Partitions'],
    ['twice', 'Start broker 2.', 'Start broker 2. Also: Start broker 2.'],
    ['twice', 'Keep its disk.', "Keep its disk. Keep the brokers' disks."],
    ['done', 'Keep its disk.', 'Restart broker 3.Do not restart brokers 1 or 3.'],
    ['steps', ' (as of 10:02:00 UTC)', ''],
    ['steps', 'http://e/', 'http://e/runbook'],
  ])('fails "%s" if "%s" becomes "%s"', (check, right, wrong) => {
    expect(checkMessage(sent(2, 'page', outage.replace(right, wrong), [offline]), 'shop')).toMatchObject([{ check }])
  })

  it('must not put the quorum first once it is back', () => {
    const text = outage.replace('Start', 'Start ZooKeeper on zk1:2181 first, then start')
    expect(checkMessage(sent(2, 'page', text, [offline], [{ alertname: 'KafkaQuorumLost' }]), 'shop')).toMatchObject([
      { check: 'done' },
    ])
  })

  it('may resolve another broker than the one to start, but not the same', () => {
    const resolving = (broker: string) =>
      checkMessage(sent(2, 'page', outage, [offline], [{ ...down, broker }]), 'shop')
    expect(resolving('1')).toEqual([])
    expect(resolving('2')).toMatchObject([{ check: 'done' }])
  })
})

describe('a story', () => {
  const right = {
    team: sent(1, 'payments', stuck, [behind]),
    teamDirect: sent(1, 'direct', stuck, [behind]),
    page: sent(2, 'page', outage, [offline]),
    direct: sent(2, 'direct', outage, [offline, down, behind]),
    update: sent(3, 'page', outage, [offline]),
    pageEnd: sent(9, 'page', 'shop: Resolved.', [], [offline]),
    teamEnd: sent(9, 'payments', 'shop: Resolved.', [], [behind]),
    directEnd: sent(9, 'direct', 'shop: Resolved.', [], [offline, down, behind]),
  }
  type Changes = Record<string, Message | undefined>
  const faultsWith = (changes: Changes): string => {
    const messages = Object.values<Message | undefined>({ ...right, ...changes }).filter(
      (message) => message !== undefined,
    )
    return judge(
      messages.sort((a, b) => a.at - b.at),
      facts,
    )
      .map(({ text }) => text)
      .join('\n')
  }

  it('is right with one incident that is updated and resolved', () => {
    expect(faultsWith({})).toBe('')
    expect(transcriptOf(Object.values(right), facts, [])).toMatch(
      /## page.*kill kafka2.*opens incident 1.*updates incident 1.*start kafka2.*resolves incident 1/s,
    )
  })

  it.each<[string, Changes]>([
    ['a further incident', { update: { ...right.update, dedupKey: 'other' } }],
    ['a further incident', { flap: { ...right.pageEnd, at: minute(2.5) } }],
    ['without a cause', { page: { ...right.page, at: minute(0.5) } }],
    ['no page for the kill', { page: undefined, update: undefined }],
    ['no direct message said to start', { direct: undefined }],
    ['has been running', { update: { ...right.update, at: minute(8) } }],
    ['running at the stated time', { update: sent(6, 'page', outage.replace('10:02', '10:06'), [offline]) }],
    ['fires anew', { late: sent(7, 'page', 'shop: Broker 2 is down.', [down]) }],
    ['never resolves for page', { pageEnd: undefined }],
    ['resolves before its repair', { teamEnd: { ...right.teamEnd, at: minute(4) } }],
    ['payments got no alert', { team: undefined }],
    ['belongs to payments', { team: { ...right.team, receiver: 'chat' } }],
    ['not an alert for payments', { update: { ...right.update, receiver: 'payments' } }],
    ['payments got no link', { team: sent(1, 'payments', `${stuck}-eu`, [behind]) }],
  ])('finds "%s"', (fault, changes) => {
    expect(faultsWith(changes)).toContain(fault)
  })
})
