/** The steps that fix the risks: their order, their commands for each setup, and when there are none. */
import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { KafkaTools, onlyIf } from '../../../src/wording/commands.ts'
import type { ClientFiles } from '../../../src/model/settings/client-files.ts'
import type { BrokerConfig } from '../../../src/model/facts/configs.ts'
import type { Reassignments } from '../../../src/model/facts/topology.ts'
import { riskReportOf, type ReviewOptions, type RiskReport } from '../../../src/answers/risks/report.ts'
import { risksView } from '../../../src/outputs/web/pages/risks-view.ts'
import { addressOf, configs, down, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { offlineDir } from '../../support/outages.ts'
import { stallOffsets } from '../../support/stalls.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { wordingOf } from '../../support/wording.ts'

interface Setup {
  readonly topics?: Readonly<Record<string, readonly PartitionSpec[]>>
  /** One entry for each broker, from broker 1. */
  readonly racks?: readonly (string | undefined)[]
  /** Overrides by topic; `denied` if the ACLs hide the topic's configs. */
  readonly minIsr?: Readonly<Record<string, number | 'denied'>>
  readonly brokerConfig?: (id: number) => Readonly<Record<string, string>>
  readonly traits?: Partial<BrokerConfig>
  readonly reassignments?: Reassignments | 'no response'
  readonly down?: number
}

const on = (...replicas: number[]): PartitionSpec => ({ leader: replicas[0] ?? -1, replicas })
const single = { t: [on(1)] }
const safeDefaults = {
  'min.insync.replicas': '1',
  'default.replication.factor': '3',
  'offsets.topic.replication.factor': '3',
  'authorizer.class.name': '',
  'zookeeper.connect': 'zk1:2181,zk2:2181/kafka',
}

function clusterOf(setup: Setup): TestStore {
  const { topics = single, racks = [undefined, undefined, undefined], minIsr = {} } = setup
  const { reassignments = { access: 'granted', partitions: [] } } = setup
  const brokers = racks.map((rack, index) => ({ id: index + 1, ...addressOf(index + 1), rack }))
  const view = up({ brokerIds: brokers.map(({ id }) => id) })
  const probes = liveness(Object.fromEntries(brokers.map(({ id }) => [id, id === setup.down ? down() : view])))
  const valuesOf = (id: number) => new Map(Object.entries({ ...safeDefaults, ...setup.brokerConfig?.(id) }))
  const topicConfigs = Object.keys(topics).flatMap((name) => {
    const own = minIsr[name]
    const config = {
      inheritsMinIsr: own === undefined,
      uncleanElection: valuesOf(1).get('unclean.leader.election.enable') === 'true',
      observedAt: Infinity,
      ...(name.startsWith('__') && { isCompacted: true, isCompactOnly: true }),
    }
    return own === 'denied' ? [] : [[name, { ...config, minInsyncReplicas: own ?? 1 }] as const]
  })
  const brokerConfigs = brokers.map(
    ({ id }) => [id, { values: valuesOf(id), observedAt: Infinity, ...setup.traits }] as const,
  )
  const store = new TestStore()
    .receives('liveness', probes)
    .receives('topology', topology({ topics, brokers }))
    .receives('configs', configs({}, { topics: new Map(topicConfigs), brokers: new Map(brokerConfigs) }))
  if (reassignments !== 'no response') store.receives('reassignments', reassignments)
  return store.receives('liveness', probes)
}

type Options = ReviewOptions & { readonly clientFiles?: ClientFiles }
const sharedFile = (path: string): ClientFiles => ({ ofExporter: path, ofTools: 'admin.properties' })

const review = (setup: Setup, { clientFiles, ...options }: Options = { planFile: 'fix.json' }): RiskReport =>
  riskReportOf({ ...clusterOf(setup).state, clientFiles }, options)
const commandsOf = ({ steps }: RiskReport): string => steps.flatMap(({ commands }) => commands).join('\n')
const manyTopics = (length: number, partition: PartitionSpec) =>
  Object.fromEntries(Array.from({ length }, (_, index) => [`topic-${index}`, [partition]]))

const reference: Setup = {
  topics: { __consumer_offsets: [on(1), on(2), on(3)], 'test-topic': [on(2, 3), on(3, 1), on(1, 2)] },
  brokerConfig: () => ({
    'default.replication.factor': '1',
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
  }),
}
const protocol25 = () => ({ 'inter.broker.protocol.version': '2.5-IV0' })

it.each([
  [undefined, '--kafka.server=kafka1:9092 --command-config=c.properties'],
  ['eu', '--cluster=eu'],
])("names a running exporter's configuration file for the cluster %s", (cluster, flags) => {
  const clientFiles = { ...sharedFile('c.properties'), configFile: { path: 'e.yml', cluster } }
  expect(review({}, { clientFiles }).steps.flatMap(({ commands }) => commands)).toContain(
    `kafka-ha-exporter check --config.file=e.yml ${flags} --write-plan=reassignment.json`,
  )
})

it('words the steps', async () => {
  const cases: readonly (readonly [string, Setup, Options?])[] = [
    ["the reference test's settings", reference],
    ['without a plan file, and with SASL', {}, { clientFiles: { ofExporter: undefined, ofTools: 'admin.properties' } }],
    ['paths with spaces', {}, { planFile: 'my plan.json', clientFiles: sharedFile('my client.properties') }],
    ['Kafka 2.5', { brokerConfig: protocol25, traits: { reportsIsrLate: true } }],
    ['min ISR above the replication factor', { minIsr: { t: 2 } }],
    ['every replica is needed', { topics: { t: [on(1, 2)], u: [on(1, 2, 3)] }, minIsr: { t: 2, u: 3 } }],
    ['two brokers', { ...reference, topics: single, racks: [undefined, undefined] }],
    [
      'one rack of three',
      { topics: { t: [on(1, 4, 2)], u: [on(1, 4)] }, racks: ['a', 'b', 'c', 'a'], minIsr: { t: 2 } },
    ],
    ['two racks', { racks: ['a', 'a', 'b'] }],
    ['a broker without a rack', { racks: ['a', 'b', undefined] }],
    [
      'unclean elections',
      { topics: { t: [on(1, 2)] }, brokerConfig: () => ({ 'unclean.leader.election.enable': 'true' }) },
    ],
    [
      'brokers differ',
      { topics: { t: [on(1, 2, 3)] }, brokerConfig: (id) => ({ 'min.insync.replicas': id === 3 ? '1' : '2' }) },
    ],
    ['no plan, but configs that need a restart', { ...reference, reassignments: 'no response' }],
    ['a broker is down', { ...reference, down: 2 }],
  ]
  const texts = cases.map(([why, setup, options]) => {
    const { risks = [], steps } = review(setup, options)
    const lines = [
      ...risks.map(({ risk, fix }) => `${risk}: ${fix}`),
      ...steps.flatMap(({ text, commands, properties }, index) => [
        `${index + 1}. ${text}`,
        ...commands,
        ...properties,
      ]),
    ]
    return [why, lines.join('\n')] as const
  })
  await expect(wordingOf(texts)).toMatchFileSnapshot('__snapshots__/fix-steps.txt')
})

it('gives no command for a broker that has been removed', () => {
  const topics = { t: [on(1, 2, 3)] }
  const brokerConfig = (id: number) => ({ 'min.insync.replicas': id % 2 === 1 ? '2' : '1' })
  const four = clusterOf({ topics, brokerConfig, racks: [undefined, undefined, undefined, undefined] })
  const { state } = clusterOf({ topics, brokerConfig }).receives('configs', four.state.view.configs?.value)
  expect(commandsOf(riskReportOf(state))).toContain('--entity-type brokers --entity-name 2 ')
})

describe('no plan', () => {
  const running = { access: 'granted', partitions: [{ topic: 'u', partition: 0, adding: [3] }] } as const
  const lagging = { ...on(1, 2, 3), isr: [1, 2] }

  it.each<[string, Setup]>([
    ['broker 2 is down', { down: 2 }],
    ['a reassignment of 1 partition is running', { topics: { ...single, u: [lagging] }, reassignments: running }],
    ['1 partition is under-replicated', { topics: { ...single, u: [lagging] } }],
    ['1 replica is offline', { topics: { ...single, u: [{ ...lagging, offline: [3] }] } }],
    ['lacks the ACL Describe on the cluster', { reassignments: { access: 'refused', partitions: [] } }],
    ['the controller has not responded', { reassignments: 'no response' }],
    ['only one broker', { racks: [undefined] }],
    ['min.insync.replicas of t is not known', { minIsr: { t: 'denied' } }],
    ['needs a third broker', { topics: { t: [on(1, 2)] }, minIsr: { t: 2 }, racks: [undefined, undefined] }],
    ['too few racks', { topics: { t: [on(1, 2, 3)] }, minIsr: { t: 2 }, racks: ['a', 'a', 'b'] }],
    [
      'broker.rack is not set on broker 4',
      { topics: { t: [on(1, 2, 3)] }, minIsr: { t: 2 }, racks: ['a', 'a', 'a', undefined, 'b'] },
    ],
  ])('and no command, because: %s', (reason, setup) => {
    const report = review(setup)
    expect(report.reassignment.kind).toBe('refused')
    expect(report.reassignment.text).toContain(reason)
    expect(report.steps.map(({ text }) => text).join()).toContain(reason)
    expect(commandsOf(report)).toBe('')
  })

  it('while an empty log directory is offline', () => {
    const { state } = clusterOf({}).receives('disks', { brokers: new Map([[2, [offlineDir]]]) })
    expect(riskReportOf(state).reassignment.text).toContain('a log directory of broker 2 is offline')
  })

  it('and no restart while a broker may be waiting for the quorum', () => {
    const store = clusterOf(reference).pass(1_000)
    const known = store.state.view.configs?.value
    store.receives('configs', configs({}, { ...known, topics: new Map(), unansweredSince: store.now.mono }))
    expect(riskReportOf(store.state).steps.map(({ text }) => text)).toEqual([
      expect.stringContaining('Change nothing yet: the quorum may be lost.'),
    ])
  })

  it('while writes are stalled', () => {
    const topics = { t: [on(1, 2, 3)], u: [on(1)] }
    const { state } = stallOffsets(clusterOf({ topics }), topology({ topics }), [0])
    expect(riskReportOf(state).reassignment.text).toContain('writes to 1 partition are stalled')
  })

  it.each<[string, Setup]>([
    ['a restart stops the partitions', { racks: ['a', 'b', undefined], reassignments: 'no response' }],
    ['Each restart stops writes', { racks: ['a', undefined], topics: { t: [on(1, 2)] }, minIsr: { t: 2 } }],
  ])('so the step for broker.rack warns: %s', (warning, setup) => {
    expect(review(setup).steps.find(({ text }) => text.startsWith('Set broker.rack'))?.text).toContain(warning)
  })

  it('and no step for a safe cluster', () => {
    const report = review({ topics: { t: [on(1, 2, 3)] }, minIsr: { t: 2 } })
    expect(report).toMatchObject({ risks: [], steps: [], reassignment: { kind: 'not_needed' } })
  })
})

describe('the commands', () => {
  it.each<[string, Setup, boolean]>([
    ['Kafka 2.3 cannot list reassignments', { reassignments: { access: 'unsupported', partitions: [] } }, true],
    [
      'Kafka 2.6',
      { brokerConfig: () => ({ 'inter.broker.protocol.version': '2.6-IV0' }), traits: { reportsIsrLate: true } },
      false,
    ],
    ['Kafka 3 with an old protocol version', { brokerConfig: protocol25 }, false],
  ])('use --zookeeper only where the tools need it: %s', (_, setup, usesZookeeper) => {
    const flag = usesZookeeper ? '--zookeeper zk1:2181,zk2:2181/kafka' : '--bootstrap-server kafka1:9092'
    expect(commandsOf(review(setup))).toContain(`kafka-reassign-partitions.sh ${flag} `)
  })

  it.each<[string, Setup, boolean]>([
    ['every topic has three replicas', {}, true],
    [
      'a topic that keeps two replicas inherits it',
      { topics: { two: [on(1, 2)] }, reassignments: 'no response' },
      false,
    ],
    ['a topic that inherits it gets its third replica first', { topics: { two: [on(1, 2)] } }, true],
    ['a topic with two replicas has its own', { topics: { two: [on(1, 2)] }, minIsr: { two: 1 } }, true],
    ["a topic's configs are hidden", { topics: { two: [on(1, 2)] }, minIsr: { two: 'denied' } }, false],
    ['new topics get one replica', { brokerConfig: () => ({ 'default.replication.factor': '1' }) }, false],
    ['the offsets topic would', { brokerConfig: () => ({ 'offsets.topic.replication.factor': '1' }) }, false],
  ])('raise the default min ISR for 3,000 topics only if that is safe: %s', (_, setup, isRaised) => {
    const report = review({ ...setup, topics: { ...manyTopics(3_000, on(1, 2, 3)), ...setup.topics } })
    expect(commandsOf(report).includes('--entity-default')).toBe(isRaised)
    expect(report.steps.some(({ text }) => text.includes('2900 more topics'))).toBe(!isRaised)
    expect(commandsOf(report).length).toBeLessThan(2_000)
  })

  const sh = (script: string): string => execFileSync('bash', ['-c', script], { encoding: 'utf8' })
  const tools = new KafkaTools(undefined, ['[::1]:9092'])

  it('pass names to the tool unchanged', () => {
    const names = ['a b', "it's", '$(echo no)', '`echo no`', '*', '"', '; echo no', '~', '-x']
    const tool = 'kafka-configs.sh() { printf "%s %s\\n" "$2" "$7"; }'
    const expected = names.map((name) => `[::1]:9092 ${name}\n`).join('')
    expect(sh(`${tool}; ${tools.setTopicConfig(names, 'a=b')}`)).toBe(expected)
    expect(sh([tool, ...names.map((name) => tools.setTopicConfig([name], 'a=b'))].join('\n'))).toBe(expected)
  })

  it('leave out names with control characters', () => {
    expect(commandsOf(review({ topics: { 'a\u001b[2J': [on(1, 2, 3)], b: [on(1, 2, 3)] } }))).toMatch(/-name b --/)
  })

  it.each([
    ['all are complete', ['is complete.', 'is completed.'], 0, true],
    ['one stays in progress', ['is completed.', 'is still in progress.'], 3, false],
    ['the reassignment never started', ['but replica set is 1 rather than 1,2,3.'], 0, false],
    ['the tool fails', [], 0, false],
  ])('end the wait, and continue only if every partition is complete: %s', (_, states, sleeps, isComplete) => {
    const lines = states.map((state) => `echo 'Reassignment of partition complete-0 ${state}';`).join(' ')
    const stubs = `kafka-reassign-partitions.sh() { ${lines} :; }; sleep() { echo SLEPT; }; seq() { echo 1 2 3; }`
    const next = onlyIf([tools.isReassigned('fix.json', 2)], 'echo CHANGED')
    const output = sh(`${stubs}; ${tools.awaitReassignment('fix.json', 2)} && echo DONE; ${next}; :`)
    expect(output.split('SLEPT')).toHaveLength(sleeps + 1)
    expect([output.includes('DONE'), output.includes('CHANGED')]).toEqual([isComplete, isComplete])
  })

  it.each([
    ['Elr: \tLastKnownElr: ', true],
    ['Elr: N/A\tLastKnownElr: N/A', true],
    ['Elr: 2\tLastKnownElr: ', false],
    ['Elr: \tLastKnownElr: 2', false],
  ])('change min ISR with %j: %s', (line, isChanged) => {
    const output = sh(`kafka-topics.sh() { echo '${line}'; }; ${onlyIf([tools.hasNoElr()], 'echo CHANGED')}; :`)
    expect(output.includes('CHANGED')).toBe(isChanged)
  })

  it('leave min ISR alone if the ELRs cannot be read', () => {
    expect(sh(`kafka-topics.sh() { false; }; ${onlyIf([tools.hasNoElr()], 'echo CHANGED')}; :`)).not.toContain(
      'CHANGED',
    )
  })

  it('delete only the named topic', () => {
    expect(tools.deleteTopic('ha.canary')).toContain("--topic 'ha[.]canary'")
  })
})

describe('a broker that is being decommissioned', () => {
  const racks = [undefined, undefined, undefined, undefined]
  const planOf = (topics: NonNullable<Setup['topics']>, cordoned: readonly number[]) =>
    riskReportOf(
      clusterOf({ topics, racks }).receives('disks', { brokers: new Map(), cordoned: new Set(cordoned) }).state,
    ).reassignment
  const even = { t: [on(1), on(2), on(3)], u: [on(1, 2, 4), on(3, 4, 1)] }

  it.each([
    ['almost drained', { ...even, u: [on(1, 2, 4), on(1, 2, 3), on(1, 2, 3)] }, []],
    ['cordoned', even, [4]],
  ])('gets no new replicas if it is %s', (_, topics, cordoned) => {
    const plan = planOf(topics, cordoned)
    expect(plan.kind === 'plan' && plan.planFileText().match(/\[[1-3],[1-3],[1-3]\]/g)).toHaveLength(3)
  })

  it('is named if the plan cannot do without it', () => {
    const plan = planOf(even, [3, 4])
    expect(plan.kind).toBe('refused')
    expect(plan.text).toContain('cordoned')
  })
})

it('the page shows the same steps', () => {
  const state = { ...clusterOf(reference).state, clientFiles: sharedFile('admin.properties') }
  const html = risksView({ state: () => state }, { root: './', hasRunbook: true }).body.toString()
  const shown = html
    .replace(/<\/?span[^>]*>/g, '')
    // The page gives each statement of a command its own line.
    .replace(/\b(do|then|else)<br> */g, '$1 ')
    .replace(/<br> */g, '; ')
    .replaceAll('&quot;', '"')
    .replace(/&#(\d+);/g, (_, code) => String.fromCharCode(Number(code)))
  const { steps } = riskReportOf(state)
  expect(steps).toHaveLength(6)
  for (const { text, commands, properties } of steps) {
    for (const line of [text, ...commands, ...properties]) expect(shown).toContain(line)
  }
})
