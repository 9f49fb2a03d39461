/** A single KRaft node was given two more voters. The logs are from Kafka 3.9.1, with either side winning the election. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { createParser } from '../../../src/collect/logs/parse/line-parser.ts'
import type { ParserSink } from '../../../src/collect/logs/parse/parser.ts'
import { RecentErrors } from '../../../src/collect/logs/parse/recent-errors.ts'
import type { LogEvent } from '../../../src/model/facts/log-event.ts'
import { described, kraftQuorum, notLeader, replica, silent } from '../../../testbed/scenes/coordinators.ts'
import { logsOf } from '../../../testbed/scenes/logs.ts'
import { kraft } from '../../../testbed/scenes/scenes.ts'
import type { TestStore } from '../../../testbed/scenes/state.ts'
import { statusIn, stepsIn } from '../../support/outages.ts'

const fixture = (name: string): string =>
  gunzipSync(readFileSync(`test/fixtures/logs/added-voters/${name}.log.gz`)).toString()

const stamp = (at: number): string => `[${new Date(at).toISOString().slice(0, -1).replace('T', ' ').replace('.', ',')}]`

/** Gives the store the records of the log up to this time of its day, shifted so that this time was `agoMs` ago. */
function follow(store: TestStore, log: string, until: string, agoMs = 0): TestStore {
  const end = Date.parse(`${log.slice(1, 11)}T${until}Z`)
  const records = log.split(/^(?=\[20)/m).flatMap((record) => {
    const at = Date.parse(`${record.slice(1, 24).replace(' ', 'T').replace(',', '.')}Z`)
    return at > end ? [] : `${stamp(at - end + store.now.wall - agoMs)}${record.slice(25)}`
  })
  const [file, errors, newest] = ['/logs/server.log', new RecentErrors(), Array<LogEvent>()]
  const sink: ParserSink = {
    line: () => undefined,
    event: (event) => newest.push(event),
    error: (error) => errors.add(file, error, error.at ?? 0),
  }
  const parser = createParser({ file, component: 'kafka', timeZone: 'UTC' })
  parser.take(records.join(''), sink)
  parser.flush(sink)
  return store.receives('logs', logsOf({ newest, errors: errors.all }))
}

describe('a controller that keeps exiting', () => {
  const log = fixture('exiting-node2').replaceAll(/(?<=\b(?:id=|nodeId=|localId=|broker[- ]|controller-))2\b/g, '3002')
  const repair = 'repair c3:9093 (keeps_exiting)'
  const addresses = new Map([0, 1, 2].map((i) => [3_000 + i, { host: `c${i + 1}`, port: 9093 }]))

  /** Controller 3001 on c2 is the leader. These hosts then stop responding. Kafka lists the voters' addresses since 3.9. */
  function without(hosts: readonly string[], listsAddresses = true): TestStore {
    const leader = (silentMs: number) => {
      const answer = described([replica(3_001, 5_000, 0), replica(3_000, 5_000, 200), replica(3_002, 5_000, silentMs)])
      return listsAddresses ? { ...answer, quorum: { ...answer.quorum, addresses } } : answer
    }
    const store = kraft()
      .receives('quorum', kraftQuorum([notLeader, leader(0), notLeader]))
      .tick(500)
    const answers = [notLeader, leader(hosts.length === 0 ? 0 : 60_000), notLeader]
    const gone = silent(store.now.mono, 'refused')
    return store
      .receives('quorum', kraftQuorum(answers.map((each, i) => (hosts.includes(`c${i + 1}`) ? gone : each))))
      .tick(500)
  }

  it('has its error as the first step while it responds for a moment', () => {
    const store = follow(without([]), log, '09:41:52')
    const { level, summary, brief } = statusIn(store)
    expect(stepsIn(store)).toEqual([repair])
    expect([level, summary]).toEqual(['warning', 'Controller 3002 keeps exiting with a fatal error.'])
    expect(brief.steps[0]?.why).toContain('Tried to change broker 1, but that broker was not registered')
  })

  it.each(['09:41:50.5', '09:41:54', '09:41:58', '09:42:03', '09:42:20'])(
    'has the same step when down at %s',
    (time) => {
      expect(stepsIn(without(['c3']))).toEqual(['start c3:9093 (quorum)'])
      expect(stepsIn(follow(without(['c3']), log, time))).toEqual([repair])
      expect(stepsIn(follow(without(['c3'], false), log, time))[0]).toBe('repair 3002 (keeps_exiting)')
    },
  )

  it('has the step even if the last known quorum does not list it', () => {
    const ofNewVoter = fixture('exiting-node2').replaceAll(
      /(?<=\b(?:id=|nodeId=|localId=|broker[- ]|controller-))2\b/g,
      '9',
    )
    expect(stepsIn(follow(without([]), ofNewVoter, '09:41:52'))).toEqual(['repair 9 (keeps_exiting)'])
  })

  it('does not displace the start of an intact controller that restores the quorum', () => {
    expect(stepsIn(follow(without(['c2', 'c3']), log, '09:41:52'))).toEqual(['start c2:9093 (quorum)', repair])
  })

  it.each([
    ['after only two exits', log, '09:41:31', 0],
    ['once it has run for a minute', log, '09:41:52', 61_000],
    [
      'if a second process keeps failing to start',
      log.replaceAll(/Encountered fatal fault: .* \(org/g, 'Exiting Kafka due to fatal exception during startup. (org'),
      '09:41:52',
      0,
    ],
  ])('has no such step %s', (_, text, until, agoMs) => {
    expect(stepsIn(follow(without([]), text, until, agoMs))).toEqual([])
  })
})

describe('a broker that renames its partitions to *-stray', () => {
  const log = fixture('stray-node1')

  it('has them saved, if the quorum has replaced its metadata', () => {
    const store = follow(kraft(), log, '09:43:40')
    expect(stepsIn(store)).toEqual(['repair 1 (stray_logs)'])
    expect(statusIn(store).advice).toMatch(/^Save the \*-stray directories of broker 1: .*Do not delete/)
  })

  it.each([
    ['if only a topic was deleted while it was down', log.replace(/^.*Truncating to offset.*\n/m, ''), 0],
    [
      'if it has only dropped uncommitted metadata',
      log.replace('Truncating to offset 0', 'Truncating to offset 8213'),
      0,
    ],
    ['an hour later', log, 3_600_000],
  ])('needs no step %s', (_, text, agoMs) => {
    const store = follow(kraft(), text, '09:43:40', agoMs)
    expect([statusIn(store).level, stepsIn(store)]).toEqual(['ok', []])
  })
})
