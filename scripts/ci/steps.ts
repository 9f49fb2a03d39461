/** The steps of .ci/run. Each lane starts its steps in this order. Keep a step under 15 minutes on two cores. */

export interface Step {
  readonly name: string
  readonly in: 'gate' | 'all'
  /**
   * Steps that assert timings run in the foreground, one at a time. The background uses the CPU
   * time that they leave.
   */
  readonly lane: 'foreground' | 'background'
  readonly about: string
  readonly command: string
  /** The command takes vitest's flags. */
  readonly hasReport: boolean
  /** `--resume` repeats only these steps after a change to the manual. */
  readonly readsManual?: boolean
  /** It needs root, or the programs of `.ci/install --all`. */
  readonly needsRoot?: boolean
  /** For a step that runs a part of a suite: parts of the paths of its test files. */
  readonly part?: { readonly suite: string; readonly files: readonly string[] }
}

/** Only ends a step that hangs. A background step may spend most of the gate waiting for the CPU. */
export const deadlineMinutes = 45

type Work = Omit<Step, 'name' | 'in' | 'lane' | 'about'>

const shell = (command: string): Work => ({ command, hasReport: false })
const tests = (command: string): Work => ({ command, hasReport: true })
const suite = (name: string): Work => tests(`npm run suite -- ${name}`)
const part = (name: string, files: readonly string[]): Work => ({
  ...suite(`${name} ${files.join(' ')}`),
  part: { suite: name, files },
})
const named = (folder: string, names: string): Work =>
  part(
    folder,
    names.split(' ').map((name) => `${folder}/${name}.test.ts`),
  )
const manual = (work: Work): Work => ({ ...work, readsManual: true })
const root = (work: Work): Work => ({ ...work, needsRoot: true })

const long = (paths: string): Work =>
  part(
    'long',
    paths.split(' ').map((path) => `test/${path}`),
  )
const drills = (set: string): Work => tests(`DRILLS=${set} npm run suite -- drills`)
const integration = (names: string): Work => root(named('integration', names))
const kubernetes = (names: string): Work => root(named('kubernetes', names))

// prettier-ignore
const table: readonly (readonly [name: string, Step['in'], Step['lane'], about: string, Work])[] = [
  ['test',                  'gate', 'foreground', "the README's npm test",                     manual(tests('npm test --'))],
  ['slow',                  'gate', 'foreground', 'slower tests, and those that need tools',   manual(suite('slow'))],
  ['drills-zookeeper',      'gate', 'foreground', 'real failures with ZooKeeper',              drills('zookeeper')],
  ['drills-kraft',          'gate', 'foreground', 'real failures with KRaft',                  drills('kraft')],
  ['browser',               'gate', 'foreground', 'the pages in Chromium',                     suite('browser')],
  ['types',                 'gate', 'background', 'the type check',                            shell('npm run typecheck')],
  ['lint',                  'gate', 'background', 'the linter and the formatter',              manual(shell('npm run lint'))],
  ['simulator',             'gate', 'background', 'stories of faults and of consumers',        long('suites/simulator/')],
  ['recordings',            'gate', 'background', 'replays of real outages',                   long('suites/recordings/')],

  ['consumers',             'all',  'foreground', 'real consumers, broken and healthy',        suite('consumers')],
  ['nights',                'all',  'foreground', 'random real faults, judged by clients',     suite('night')],
  ['rules',                 'all',  'foreground', 'rules and dashboards, with promtool',       long('outputs/rules/ suites/dashboards/')],
  ['long-inputs',           'all',  'foreground', 'subcommands, logs and fuzzing',             long('collect/ commands/ suites/fuzz/ tooling/')],
  ['long-outputs',          'all',  'foreground', 'incidents, pages and the state file',       long('answers/ engine/ outputs/metrics/ outputs/state-file/ outputs/web/')],
  ['services',              'all',  'foreground', 'mocks of managed services',                 suite('services')],
  ['drills-reference',      'all',  'foreground', 'lost brokers on Kafka 2.6',                 drills('reference')],
  ['drills-ensemble',       'all',  'foreground', 'ZooKeeper paused, cut off or lost',         root(drills('ensemble'))],
  ['drills-operations',     'all',  'foreground', 'pauses, elections and reassignments',       root(drills('operations'))],
  ['drills-causes',         'all',  'foreground', 'the causes and costs of failovers',         root(drills('causes'))],
  ['drills-controllers',    'all',  'foreground', 'further failures with KRaft',               root(drills('controllers'))],
  ['drills-degraded',       'all',  'foreground', 'brokers that respond and do not work',      root(drills('degraded'))],
  ['integration-security',  'all',  'foreground', 'TLS, authentication and addresses',         integration('addresses ca-files certificates connections hostile java-parsers kerberos logins named secured')],
  ['integration-zookeeper', 'all',  'foreground', 'ZooKeeper, and the migration to KRaft',     integration('migration zookeeper-admin zookeeper-clients zookeeper-session zookeeper-settings zookeeper-tls')],
  ['integration-alerts',    'all',  'foreground', 'alerts and consumer lag',                   integration('alerts groups lag-alert')],
  ['integration-features',  'all',  'foreground', "the canary, and Kafka's newer features",    integration('canary failover-test kafka4 other-servers settings tiered')],
  ['integration-checks',    'all',  'foreground', 'check, logs and the testbed',               integration('check check-fixes log-faults log-rotation logs testbed')],
  ['sidecars',              'all',  'foreground', 'exit causes through sidecars',              root(shell('npm run trial -- sidecars'))],
  ['integration-packages',  'all',  'foreground', 'packages, upgrades and a fleet',            manual(integration('archive fleet installed package upgrades'))],
  ['chart',                 'all',  'foreground', 'the rendered Helm chart',                   manual(root(suite('chart')))],
  ['workflows',             'all',  'foreground', 'the GitHub workflows, with actionlint',     root(shell('eval "$(scripts/chart-tools.sh)" && actionlint'))],
  ['kubernetes-chart',      'all',  'foreground', 'the chart on a real control plane',         kubernetes('chart lease pending-replica upgrades')],
  ['kubernetes-drains',     'all',  'foreground', 'node drains',                               manual(kubernetes('drains public-reports'))],
  ['kubernetes-sequences',  'all',  'foreground', 'random drains, and drains of real brokers', kubernetes('real-kafka sequences')],
  ['kubernetes-logs',       'all',  'foreground', 'why the pods of real brokers died',         kubernetes('pod-logs')],
  ['image',                 'all',  'foreground', 'the images, built and run with buildah',    root(shell('npm run suite -- image'))],
]

export const steps: readonly Step[] = table.map(([name, set, lane, about, work]) => ({
  name,
  in: set,
  lane,
  about,
  ...work,
}))
