import { describe, expect, it } from 'vitest'
import { rollbackLines } from '../../../../src/answers/advice/migration-steps.ts'
import { decideStop } from '../../../../src/answers/may-stop/answers.ts'
import { headlineOf } from '../../../../src/answers/status/findings.ts'
import { migrationStatusOf } from '../../../../src/answers/status/migration.ts'
import { migrationOf } from '../../../../src/engine/questions/migration/phase.ts'
import { problemsOfMigration } from '../../../../src/engine/questions/migration/problems.ts'
import { readinessConditions } from '../../../../src/engine/questions/migration/readiness.ts'
import { answerTo, ask } from '../../../../testbed/scenes/stops.ts'
import { all, Scene } from './scene.ts'
import { described, kraftQuorum, replica } from '../../../../testbed/scenes/coordinators.ts'
import { memoize } from '../../../../src/model/helpers/memoize.ts'
import { judgeStop } from '../../../../src/answers/may-stop/may-stop.ts'
import { noServers } from '../../../../src/engine/questions/what-if/processes.ts'

const before = (zookeeper: 'up' | 'unread' = 'up') => new Scene().set({ zookeeper })
const bare = () => before('unread')
const lastToRoll = (scene = before()) =>
  scene.set({ flags: all(true), offset: -1, brokers: ['migration', 'migration', 'zookeeper'] })
const loading = (scene = before()) => lastToRoll(scene).set({ brokers: all('migration'), hasTakenOver: true })
const hybrid = (scene = before()) => loading(scene).set({ isWriting: true })
const dualWrite = (scene = before()) => hybrid(scene).set({ brokers: all('kraft') })
const finalize = (scene: Scene) => scene.set({ flags: all(false), isWriting: false })
const stopControllers = (scene: Scene) => scene.set({ flags: all(undefined), isWriting: false })
const rollback = (scene = before()) => stopControllers(hybrid(scene)).set({ hasTakenOver: false, offset: undefined })
const raised = { controllerEpoch: { epoch: 16, isUnclaimed: false } }
const secondAttempt = () => lastToRoll().set({ offset: 500, ...raised })
const skipCopy = (topics: string[], scene = secondAttempt()) =>
  scene.set({ brokers: all('migration') }).set({ hasTakenOver: true, isWriting: true, topics })
const onBrokers = { 'default.replication.factor': '3', 'delete.topic.enable': 'false' }
const hidden = () => before().set({ probed: [] })

const [first, last, controller, zookeeper] = [
  'broker=1',
  'broker=3',
  'controller=102',
  'zookeeper=zk1&zookeeper=zk2&zookeeper=zk3',
]

