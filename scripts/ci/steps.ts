/** The steps of .ci/run. They start in this order. Keep a step under 15 minutes on two cores. */

/** Each set includes the ones before it. The gate aims at 12 minutes on two cores, and a release's checks at 90. */
export const sets = ['gate', 'release', 'nightly'] as const

export type StepSet = (typeof sets)[number]

export interface Step {
  readonly name: string
  /** The smallest set that has the step. */
  readonly in: StepSet
  /**
   * Two `paired` steps run at a time. The `alone` steps follow, one at a time, because they rebuild dist/ or judge
   * times. An `aside` step needs neither dist/ nor Kafka, so those run, one at a time, beside the first `alone` steps.
   */
  readonly runs: 'paired' | 'alone' | 'aside'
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
const simulator = (names: string): Work => long(names.replaceAll(/\S+/g, 'suites/simulator/$&.long'))
const drills = (set: string): Work => tests(`DRILLS=${set} npm run suite -- drills`)
const trial = (args: string): Work => shell(`npm run trial -- ${args}`)
const integration = (names: string): Work => root(named('integration', names))
const kubernetes = (names: string): Work => root(named('kubernetes', names))

/** The year and the day of the year. The output names each failing seed. */
const seedOfTheDay = '"$(date +%y%j)000"'

// prettier-ignore
const table: readonly (readonly [name: string, Step['in'], Step['runs'], about: string, Work])[] = [
  ['test',                  'gate',    'paired', 'npm test, in a path with spaces',            manual(tests('scripts/ci/in-copy.sh npm test --'))],
  ['slow',                  'gate',    'paired', 'slower tests, and those that need tools',    manual(suite('slow'))],
  ['simulator',             'gate',    'paired', 'stories of the simulated world',             simulator('simulator detection')],
  ['recordings',            'gate',    'paired', 'replays of real outages',                    long('suites/recordings/recordings.')],
  ['browser',               'gate',    'paired', 'the pages in Chromium',                      suite('browser')],
  ['lint',                  'gate',    'paired', 'the linter and the formatter',               manual(shell('npm run lint'))],
  ['types',                 'gate',    'paired', 'the type check',                             shell('npm run typecheck')],

  ['faults-broker',         'release', 'paired', 'a broker pauses, or cannot start',           trial('faults pause pauses failed-starts failed-disk')],
  ['stories-fixed',         'release', 'paired', 'fixed stories, beside real runs',            simulator('real-runs fixed-stories check-beside own-connections incidents report-judge leaving refusing-leader')],
  ['stories-random',        'release', 'paired', 'more random stories',                        trial('simulate --stories 150 --seed 1001')],
  ['months',                'release', 'paired', 'healthy months must not page',               trial('simulate --months 12 --seed 1')],
  ['recordings-more',       'release', 'paired', 'replays with restarts, and of migrations',   long('suites/recordings/restarts. suites/recordings/migration.')],
  ['rules',                 'release', 'paired', 'rules and dashboards, with promtool',        long('outputs/rules/ suites/dashboards/')],
  ['faults-requests',       'release', 'paired', 'slow, lost and refused requests',            trial('faults overload slow-authorizer lost-request own-connection')],
  ['long-inputs',           'release', 'paired', 'subcommands, logs and fuzzing',              long('collect/ commands/ suites/fuzz/ tooling/')],
  ['drills-zookeeper',      'release', 'paired', 'real failures with ZooKeeper',               drills('zookeeper')],
  ['long-engine',           'release', 'paired', 'verdicts, and simulated consumers',          long('checks/ engine/ suites/consumers/')],
  ['drills-kraft',          'release', 'paired', 'real failures with KRaft',                   drills('kraft')],
  ['long-outputs',          'release', 'paired', 'incidents, alerts, pages, the state file',   long('answers/ outputs/alerts/ outputs/metrics/ outputs/state-file/ outputs/web/')],
  ['drills-reference',      'release', 'paired', 'stopped and cut-off nodes on Kafka 2.6',     root(drills('reference'))],
  ['services',              'release', 'paired', 'mocks of managed services',                  long('suites/services/')],
  ['integration-security',  'release', 'paired', 'TLS, authentication and addresses',          manual(integration('addresses ca-files certificates connections controller-listener hostile java-parsers kerberos logins named secured'))],
  ['kubernetes-drains',     'release', 'paired', 'node drains',                                manual(kubernetes('drains public-reports'))],
  ['drills-degraded',       'release', 'paired', 'brokers that respond and do not work',       root(drills('degraded'))],
  ['drills-losses',         'release', 'paired', 'an unclean election, and a full disk',       root(drills('losses'))],
  ['harm',                  'release', 'paired', "a hung disk holds a broker's threads",       root(trial('harm hung-disk --arms one'))],
  ['integration-packages',  'release', 'alone',  'packages, upgrades and a fleet',             manual(integration('archive fleet installed package upgrades'))],
  ['consumers',             'release', 'alone',  'real consumers, broken and healthy',         suite('consumers')],
  ['nights',                'release', 'alone',  'random real faults, judged by clients',      suite('night')],
  ['chart',                 'release', 'aside',  'the rendered Helm chart',                    manual(root(suite('chart')))],
  ['workflows',             'release', 'aside',  'the GitHub workflows, with actionlint',      root(shell('eval "$(scripts/chart-tools.sh)" && actionlint'))],
  ['image',                 'release', 'aside',  'the images, built and run with buildah',     root(shell('npm run suite -- image'))],

  ['stories-new',           'nightly', 'paired', 'random stories with the seeds of the day',   trial(`simulate --stories 250 --seed ${seedOfTheDay}`)],
  ['months-new',            'nightly', 'paired', 'healthy months with the seeds of the day',   trial(`simulate --months 30 --seed ${seedOfTheDay}`)],
  ['services-full',         'nightly', 'paired', 'each service mock, for ten minutes',         suite('services')],
  ['drills-ensemble',       'nightly', 'paired', 'the rest of the reference test',             root(drills('ensemble'))],
  ['drills-operations',     'nightly', 'paired', 'pauses, elections and reassignments',        root(drills('operations'))],
  ['drills-causes',         'nightly', 'paired', 'frozen metadata, and causes of failovers',   root(drills('causes'))],
  ['drills-controllers',    'nightly', 'paired', 'further failures with KRaft',                root(drills('controllers'))],
  ['drills-topics',         'nightly', 'paired', "a topic's page and its availability",        drills('topics')],
  ['drills-replication',    'nightly', 'paired', 'brokers that cannot replicate',              root(drills('replication'))],
  ['faults-zookeeper',      'nightly', 'paired', 'pauses and overload with ZooKeeper',         trial('faults pauses overload own-connection --kafka 2.6.0')],
  ['harm-zookeeper',        'nightly', 'paired', 'threads that wait for ZooKeeper',            trial('harm last-broker no-zookeeper --arms two')],
  ['harm-locks',            'nightly', 'paired', 'threads that wait for a lock',               root(trial('harm hung-disk hung-leader config-lock --arms late'))],
  ['harm-authorizer',       'nightly', 'paired', 'threads that wait for an authorizer',        trial('harm slow-authorizer')],
  ['links-kraft',           'nightly', 'paired', 'a link flaps, or is lossy, with KRaft',      root(trial('bad-links flaps:6:20 loss:20'))],
  ['links-zookeeper',       'nightly', 'paired', 'a link flaps, or is lossy, with ZooKeeper',  root(trial('bad-links flaps:6:20 loss:20 --kafka 2.6.0'))],
  ['links-lookalikes',      'nightly', 'paired', "a wrong MTU, and the exporter's own loss",   root(trial('bad-links mtu own-loss:30 --seconds 140'))],
  ['disks-ahead',           'nightly', 'paired', 'a filling disk pages, harmless ones do not', root(trial('disks ahead'))],
  ['disks-crash',           'nightly', 'paired', 'the steps after disks have filled up',       root(trial('disks crash late'))],
  ['repair-zookeeper',      'nightly', 'paired', 'following the steps repairs Kafka 2.6',      root(trial('repair'))],
  ['repair-kraft',          'nightly', 'paired', 'following the steps repairs KRaft',          root(trial('repair --kraft'))],
  ['leaving-kraft',         'nightly', 'paired', 'a broker and a controller leave for good',   trial('leaving')],
  ['leaving-zookeeper',     'nightly', 'paired', 'a broker and a ZooKeeper server leave',      trial('leaving --kafka 3.9.1')],
  ['warnings-kraft',        'nightly', 'paired', 'faults that build up, with KRaft',           trial('early-warnings')],
  ['warnings-zookeeper',    'nightly', 'paired', 'faults that build up, with ZooKeeper',       trial('early-warnings --deployment --kafka 2.6.0')],
  ['files-ahead',           'nightly', 'paired', 'leaked connections page in time',            root(trial('open-files ahead'))],
  ['files-crash',           'nightly', 'paired', 'the steps after a leak has killed brokers',  root(trial('open-files crash --kafka 2.6.0'))],
  ['files-harmless',        'nightly', 'paired', 'open files that only seem to leak',          root(trial('open-files harmless'))],
  ['heap-flood',            'nightly', 'paired', 'a heap that fills, or only seems to',        root(trial('heap flood'))],
  ['heap-pauses',           'nightly', 'paired', 'pauses with and without collections',        root(trial('heap pauses'))],
  ['changes-kraft',         'nightly', 'paired', 'changes, and a reset undone, with KRaft',    trial('changes')],
  ['changes-zookeeper',     'nightly', 'paired', 'changes, and a reset undone, on 3.9',        trial('changes --kafka 3.9.1')],
  ['sidecars',              'nightly', 'paired', 'exit causes through sidecars',               root(trial('sidecars'))],
  ['workloads',             'nightly', 'paired', 'real load raises no false alarm',            trial('nights --workloads bursts+transactions+reassignment --minutes 5 --canary on --out "$TESTBED_EVIDENCE"')],
  ['integration-zookeeper', 'nightly', 'paired', 'ZooKeeper, and the migration to KRaft',      integration('migration zookeeper-admin zookeeper-clients zookeeper-session zookeeper-settings zookeeper-tls')],
  ['integration-groups',    'nightly', 'paired', 'consumer groups, and the dashboard',         integration('dashboard groups')],
  ['integration-lag',       'nightly', 'paired', 'the alerts on consumer lag',                 integration('lag-alert')],
  ['integration-routing',   'nightly', 'paired', "the guide's Alertmanager route",             manual(integration('one-incident'))],
  ['integration-kafka4',    'nightly', 'paired', 'the features of Kafka 4',                    integration('kafka4')],
  ['integration-tiered',    'nightly', 'paired', 'tiered storage',                             integration('tiered')],
  ['integration-checks',    'nightly', 'paired', 'check, logs and the testbed',                integration('check check-fixes log-faults log-rotation logs testbed')],
  ['integration-features',  'nightly', 'alone',  'the canary, settings and other servers',     integration('canary failover-test other-servers settings')],
  ['kubernetes-chart',      'nightly', 'alone',  'the chart on a real control plane',          kubernetes('chart lease pending-replica upgrades')],
  ['kubernetes-sequences',  'nightly', 'alone',  'random drains, and drains of real brokers',  kubernetes('real-kafka sequences')],
  ['kubernetes-logs',       'nightly', 'alone',  'why the pods of real brokers died',          kubernetes('pod-logs')],
]

export const steps: readonly Step[] = table.map(([name, set, runs, about, work]) => ({
  name,
  in: set,
  runs,
  about,
  ...work,
}))

export const stepsOf = (set: StepSet): readonly Step[] =>
  steps.filter((step) => sets.indexOf(step.in) <= sets.indexOf(set))
