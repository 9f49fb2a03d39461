import { describe, expect, it } from 'vitest'
import { planRestarts } from '../../../src/answers/may-stop/restart-plan.ts'
import { riskReportOf } from '../../../src/answers/risks/report.ts'
import { statusOf } from '../../../src/answers/status/status.ts'
import { brokersThatMayFill } from '../../../src/checks/disk-space/free-space.ts'
import { faultsOf } from '../../../src/engine/tracking/faults/faults.ts'
import { FillingDisks, flood, gib, steady, type Volumes } from '../../support/filling-disks.ts'
import { answerTo, ask, outcome, take } from '../../../testbed/scenes/stops.ts'

const status = ({ state }: FillingDisks) => statusOf(state, { version: '1', changes: [] })
const steps = (scene: FillingDisks) =>
  status(scene).nextSteps.map(({ action, targets }) => `${action} ${targets.join()}`)
const only =
  (ids: readonly number[], volumes: Volumes): Volumes =>
  (broker, minute) =>
    (ids.includes(broker) ? volumes : steady)(broker, minute)
const nearlyFull: Volumes = () => ({ topics: { audit: 99 * gib, 'debug-logs': gib / 2 } })

describe('disks that will be full within the hour', () => {
  const scene = new FillingDisks().play(9, flood(20))

  it('are critical, although Kafka is serving', () => {
    expect(status(scene).level).toBe('critical')
    expect(status(scene).summary).toMatchInlineSnapshot(
      `"Serving, but the disk of broker 1 (/data) will be full in about 12 min. Topic debug-logs grows by 50 MiB/s."`,
    )
    expect(status(scene).findings[0]?.text).toMatchInlineSnapshot(
      `"Serving, but the disk of broker 1 (/data) will be full in about 12 min. Topic debug-logs grows by 50 MiB/s."`,
    )
  })

  it('get steps that begin with the writer, and that leave the large topic alone', () => {
    expect(steps(scene)).toEqual(['limit_writes debug-logs', 'make_room 1', 'make_room 2', 'make_room 3'])
    expect(JSON.stringify(status(scene))).not.toContain('audit')
    expect(
      status(scene)
        .nextSteps.slice(0, 2)
        .map(({ text, why }) => `${text} ${why}`),
    ).toMatchInlineSnapshot(`
      [
        "Check whether a known job writes to topic debug-logs. Unless it will end while every disk still has room, stop or limit the producers. New room lasts only if the growth stops. If you cannot in time, note the topic's max.message.bytes (--describe), then make Kafka reject their records with \`kafka-configs.sh --bootstrap-server kafka1:9092 --alter --entity-type topics --entity-name debug-logs --add-config max.message.bytes=100\`. The producers then get RecordTooLargeException, and most drop the records. Afterwards, restore the noted value. If there was none, run \`kafka-configs.sh --bootstrap-server kafka1:9092 --alter --entity-type topics --entity-name debug-logs --delete-config max.message.bytes\`.",
        "Make room on broker 1, whose disk is filling up (/data). A full disk takes its log directory offline. You can enlarge the volume, or move partitions to another disk. To shrink debug-logs, lower retention.ms or retention.bytes: that deletes the oldest records, even unread ones.",
      ]
    `)
  })

  it('get no command that would stop the compaction of the topic', () => {
    const [first] = status(new FillingDisks({ compacted: ['debug-logs'] }).play(9, flood(20))).nextSteps
    expect([first?.action, first?.why]).toEqual(['limit_writes', 'New room lasts only if the growth stops.'])
  })

  it('get no such command either if the policy of the topic is not known', () => {
    const unread = new FillingDisks({ isPolicyUnknown: true }).play(9, flood(20))
    expect(status(unread).nextSteps[0]?.why).toBe('New room lasts only if the growth stops.')
  })

  it('keep their warning, so that it does not resolve when things get worse', () => {
    expect(faultsOf(scene.state, ['disk_filling']).map(({ holds }) => holds)).toEqual([true, true, true])
  })

  it('are listed soonest first', () => {
    const { state } = new FillingDisks().play(9, (broker, minute) => flood(50 - 10 * broker)(broker, minute))
    const { forecasts } = riskReportOf(state)
    expect(forecasts.map(({ subject, secondsLeft = 0 }) => [subject['broker'], Math.round(secondsLeft / 60)])).toEqual([
      ['3', 12],
      ['2', 22],
      ['1', 32],
    ])
  })

  it('are no problem any more once the writer has stopped', () => {
    const stopped = new FillingDisks().play(13, (broker, minute) => flood(20)(broker, Math.min(minute, 9)))
    expect([status(stopped).level, outcome(stopped, 'broker=1')]).toEqual(['ok', 'yes'])
  })
})