/** Each case has a name, a scene, the expected phase with its problems, and the expected answers of may-stop. */
const cases: readonly [string, () => Scene, string, Record<string, string>][] = [
  ['no migration', before, 'none', { [last]: 'yes' }],
  ['the last broker of the first roll', lastToRoll, 'initial', { [last]: 'yes' }],
  [
    'the same without ZooKeeper',
    () => lastToRoll(bare()),
    'initial',
    { [first]: 'yes', [last]: 'unknown', [`${last}&accept=unchecked-migration`]: 'yes' },
  ],
  ['the copy', loading, 'metadata_load', { [last]: 'no', [controller]: 'no' }],
  ['the second roll', hybrid, 'hybrid', { [last]: 'yes', [controller]: 'yes', [zookeeper]: 'no' }],
  ['the second roll without ZooKeeper', () => hybrid(bare()), 'hybrid', { [last]: 'yes' }],
  ['dual write without ZooKeeper', () => dualWrite(bare()), 'dual_write', { [controller]: 'unknown' }],
  ['dual write', dualWrite, 'dual_write', { [last]: 'yes', [controller]: 'yes', [zookeeper]: 'no' }],
  ['dual write with a new exporter', () => dualWrite().restart(false), 'dual_write', { [zookeeper]: 'no' }],
  [
    'a follower without the flag',
    () => dualWrite().set({ flags: [true, true, false] }),
    'dual_write',
    { [controller]: 'yes' },
  ],
  [
    'a leader without the flag',
    () => dualWrite().set({ flags: [false, true, true], isWriting: false }),
    'finalized',
    { [controller]: 'yes', [zookeeper]: 'no' },
  ],
  ['the end', () => finalize(dualWrite()), 'finalized', { [zookeeper]: 'yes' }],
  ['a former migration', () => finalize(dualWrite()).restart(false), 'none', { [last]: 'yes', [zookeeper]: 'yes' }],
  ['a second attempt with a leftover', secondAttempt, 'initial leftover_znode', { [first]: 'no', [last]: 'no' }],
  ['its takeover', () => skipCopy([]), 'hybrid metadata_not_copied', { [first]: 'no', [controller]: 'no' }],
  [
    'a topic that is created after that takeover',
    () => skipCopy([]).set({ topics: ['new'] }),
    'hybrid metadata_not_copied',
    { [first]: 'no' },
  ],
  [
    'a restart of the exporter after that takeover',
    () => skipCopy([]).restart(true),
    'hybrid metadata_not_copied',
    { [first]: 'no' },
  ],
  [
    'a takeover by the controllers of the first attempt',
    () => skipCopy(['orders'], secondAttempt().set({ topics: ['orders', 'new'] })),
    'hybrid metadata_not_copied',
    { [first]: 'no' },
  ],
  [
    'a deletion after such a takeover without losses',
    () => skipCopy(['orders', 'old'], secondAttempt().set({ topics: ['orders', 'old'] })).set({ topics: ['orders'] }),
    'hybrid',
    {},
  ],
  [
    'a restored ZooKeeper',
    () => stopControllers(skipCopy([])).set({ hasTakenOver: false, offset: undefined, topics: ['orders'] }),
    'rollback',
    {},
  ],
  [
    'a second attempt with hidden controllers',
    () =>
      hidden()
        .set({ offset: 500, ...raised })
        .set({ brokers: ['migration', 'zookeeper', 'zookeeper'] }),
    'initial leftover_znode',
    { [last]: 'no' },
  ],
  ['a rollback before the takeover', () => stopControllers(lastToRoll()), 'initial', { [first]: 'yes' }],
  [
    'a rollback that leaves the znode',
    () => stopControllers(hybrid()).set({ hasTakenOver: false, ...raised }),
    'rollback',
    { [last]: 'yes' },
  ],
  [
    'a leftover offset beyond the metadata log',
    () => hybrid().set({ isWriting: false, offset: 900_000 }, 40),
    'hybrid zookeeper_not_written',
    { [last]: 'unknown' },
  ],
  [
    'the first seconds after hidden controllers finalize early',
    () =>
      hybrid(hidden())
        .set({ brokers: ['kraft', 'migration', 'migration'] })
        .set({ isWriting: false, leaderEpoch: 16 }, 9),
    'hybrid',
    { [last]: 'unknown' },
  ],
  [
    'a hidden controller that is cut off from ZooKeeper',
    () => dualWrite(hidden()).set({ isWriting: false }, 40),
    'dual_write zookeeper_not_written',
    { [zookeeper]: 'no' },
  ],
  [
    'ZooKeeper removed right after hidden controllers finalize',
    () => dualWrite(hidden()).set({ isWriting: false, leaderEpoch: 16 }).set({ zookeeper: 'down' }, 60),
    'none',
    { [last]: 'yes', [controller]: 'unknown' },
  ],
  [
    'a former migration with hidden controllers',
    () => dualWrite(hidden()).set({ isWriting: false, leaderEpoch: 16 }).restart(true, 40),
    'none',
    { [controller]: 'yes', [zookeeper]: 'yes' },
  ],
  [
    'a follower without the flag as the only probed controller',
    () => dualWrite(before().set({ probed: [103] })).set({ flags: [true, true, false] }),
    'dual_write',
    { [zookeeper]: 'no' },
  ],
  [
    'an early finalization',
    () => finalize(hybrid().set({ brokers: ['kraft', 'kraft', 'migration'] })),
    'finalized finalized_early',
    { [first]: 'no', [last]: 'yes' },
  ],
  [
    'a controller that can finalize early',
    () => hybrid().set({ flags: [true, false, true] }),
    'hybrid controller_not_ready',
    { [controller]: 'yes', 'controller=101': 'no' },
  ],
  ['lost controllers', () => stopControllers(hybrid()), 'hybrid', { [last]: 'no' }],
  [
    'lost ZooKeeper',
    () => dualWrite().set({ zookeeper: 'down', isWriting: false }, 60),
    'dual_write zookeeper_lost',
    { [last]: 'yes', [controller]: 'no' },
  ],
  [
    'a controller that does not write',
    () => hybrid().set({ isWriting: false }, 40),
    'hybrid zookeeper_not_written',
    { [last]: 'unknown' },
  ],
  [
    'a broker that has lost the flag',
    () => hybrid().set({ brokers: ['migration', 'migration', 'zookeeper'] }),
    'hybrid broker_not_ready',
    { [first]: 'no', [last]: 'yes' },
  ],
  [
    '/controller deleted too early',
    () => hybrid().set({ brokers: ['migration', 'kraft', 'kraft'], hasTakenOver: false }),
    'hybrid two_controllers',
    { [first]: 'no' },
  ],
  [
    'the repair of a leftover',
    () => stopControllers(secondAttempt()).set({ offset: undefined }),
    'rollback',
    { [first]: 'yes' },
  ],
  ['the leftover of an old rollback', () => before().set({ offset: 500 }), 'none', { [last]: 'yes' }],
  ['a rollback with a low epoch', rollback, 'rollback stale_controller_epoch', { [last]: 'no' }],
  [
    'the same after a restart with the state file',
    () => rollback().restart(true),
    'rollback stale_controller_epoch',
    { [last]: 'no' },
  ],
  ['the same without the file', () => rollback().restart(false), 'initial', { [last]: 'unknown' }],
  [
    'an epoch that is raised but not in use',
    () => rollback().set({ controllerEpoch: { epoch: 15, isUnclaimed: true } }),
    'rollback stale_controller_epoch',
    { [last]: 'no' },
  ],
  ['a repaired rollback', () => rollback().set(raised), 'rollback', { [last]: 'yes' }],
  [
    'a complete rollback',
    () =>
      rollback()
        .set(raised)
        .set({ brokers: all('zookeeper') }),
    'none',
    { [last]: 'yes' },
  ],
  ['a rollback without ZooKeeper', () => rollback(bare()), 'rollback', { [last]: 'unknown' }],
  [
    'an older protocol version',
    () => lastToRoll().set({ protocol: '3.8' }),
    'initial protocol_mismatch',
    { [first]: 'yes' },
  ],
  ['a short protocol version', () => lastToRoll().set({ protocol: '3.9' }), 'initial', {}],
  [
    'controllers without the flag',
    () => lastToRoll().set({ flags: all(false) }),
    'initial controller_not_ready',
    { [controller]: 'yes' },
  ],
  [
    'another cluster id',
    () => lastToRoll().set({ clusterId: 'other' }),
    'initial wrong_cluster_id',
    { [last]: 'unknown' },
  ],
  [
    'another chroot',
    () => lastToRoll().set({ offset: undefined }, 40),
    'initial znode_unusable',
    { [last]: 'unknown' },
  ],
  [
    'a broker that does not reach the controllers',
    () => lastToRoll().set({ observers: [1] }, 40),
    'initial not_starting',
    {},
  ],
  [
    "controllers without the brokers' settings",
    () => lastToRoll().set({ onBrokers }),
    'initial controller_settings',
    { [first]: 'yes', [last]: 'unknown', [controller]: 'yes' },
  ],
  [
    'one such controller after the takeover',
    () => hybrid().set({ onBrokers, onControllers: [onBrokers, {}, onBrokers] }),
    'hybrid controller_settings',
    { [last]: 'yes', [controller]: 'yes' },
  ],
  [
    'controllers that do not describe their settings',
    () => lastToRoll().set({ onBrokers, onControllers: all(undefined) }),
    'initial',
    { [last]: 'yes' },
  ],
]

