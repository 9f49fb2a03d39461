/** The steps of .ci/run. They start in this order. Keep a step under 15 minutes on two cores. */

export interface Step {
  readonly name: string
  readonly in: 'gate' | 'all'
  /** Two `paired` steps run at a time. The others follow, one at a time: they rebuild dist/, share tools, or judge times. */
  readonly runs: 'paired' | 'alone'
  readonly about: string
  readonly command: string
  /** The command takes vitest's flags. */
  readonly hasReport: boolean
  /** `--resume` repeats only these steps after a change to the manual. */
  readonly readsManual?: boolean
  /** The step needs root, or the programs of `.ci/install --all`. */
  readonly needsRoot?: boolean
  /** For a step that runs a part of a suite: parts of the paths of its test files. */
  readonly part?: { readonly suite: string; readonly files: readonly string[] }
}

/** A generous deadline that only ends a step that hangs. */
export const deadlineMinutes = 45

type Work = Omit<Step, 'name' | 'in' | 'runs' | 'about'>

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
const table: readonly (readonly [name: string, Step['in'], Step['runs'], about: string, Work])[] = [
  ['test',                  'gate', 'paired', 'npm test, in a path with spaces',           manual(tests('scripts/ci/in-copy.sh npm test --'))],
  ['drills-zookeeper',      'gate', 'paired', 'real failures with ZooKeeper',              drills('zookeeper')],
  ['slow',                  'gate', 'paired', 'slower tests, and those that need tools',   manual(suite('slow'))],
  ['drills-kraft',          'gate', 'paired', 'real failures with KRaft',                  drills('kraft')],
  ['simulator',             'gate', 'paired', 'simulated faults',                          long('suites/simulator/')],
  ['recordings',            'gate', 'paired', 'replays of real outages',                   long('suites/recordings/')],
  ['browser',               'gate', 'paired', 'the pages in Chromium',                     suite('browser')],
  ['lint',                  'gate', 'paired', 'the linter and the formatter',              manual(shell('npm run lint'))],
  ['types',                 'gate', 'paired', 'the type check',                            shell('npm run typecheck')],

  ['consumers',             'all',  'alone',  'real consumers, broken and healthy',        suite('consumers')],
  ['nights',                'all',  'alone',  'random real faults, judged by clients',     suite('night')],
  ['rules',                 'all',  'paired', 'rules and dashboards, with promtool',       long('outputs/rules/ suites/dashboards/')],
  ['long-inputs',           'all',  'paired', 'subcommands, logs and fuzzing',             long('collect/ commands/ suites/fuzz/ tooling/')],
  ['long-engine',           'all',  'paired', 'verdicts, and simulated consumers',         long('engine/ suites/consumers/')],
  ['long-outputs',          'all',  'paired', 'incidents, alerts, pages, the state file',  long('answers/ outputs/alerts/ outputs/metrics/ outputs/state-file/ outputs/web/')],
  ['services',              'all',  'paired', 'mocks of managed services',                 suite('services')],
  ['drills-reference',      'all',  'paired', 'lost brokers on Kafka 2.6',                 drills('reference')],
  ['drills-ensemble',       'all',  'paired', 'ZooKeeper paused, cut off or lost',         root(drills('ensemble'))],
  ['drills-operations',     'all',  'paired', 'pauses, elections and reassignments',       root(drills('operations'))],
  ['drills-causes',         'all',  'paired', 'the causes and costs of failovers',         root(drills('causes'))],
  ['drills-controllers',    'all',  'paired', 'further failures with KRaft',               root(drills('controllers'))],
  ['drills-topics',         'all',  'paired', "a topic's page and its availability",       drills('topics')],
  ['drills-degraded',       'all',  'paired', 'brokers that respond and do not work',      root(drills('degraded'))],
  ['drills-harm',           'all',  'paired', "requests that hold a broker's threads",     root(shell('npm run trial -- harm last-broker hung-disk --arms one,late'))],
  ['drills-config-lock',    'all',  'paired', "a held lock on a broker's configs",         root(shell('npm run trial -- harm config-lock --arms late'))],
  ['drills-authorizer',     'all',  'paired', 'an authorizer that is slow for each topic', shell('npm run trial -- harm slow-authorizer')],
  ['overload-zookeeper',    'all',  'paired', 'overloaded brokers on Kafka 2.6',           shell('npm run trial -- overload zookeeper-one zookeeper-all')],
  ['overload-kraft',        'all',  'paired', 'overloaded brokers with KRaft',             shell('npm run trial -- overload kraft-one kraft-all secured')],
  ['drills-lost-request',   'all',  'paired', 'lost requests to a healthy broker',         shell('npm run trial -- lost-request')],
  ['disks-ahead',           'all',  'paired', 'a filling disk pages, harmless ones do not', root(shell('npm run trial -- disks ahead'))],
  ['disks-crash',           'all',  'paired', 'the steps after disks have filled up',      root(shell('npm run trial -- disks crash late'))],
  ['repair-zookeeper',      'all',  'paired', 'following the steps repairs Kafka 2.6',     root(shell('npm run trial -- repair'))],
  ['repair-kraft',          'all',  'paired', 'following the steps repairs KRaft',         root(shell('npm run trial -- repair --kraft'))],
  ['own-connections',       'all',  'paired', "only the exporter's connections fail",      root(shell('npm run trial -- own-connections --minutes 4'))],
  ['warnings-kraft',        'all',  'paired', 'faults that build up, with KRaft',          shell('npm run trial -- early-warnings')],
  ['warnings-zookeeper',    'all',  'paired', 'faults that build up, with ZooKeeper',      shell('npm run trial -- early-warnings --deployment --kafka 2.6.0')],
  ['pauses-kraft',          'all',  'paired', 'a broker keeps pausing, with KRaft',        root(shell('npm run trial -- recurring pauses:6:20 pauses:3:10'))],
  ['flaps-kraft',           'all',  'paired', 'a link flaps, or is lossy, with KRaft',     root(shell('npm run trial -- recurring flaps:6:20 loss:20'))],
  ['lookalikes-kraft',      'all',  'paired', 'MTU, own loss and rolls, with KRaft',       root(shell('npm run trial -- recurring mtu own-loss:30 none rolls:2 --seconds 140'))],
  ['pauses-zookeeper',      'all',  'paired', 'a broker keeps pausing, with ZooKeeper',    root(shell('npm run trial -- recurring pauses:6:20 pauses:3:10 --kafka 2.6.0'))],
  ['flaps-zookeeper',       'all',  'paired', 'a link flaps, or is lossy, with ZooKeeper', root(shell('npm run trial -- recurring flaps:6:20 loss:20 --kafka 2.6.0'))],
  ['lookalikes-zookeeper',  'all',  'paired', 'MTU, own loss and rolls, with ZooKeeper',   root(shell('npm run trial -- recurring mtu own-loss:30 none rolls:2 --seconds 140 --kafka 2.6.0'))],
  ['integration-security',  'all',  'paired', 'TLS, authentication and addresses',         manual(integration('addresses ca-files certificates connections controller-listener hostile java-parsers kerberos logins named secured'))],
  ['integration-zookeeper', 'all',  'paired', 'ZooKeeper, and the migration to KRaft',     integration('migration zookeeper-admin zookeeper-clients zookeeper-session zookeeper-settings zookeeper-tls')],
  ['integration-alerts',    'all',  'paired', 'alerts and consumer groups',                integration('alerts groups')],
  ['integration-lag',       'all',  'paired', 'the alerts on consumer lag',                integration('lag-alert')],
  ['integration-routing',   'all',  'paired', "the guide's Alertmanager route",            manual(integration('one-incident'))],
  ['integration-kafka4',    'all',  'paired', 'the features of Kafka 4',                   integration('kafka4')],
  ['integration-tiered',    'all',  'paired', 'tiered storage',                            integration('tiered')],
  ['integration-features',  'all',  'alone',  'the canary, settings and other servers',    integration('canary failover-test other-servers settings')],
  ['integration-checks',    'all',  'paired', 'check, logs and the testbed',               integration('check check-fixes log-faults log-rotation logs testbed')],
  ['sidecars',              'all',  'paired', 'exit causes through sidecars',              root(shell('npm run trial -- sidecars'))],
  ['integration-packages',  'all',  'alone',  'packages, upgrades and a fleet',            manual(integration('archive fleet installed package upgrades'))],
  ['chart',                 'all',  'alone',  'the rendered Helm chart',                   manual(root(suite('chart')))],
  ['workflows',             'all',  'alone',  'the GitHub workflows, with actionlint',     root(shell('eval "$(scripts/chart-tools.sh)" && actionlint'))],
  ['kubernetes-chart',      'all',  'alone',  'the chart on a real control plane',         kubernetes('chart lease pending-replica upgrades')],
  ['kubernetes-drains',     'all',  'alone',  'node drains',                               manual(kubernetes('drains public-reports'))],
  ['kubernetes-sequences',  'all',  'alone',  'random drains, and drains of real brokers', kubernetes('real-kafka sequences')],
  ['kubernetes-logs',       'all',  'alone',  'why the pods of real brokers died',         kubernetes('pod-logs')],
  ['image',                 'all',  'alone',  'the images, built and run with buildah',    root(shell('npm run suite -- image'))],
]

export const steps: readonly Step[] = table.map(([name, set, runs, about, work]) => ({
  name,
  in: set,
  runs,
  about,
  ...work,
}))