describe('may-stop', () => {
  it('refuses a stop that relies on a broker whose disk is about to be full, even if its own disk is too', () => {
    for (const filling of [[2], [1, 2, 3]])
      expect(outcome(new FillingDisks().play(9, only(filling, flood(20))), 'broker=1')).toBe('no disk-filling')
    expect(ask(new FillingDisks().play(9, flood(20)), 'broker=1')).toMatchInlineSnapshot(
      `"no: Not yet: this stop relies on brokers 2 and 3, whose disks will be full within an hour. Follow the next steps on the status page first. To proceed anyway: --accept=disk-filling."`,
    )
  })

  it('still refuses if a poll lacks the report of that broker', () => {
    const scene = new FillingDisks().play(9, only([2], flood(20)))
    expect(outcome(scene.receives('disks', { brokers: new Map([[1, []]]) }), 'broker=1')).toBe('no disk-filling')
  })

  it('waits for a second sample after our start, but not for long', () => {
    const scene = new FillingDisks().play(1, steady)
    expect(outcome(scene, 'broker=1')).toBe('unknown disk-filling')
    expect(brokersThatMayFill(scene.pass(30_000).tick().state)).toEqual([])
  })

  it('says that it has not checked the trend of quiet disks, until it has watched them for 2 minutes', () => {
    const answers = [2, 3].map((minutes) => answerTo(new FillingDisks().play(minutes, steady), 'broker=1'))
    expect(
      answers.map((each) => [each?.answer, each?.premises?.find(({ premise }) => premise === 'faults')?.status]),
    ).toEqual([
      ['yes', 'assumed'],
      ['yes', 'holds'],
    ])
  })

  it('does not know the answer while there is no trend, and the writes could fill a remaining disk', () => {
    const scene = new FillingDisks().play(2, only([2], flood(30)))
    expect(ask(scene, 'broker=1')).toMatchInlineSnapshot(
      `"unknown: Not known: the exporter cannot yet rule out that the disk of broker 2 will be full within an hour. Measuring the trend takes up to 6 minutes. To proceed anyway: --accept=disk-filling."`,
    )
    expect([outcome(scene, 'broker=2'), outcome(scene, 'broker=1&accept=disk-filling')]).toEqual(['yes', 'yes'])
  })

  it.each([0, 1, 2, 3, 4])('gives no yes after our start if retention frees too little (phase %i)', (phase) => {
    const sinking: Volumes = (_, minute) => ({
      topics: { audit: (75 + minute - 2 * Math.floor((minute + phase) / 5)) * gib },
    })
    const scene = new FillingDisks().play(2, only([2, 3], sinking))
    const answers = Array.from({ length: 30 }, () => outcome(scene.play(1, only([2, 3], sinking)), 'broker=1'))
    expect(answers).not.toContain('yes')
  })

  it.each([
    [10, 3],
    [5, 2],
  ])('gives no yes between the batches of a job that writes every %i minutes for %i', (period, length) => {
    const batches: Volumes = (_, minute) => {
      const written = Math.floor(minute / period) + Math.min(1, (minute % period) / length)
      return { topics: { audit: (40 + written * period) * gib } }
    }
    const scene = new FillingDisks().play(period + 2, only([2], batches))
    const answers = Array.from({ length: 40 }, () => outcome(scene.play(1, only([2], batches)), 'broker=1'))
    expect(answers).not.toContain('yes')
  })

  it('refuses early if a flood returns hours after an operator has rescued the disk', () => {
    const twice: Volumes = (_, minute) => ({
      topics: { audit: (50 + (minute < 100 ? 0.48 * minute : Math.max(0, minute - 300))) * gib },
    })
    expect(outcome(new FillingDisks().play(315, only([2], twice)), 'broker=1')).toBe('no disk-filling')
  })

  it('says yes for a busy disk once retention has shown it to be steady', () => {
    const busy: Volumes = (_, minute) => ({ topics: { audit: (60 + (minute % 5)) * gib } })
    expect([6, 7].map((minutes) => outcome(new FillingDisks().play(minutes, busy), 'broker=1'))).toEqual([
      'unknown disk-filling',
      'yes',
    ])
  })

  it('refuses a turn for it too', () => {
    expect(take(new FillingDisks().play(9, flood(20)), 'broker=1')?.reasons).toContainEqual(
      expect.objectContaining({ reason: 'disk-filling' }),
    )
  })

  it('refuses it before the growth has lasted long enough for a page', () => {
    const scene = new FillingDisks().play(4, only([2], flood(5)))
    expect([status(scene).level, outcome(scene, 'broker=1')]).toEqual(['warning', 'no disk-filling'])
  })

  it('takes an enlarged volume for room, but not a size that moves with its ZFS pool for growth', () => {
    const inPool: Volumes = (_, minute) => ({
      topics: { audit: 70 * gib },
      totalBytes: (100 - 0.8 * (minute % 5)) * gib,
    })
    const scene = new FillingDisks()
    for (let minute = 0; minute < 30; minute++) expect(scene.play(1, inPool).state.judgement.disks).toEqual([])
    const enlarged: Volumes = (id, minute) => ({ ...flood(20)(id, minute), totalBytes: (minute < 9 ? 100 : 120) * gib })
    expect(outcome(new FillingDisks().play(10, enlarged), 'broker=1')).toBe('no disk-filling')
  })

  it('lets the filling broker itself stop, and plans its restart first', () => {
    const scene = new FillingDisks().play(9, only([2], flood(20)))
    expect(outcome(scene, 'broker=2')).toBe('yes')
    expect(planRestarts(scene.state)?.rounds[0]).toEqual({ brokers: [2], accept: [] })
  })

  it('lets an operator who must enlarge all disks accept the danger, but not with open-fault', () => {
    const scene = new FillingDisks().play(9, flood(20))
    expect(outcome(scene, 'broker=1&accept=disk-filling')).toBe('yes')
    expect(outcome(scene, 'broker=1&accept=open-fault')).toBe('no disk-filling')
  })

  it('allows a stop that the partitions survive without the filling broker', () => {
    expect(outcome(new FillingDisks({ minIsr: 1 }).play(9, only([2], flood(20))), 'broker=1')).toBe('yes')
  })

  it('allows stops while the disks have hours left, and does not tell the operator to stop a writer', () => {
    const scene = new FillingDisks().play(110, flood(240))
    expect([status(scene).level, outcome(scene, 'broker=1'), steps(scene)[0]]).toEqual([
      'warning',
      'yes',
      'make_room 1',
    ])
    expect(status(scene).nextSteps[0]?.why).toMatch(/First check whether a known job .* deletes the oldest records/)
  })

  it('does not say yes because the stopping broker is nearly full like the others', () => {
    expect(outcome(new FillingDisks().play(2, nearlyFull), 'broker=1')).toBe('unknown open-fault')
    expect(outcome(new FillingDisks().play(2, only([1], nearlyFull)), 'broker=1')).toBe('yes')
  })
})