const played = memoize((play: () => Scene) => play())

it.each(cases)('%s', (_, play, expected, answers) => {
  const { store } = played(play)
  const problems = problemsOfMigration(store.state).map(({ name }) => name)
  expect([migrationOf(store.state)?.phase ?? 'none', ...problems].join(' ')).toBe(expected)
  for (const [query, answer] of Object.entries(answers))
    expect(answerTo(store, query)?.answer, ask(store, query)).toBe(answer)
})

describe('while the leader of the controllers is hidden', () => {
  const isUnchecked = ({ store }: Scene, takenAt?: number) =>
    decideStop(store.state, new URLSearchParams(last), takenAt)?.answer.reasons.some(
      ({ reason }) => reason === 'unchecked-migration',
    )

  it.each([true, false])('a turn is granted only if a write is seen after its request: %s', (isWriting) => {
    const scene = hybrid(hidden())
    const takenAt = scene.store.now.mono
    expect(isUnchecked(scene.set({ isWriting }, 3), takenAt)).toBe(!isWriting)
  })

  it('a stop is no longer allowed as soon as the controllers hold an election', () => {
    const scene = hybrid(hidden()).set({ brokers: ['kraft', 'migration', 'migration'] })
    expect(isUnchecked(scene)).toBe(false)
    expect(isUnchecked(scene.set({ leaderEpoch: 16 }, 3))).toBe(true)
  })

  it('the migration flags of the followers are not enough to allow a stop', () => {
    expect(isUnchecked(hybrid(bare()).set({ flags: [undefined, true, true] }, 3))).toBe(true)
  })
})

