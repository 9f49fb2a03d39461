import { describe, expect, it } from 'vitest'
import { breachText } from '../../../../src/wording/group-diagnosis.ts'
import { groupsJsonOf } from '../../../../src/answers/status/groups-json.ts'
import { createParser } from '../../../../src/collect/logs/parse/line-parser.ts'
import type { ParserSink } from '../../../../src/collect/logs/parse/parser.ts'
import { RecentErrors } from '../../../../src/collect/logs/parse/recent-errors.ts'
import { lagBreaches } from '../../../../src/engine/questions/groups/breaches.ts'
import { membersJsonOf } from '../../../../src/model/facts/groups.ts'
import type { LogEvent } from '../../../../src/model/facts/log-event.ts'
import { logsOf } from '../../../../testbed/scenes/logs.ts'
import { Story } from '../../subjects/groups/story.ts'

const tooLarge = 'org.apache.kafka.common.errors.RecordTooLargeException'
const ofOldCoordinator = (broker: number): string =>
  `ERROR [GroupMetadataManager brokerId=${broker}] Appending metadata message for group billing generation 7 failed due to ${tooLarge}, returning UNKNOWN error code to the client`
const ofNewCoordinator = (reason: string): string =>
  `ERROR [GroupCoordinator id=1] Writing records to __consumer_offsets-3 failed due to: ${reason}`
const ofAppend = (topic: string): string =>
  `ERROR [ReplicaManager broker=1] Error processing append operation on partition ${topic}-3`
const denied = (resource: string, request: string, host = '10.0.0.7'): string =>
  `INFO Principal = User:app is Denied operation = READ from host = ${host} on resource = ${resource} for request = ${request} with resourceRefCount = 1 based on rule DefaultDeny`
const fenced = (instanceId: string): string =>
  `INFO [GroupCoordinator 1]: Request memberId=a-1 for static member with groupInstanceId=${instanceId} is fenced by current memberId=a-2 during operation heartbeat`

/** A group on broker 1 that has stopped committing. */
function stopped(instanceId?: string): Story {
  const member = { clientId: 'app', host: '/10.0.0.7', instanceId, assignment: new Map([['orders', [0, 1]]]) }
  const group = { membersJson: membersJsonOf([member]) }
  return new Story({ maxLagMs: 60_000 }).with({ group }).run(120).set({ reads: 0 }).run(300)
}

/** The group's JSON and the step of its alert, beside one line from `secondsAgo`. */
function besideLine({ state }: Story, line: string, secondsAgo = 5) {
  const time = new Date(state.at.wall - secondsAgo * 1_000).toISOString().replace('T', ' ').replace('.', ',')
  const [errors, file] = [new RecentErrors(), '/logs/server.log']
  const newest: LogEvent[] = []
  const sink: ParserSink = {
    line: () => undefined,
    event: (event) => void newest.push(event),
    error: (error) => errors.add(file, error, error.at ?? 0),
  }
  const parser = createParser({ file, component: 'kafka', timeZone: 'UTC' })
  parser.take(`[${time.slice(0, -1)}] ${line} (kafka.Any)\n`, sink)
  parser.flush(sink)
  const withLogs = { ...state, history: { ...state.history, logs: logsOf({ errors: errors.all, newest }) } }
  const [inAlert] = lagBreaches(withLogs).map((breach) => breachText(breach, withLogs).advice)
  return { ...groupsJsonOf(withLogs, new URLSearchParams()).groups?.[0], inAlert }
}

describe('a group that does not commit', () => {
  const story = stopped('pod-0')
  const readLog = /^Read the log of the consumer app at 10\.0\.0\.7 \(group\.instance\.id pod-0\)\. /

  it.each([
    ['the old coordinator fails to write', ofOldCoordinator(1), /coordinator has logged: .*Appending.* may be working/],
    ['the new coordinator fails to write', ofNewCoordinator('The message is too large.'), /has logged: .*too large/],
    ['an append to its offsets fails', ofAppend('__consumer_offsets'), /has logged: .*__consumer_offsets-3/],
    [
      'the group is denied',
      denied('Group:LITERAL:billing', 'Heartbeat'),
      /billing for request = Heartbeat". .* ACL\.$/,
    ],
    ["a member's host may not read its topic", denied('Topic:LITERAL:orders', 'Fetch'), /User:app .*orders.* ACL\.$/],
    ['its member is fenced', fenced('pod-0'), /pod-0 is fenced .* give each its own\.$/],
  ])("gets no cause, and a quote after the consumer's log, if %s", (_, line, quote) => {
    const { diagnosis, cause, advice, inAlert } = besideLine(story, line)
    expect([diagnosis, cause, inAlert]).toEqual(['not_committing', undefined, `For billing: ${advice}`])
    expect(advice).toMatch(readLog)
    expect(advice).toMatch(quote)
  })

  it.each([
    ['the error has stopped', ofOldCoordinator(1), 700],
    ['the error is from another coordinator', ofOldCoordinator(2), 5],
    ['the error is about another topic', ofAppend('audit'), 5],
    ['the coordinator has only moved', ofNewCoordinator('For requests intended only for the leader, this error'), 5],
    ['the refusal has stopped', denied('Group:LITERAL:billing', 'Heartbeat'), 700],
    ['another group is denied', denied('Group:LITERAL:billing-2', 'Heartbeat'), 5],
    ['a tool may not describe the group', denied('Group:LITERAL:billing', 'DescribeGroups'), 5],
    ['a tool on another host is denied', denied('Group:LITERAL:billing', 'FindCoordinator', '10.9.9.9'), 5],
    ['another host may not read its topic', denied('Topic:LITERAL:orders', 'Fetch', '110.0.0.7'), 5],
    ['a producer may not write to its topic', denied('Topic:LITERAL:orders', 'Produce'), 5],
    ['another instance is fenced', fenced('pod-1'), 5],
  ])('gets no cause and no quote if %s', (_, line, secondsAgo) => {
    const { diagnosis, cause, advice } = besideLine(story, line, secondsAgo)
    expect([diagnosis, cause]).toEqual(['not_committing', undefined])
    expect(advice).toMatch(readLog)
    expect(advice).not.toContain('logged')
  })
})

it.each([
  ['pod-0', true],
  [undefined, false],
])('the step for a member with the instance id %s asks whether it still runs: %s', (instanceId, asks) => {
  expect(besideLine(stopped(instanceId), 'INFO Other').advice?.includes('is still running')).toBe(asks)
})

it('an expected group that was never admitted gets the refusal, and a healthy group does not', () => {
  const line = denied('Group:LITERAL:billing', 'FindCoordinator')
  const { diagnosis, cause, inAlert } = besideLine(
    new Story({ groups: ['billing'] }).with({ exists: false }).run(60),
    line,
  )
  expect([diagnosis, cause]).toEqual(['missing', undefined])
  expect(inAlert).toMatch(/^For billing: Read the consumers' logs\. A broker logged .*FindCoordinator/)
  expect(besideLine(new Story().run(120), line)).toMatchObject({ diagnosis: 'keeping_up', advice: '' })
})
