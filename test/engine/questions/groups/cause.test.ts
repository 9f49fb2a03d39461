import { expect, it } from 'vitest'
import { groupsJsonOf } from '../../../../src/answers/status/groups-json.ts'
import { createParser } from '../../../../src/collect/logs/parse/line-parser.ts'
import type { ParserSink } from '../../../../src/collect/logs/parse/parser.ts'
import { RecentErrors } from '../../../../src/collect/logs/parse/recent-errors.ts'
import { membersJsonOf, type Group } from '../../../../src/model/facts/groups.ts'
import { logsOf } from '../../../../testbed/scenes/logs.ts'
import { Story } from '../../subjects/groups/story.ts'

const tooLarge = 'org.apache.kafka.common.errors.RecordTooLargeException'
const ofOldCoordinator = (broker: number): string =>
  `[GroupMetadataManager brokerId=${broker}] Appending metadata message for group billing generation 7 failed due to ${tooLarge}, returning UNKNOWN error code to the client`
const ofNewCoordinator = (reason: string): string =>
  `[GroupCoordinator id=1] Writing records to __consumer_offsets-3 failed due to: ${reason}`

/** The JSON of a group on broker 1 that has stopped committing, beside one error line from `secondsAgo`. */
function besideError(message: string, secondsAgo: number, group: Partial<Group> = {}) {
  const { state } = new Story().with({ group }).run(120).set({ reads: 0 }).run(300)
  const time = new Date(state.at.wall - secondsAgo * 1_000).toISOString().replace('T', ' ').replace('.', ',')
  const [errors, file] = [new RecentErrors(), '/logs/server.log']
  const sink: ParserSink = {
    line: () => undefined,
    event: () => undefined,
    error: (error) => errors.add(file, error, error.at ?? 0),
  }
  const parser = createParser({ file, component: 'kafka', timeZone: 'UTC' })
  parser.take(`[${time.slice(0, -1)}] ERROR ${message} (kafka.Any)\n`, sink)
  parser.flush(sink)
  const history = { ...state.history, logs: logsOf({ errors: errors.all }) }
  return groupsJsonOf({ ...state, history }, new URLSearchParams()).groups?.[0]
}

it.each([
  ['the old coordinator fails to write', ofOldCoordinator(1), 5, undefined],
  ['the new coordinator fails to write', ofNewCoordinator('The message is too large.'), 5, undefined],
  [
    'an append fails',
    '[ReplicaManager broker=1] Error processing append operation on partition __consumer_offsets-3',
    5,
    undefined,
  ],
  ['the error has stopped', ofOldCoordinator(1), 700, 'application'],
  ['the error is from another coordinator', ofOldCoordinator(2), 5, 'application'],
  [
    'the error is about another topic',
    '[ReplicaManager broker=1] Error processing append operation on partition audit-3',
    5,
    'application',
  ],
  [
    'the coordinator has only moved',
    ofNewCoordinator('For requests intended only for the leader, this error'),
    5,
    'application',
  ],
])('the cause of a group that does not commit, if %s', (_, message, secondsAgo, cause) => {
  const group = besideError(message, secondsAgo)
  expect([group?.diagnosis, group?.cause]).toEqual(['not_committing', cause])
  expect(group?.text.includes("The group's coordinator has logged")).toBe(cause === undefined)
})

it("quotes the coordinator's error, and puts it before the consumers", () => {
  const group = besideError(ofOldCoordinator(1), 5)
  expect(group?.text).toContain('RecordTooLargeException')
  expect(group?.advice).toMatch(/^First check whether that error/)
})

it.each([
  ['pod-0', 'the consumer app at 10.0.0.7 (group.instance.id pod-0) is still running'],
  [undefined, 'the consumer app at 10.0.0.7 hangs'],
])('the step for a member with the instance id %s', (instanceId, step) => {
  const member = { clientId: 'app', host: '/10.0.0.7', instanceId, assignment: new Map([['orders', [0, 1]]]) }
  expect(besideError('Other', 5, { membersJson: membersJsonOf([member]) })?.advice).toContain(step)
})