describe('after two brokers have died of full disks', () => {
  const volumes: Volumes = (broker, minute) => flood(broker === 1 ? 20.2 : 20)(broker, Math.min(minute, 20))

  it('the steps stop the writer and make room on every disk before they start a broker', () => {
    const scene = new FillingDisks().play(21, volumes).play(1, volumes, [2, 3])
    expect(steps(scene)).toEqual(['limit_writes debug-logs', 'make_room 1', 'make_room 2', 'make_room 3', 'start 2,3'])
    expect(status(scene).advice).toMatchInlineSnapshot(
      `"Check whether a known job writes to topic debug-logs. Unless it will end while every disk still has room, stop or limit the producers. If you cannot in time, note the topic's max.message.bytes (--describe), then make Kafka reject their records with \`kafka-configs.sh --bootstrap-server kafka1:9092 --alter --entity-type topics --entity-name debug-logs --add-config max.message.bytes=100\`. The producers then get RecordTooLargeException, and most drop the records. Afterwards, restore the noted value. If there was none, run \`kafka-configs.sh --bootstrap-server kafka1:9092 --alter --entity-type topics --entity-name debug-logs --delete-config max.message.bytes\`. Make room on broker 1, whose disk is nearly full (/data), then make room on broker 2, whose disk is full (/data), then make room on broker 3, whose disk is full (/data), then start brokers 2 and 3. You can enlarge the volume, or move partitions to another disk. To shrink debug-logs, lower retention.ms or retention.bytes: that deletes the oldest records, even unread ones."`,
    )
  })

  it('an exporter that has never seen their disks has them checked first', () => {
    const scene = new FillingDisks().play(2, nearlyFull, [2, 3])
    expect(steps(scene)).toEqual(['make_room 1', 'make_room 2,3', 'start 2,3'])
    expect(status(scene).advice).toMatchInlineSnapshot(
      `"Make room on broker 1, whose disk is nearly full (/data), then make sure that the disks of brokers 2 and 3 have free space, then start them. If producers have filled the disks, stop those producers before any start. You can enlarge the volume, or move partitions to another disk. To shrink audit, lower retention.ms or retention.bytes: that deletes the oldest records, even unread ones. If the process is still running, resume it, and kill it (kill -9) only if its log shows no progress."`,
    )
  })
})

it('does not delay the start of brokers that had room, for a disk elsewhere that is short of space', () => {
  const scene = new FillingDisks().play(2, only([1], nearlyFull)).play(1, only([1], nearlyFull), [2, 3])
  expect(steps(scene)).toEqual(['start 2,3', 'make_room 1'])
})