it('advises starting the controllers again only after the brokers have restarted without the migration flag', () => {
  for (const scene of [secondAttempt(), lastToRoll().set({ flags: all(false) })])
    expect(headlineOf(scene.store.state).advice).toMatch(/Restart brokers 1 and 2 without .* Only then start/)
})

it('offers no rollback to a ZooKeeper that has lost topics', () => {
  expect(rollbackLines(stopControllers(hybrid()).store.state)).toHaveLength(1)
  expect(rollbackLines(stopControllers(skipCopy([])).store.state)).toEqual([])
})

it('a controller with another cluster id may stop, although it describes no quorum', () => {
  const { store } = before().set({ brokers: all('migration'), offset: -1 })
  store.receives('quorum', {
    ...kraftQuorum([]),
    migration: [{ address: 'c1:9093', id: 101, isReady: true, clusterId: 'other' }],
  })
  expect(ask(store, 'controller=101')).toMatch(/^yes/)
})

it("ZooKeeper's lag is unknown until a new leader knows its high watermark", () => {
  const { store } = hybrid()
  expect(migrationOf(store.state)?.zookeeperLag).toBeDefined()
  const leader = described(
    [101, 102, 103].map((id) => replica(id, 9_000, 0)),
    16,
  )
  const isNew = kraftQuorum([{ ...leader, quorum: { ...leader.quorum, highWatermark: -1 } }])
  store.receives('quorum', { ...store.state.view.quorum?.value, ...isNew })
  expect(migrationOf(store.state)).toMatchObject({ zookeeperLag: undefined })
})

it('the wording of the status and of may-stop in every case', async () => {
  const texts = cases.map(([name, play, , answers]) => {
    const { store } = played(play)
    const { level, summary, advice } = headlineOf(store.state)
    const {
      text,
      next,
      notKnown = [],
    } = migrationStatusOf(store.state, (option) => `--${option}`, level === 'ok') ?? {}
    const stops = Object.keys(answers).map((query) => `${query}: ${ask(store, query)}`)
    return [`# ${name}`, `${level}: ${summary}`, advice, text, next, ...notKnown, ...stops].filter(Boolean).join('\n')
  })
  await expect(`${texts.join('\n\n')}\n`).toMatchFileSnapshot('__snapshots__/migration.txt')
})

describe('readiness', () => {
  it.each([
    [{}, ''],
    [{ release: undefined }, 'version blocked, latest_version advice, known_bugs advice, protocol_version blocked'],
    [{ release: '3.7', protocol: '3.7-IV4' }, 'latest_version advice, known_bugs advice'],
    [{ protocol: '2.8' }, 'protocol_version blocked'],
    [{ offset: 500 }, 'leftovers blocked'],
    [{ zookeeper: 'unread' as const }, 'leftovers unknown, deletions unknown'],
  ])('with %o', (settings, expected) => {
    const open = readinessConditions(new Scene().set(settings).store.state).filter(
      ({ name, state }) => state !== 'met' && !['log_dirs', 'jbod', 'controller_settings'].includes(name),
    )
    expect(open.map(({ name, state }) => `${name} ${state}`).join(', ')).toBe(expected)
  })

  it.each([
    ['3.9', [true], 'met met'],
    ['3.9', [true, false], 'blocked advice'],
    ['3.6', [true, true], 'met blocked'],
    ['3.9', [], 'unknown unknown'],
  ])('of Kafka %s with the log directories %j', (release, online, expected) => {
    const { state } = new Scene().set({ release }).store
    const brokers = new Map([1, 2, 3].map((id) => [id, online.map((isOnline) => ({ isOnline }))]))
    const conditions = readinessConditions({
      ...state,
      view: { ...state.view, disks: { value: { brokers } } as never },
    })
    expect(
      conditions
        .filter(({ name }) => ['log_dirs', 'jbod'].includes(name))
        .map((each) => each.state)
        .join(' '),
    ).toBe(expected)
  })
})

it('may-stop notes unread controller settings only for the restart that begins the migration', () => {
  const assumed = ({ store }: Scene, id: number) =>
    judgeStop(store.state, { ...noServers, brokers: new Set([id]) }).premises.find(({ name }) => name === 'migration')
      ?.assumption
  const unread = lastToRoll().set({ onBrokers, onControllers: all(undefined) })
  expect([assumed(unread, 1), assumed(unread, 3)]).toEqual([undefined, 'controller_settings_unread'])
  expect(assumed(lastToRoll().set({ onControllers: all(undefined) }), 3)).toBeUndefined()
})
