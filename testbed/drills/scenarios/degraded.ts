/** Scenarios in which a broker answers and does not work. `../degraded/judge.ts` says what must hold in all of them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { getDistribution } from '../../servers/distribution.ts'
import { javaCommand } from '../../helpers/java.ts'
import { runOrThrow } from '../../helpers/run.ts'
import type { Cluster } from '../../types.ts'
import { waitUntil } from '../../helpers/wait.ts'
import { writeOnce } from '../../clients/witness/numbered.ts'
import { CONFIG_TOOLS, electPreferredLeaders, fill, setBrokerConfig } from '../cluster.ts'
import { healthy as isHealthy } from '../conditions.ts'
import { askMayStop } from '../degraded/operator.ts'
import { ASSIGNMENT, PARTITIONS, TOPIC, type Outage, type Site } from '../degraded/outage.ts'
import type { Scenario } from '../scenario.ts'
import { createdTopic, deletedTopic } from './claims.ts'

const MIN_ISR_2 = { 'min.insync.replicas': '2' }
/** More than a broker's default `num.io.threads`. */
const WRITES_THAT_USE_UP_THREADS = 10
const REJOIN_DEADLINE_MS = 180_000
/** Long enough for a broker that the controller can reach to rejoin its ISRs. */
const REJOIN_MS = 5_000
const COMMAND_DEADLINE_MS = 180_000
const THROTTLE = { 'follower.replication.throttled.rate': '10000' }
/** More than half an hour at the throttled rate. */
const BACKLOG_BYTES = 20_000_000

function scenario(name: string, title: string, config: Readonly<Record<string, string>>, outage: Outage): Scenario {
  return {
    name,
    title,
    plan: 'namespaces',
    withoutLogs: true,
    steps: [
      ...createdTopic({ name: TOPIC, replicaAssignment: ASSIGNMENT, config }, PARTITIONS.length),
      { outage },
      ...deletedTopic(TOPIC),
    ],
  }
}

const HUNG_DISK = scenario('HUNG-DISK', "a broker's disk hangs, until its request threads are used up", MIN_ISR_2, {
  begin: ({ cluster, culprit }) => cluster.faults.freezeDisk(culprit),
  worsen: async ({ cluster, culprit, healthy, drill }) => {
    drill.print(`writes use up the request threads of broker ${culprit}`)
    const bootstrap = cluster.bootstrap.filter((_, index) => healthy.includes(index + 1))
    await Promise.all(Array.from({ length: WRITES_THAT_USE_UP_THREADS }, () => writeOnce(bootstrap, culprit - 1)))
  },
  repair: ({ cluster, culprit }) => cluster.faults.thawDisk(culprit),
  foundBy: ['check_broker', 'repair', 'replace_disk'],
  isRepairSlow: true,
  stopsAppends: true,
  reasons: ['not_writing', 'not_replicating'],
})

type Link = readonly [from: number, to: number]

function blocked(linksOf: (site: Site) => readonly Link[]): Pick<Outage, 'begin' | 'repair'> {
  const change = (verb: 'block' | 'unblock') => async (site: Site) => {
    await Promise.all(linksOf(site).map(([from, to]) => site.cluster.faults[verb](from, to)))
  }
  return { begin: change('block'), repair: change('unblock') }
}

const outgoing = ({ culprit, healthy }: Site): readonly Link[] => healthy.map((peer) => [culprit, peer])
const incoming = ({ culprit, healthy }: Site): readonly Link[] => healthy.map((peer) => [peer, culprit])

const NO_FETCH = scenario(
  'NO-FETCH',
  'a broker cannot fetch from the others, with min ISR 1',
  { 'min.insync.replicas': '1' },
  { ...blocked(outgoing), foundBy: ['check_broker', 'check_network', 'repair'], reasons: ['not_replicating'] },
)

const ISOLATED = scenario(
  'ISOLATED',
  'a broker is cut off from its peers, but not from clients or the quorum',
  MIN_ISR_2,
  {
    ...blocked((site) => [...outgoing(site), ...incoming(site)]),
    foundBy: ['check_network', 'repair'],
    losesFollowers: true,
    reasons: ['isolated'],
  },
)

async function restart({ drill, culprit }: Site, meanwhile: () => Promise<void> | void): Promise<void> {
  await drill.act('stop', `kafka${culprit}`)
  await meanwhile()
  await drill.act('start', `kafka${culprit}`)
}

const WRONG_ADDRESS = scenario('WRONG-ADDRESS', 'a broker advertises a wrong inter-broker address', MIN_ISR_2, {
  begin: async (site) => {
    const { cluster, culprit, drill } = site
    await restart(site, () => cluster.faults.advertise(culprit, 'wrong'))
    // A ZooKeeper-mode controller uses the wrong address too, so the broker never learns of its replicas.
    if (cluster.mode === 'zookeeper') return sleep(REJOIN_MS)
    await waitUntil(isHealthy.name, () => isHealthy.holds(drill.moment()), REJOIN_DEADLINE_MS)
    const leads = (): boolean => drill.moment().truth.named.get(`${TOPIC}/${culprit - 1}`)?.leader === culprit
    // The outage begins with the election, and Kafka's tool may exit seconds later.
    await Promise.race([
      electPreferredLeaders(cluster),
      waitUntil(`broker ${culprit} leads`, leads, REJOIN_DEADLINE_MS),
    ])
  },
  repair: async (site) => {
    const { answer, text } = await askMayStop(site, site.culprit, 'only-copy')
    site.drill.print(`may-stop ${site.culprit} --accept=only-copy: ${answer}: ${text}`)
    await restart(site, () => site.cluster.faults.advertise(site.culprit, 'right'))
  },
  foundBy: ['check_settings'],
  reasons: ['not_fetched_from', 'not_replicating', 'isolated'],
})

const THROTTLED = scenario(
  'THROTTLE',
  'a replication throttle was left behind, and a restarted broker cannot catch up',
  { ...MIN_ISR_2, 'follower.replication.throttled.replicas': '*' },
  {
    begin: async (site) => {
      await setBrokerConfig(site.cluster, site.culprit, THROTTLE)
      await restart(site, () => fill(site.cluster, TOPIC, 0, BACKLOG_BYTES))
    },
    repair: ({ cluster }, advice) => runConfigCommand(cluster, advice),
    foundBy: ['remove_throttle'],
    reasons: [],
  },
)

/** Pastes the command in the advice into a shell, as printed. */
async function runConfigCommand(cluster: Cluster, advice: string): Promise<void> {
  const printed = advice.split('`').find((part, index) => index % 2 === 1 && part.includes('kafka-configs.sh'))
  if (printed === undefined) throw new Error(`no kafka-configs.sh command in: ${advice}`)
  const { libs } = await getDistribution(cluster.kafka)
  const calls = CONFIG_TOOLS.map(
    (mainClass) => `'${javaCommand()}' -XX:TieredStopAtLevel=1 -cp '${libs}/*' ${mainClass} "$@"`,
  )
  const tool = `kafka-configs.sh() { ${calls.join(' || ')}; }`
  await runOrThrow('bash', ['-ec', `${tool}\n${printed}`], COMMAND_DEADLINE_MS)
}

export const DEGRADED: readonly Scenario[] = [HUNG_DISK, NO_FETCH, ISOLATED, WRONG_ADDRESS, THROTTLED]
