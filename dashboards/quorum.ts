/** The dashboard for the quorum, the controller and the brokers' ZooKeeper sessions. */
import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard'
import { page } from './frame.ts'
import { controller, sessionExpiresIn } from './overview.ts'
import { duration, graph, list, margin, states, verdict, type AnyPanel, type Texts } from './panels.ts'
import { increaseOf, maxOf, minOf, on, over, select } from './queries.ts'
import { quorumTile } from './quorum-tile.ts'

const half = { width: 12, height: 8 }

export function quorum(): Dashboard {
  return page({
    uid: 'kafka-ha-quorum',
    title: 'Kafka: quorum and sessions',
    description: 'What a failover needs: ZooKeeper or the KRaft controllers, and the sessions of brokers.',
    rows: [
      { title: 'Do the quorum and the controller work?', panels: [...verdicts(), voters(), servers()] },
      { title: 'What changed?', panels: [changes(), lag()] },
      { title: 'When do ZooKeeper sessions expire?', isCollapsed: true, panels: [countdown(), sessions()] },
      { title: 'Where does the migration to KRaft stand?', isCollapsed: true, panels: migration() },
    ],
  })
}

function verdicts(): readonly AnyPanel[] {
  const small = { width: 6, height: 4 }
  return [
    quorumTile(small, 'kind'),
    verdict(
      {
        ...small,
        title: 'Quorum failure margin',
        description: 'Voter failures that the quorum tolerates. Exceeded: the quorum is lost.',
        queries: [[minOf('kafka_ha_quorum_failure_margin', 'kind'), '{{kind}}']],
      },
      { texts: margin, colours: [['green', 0]] },
    ),
    controller(small),
    verdict(
      {
        ...small,
        title: 'Next session expires in',
        description: 'Time until ZooKeeper expires the session of a broker that is down, and the failover begins.',
        emptyText: 'none known',
        queries: [[over('min', [], sessionExpiresIn), '']],
      },
      { unit: duration },
    ),
  ]
}

const roles: Texts = {
  '1': ['leader', 'dark-green'],
  '2': ['follower', 'light-green'],
  '3': ['has no quorum', 'orange'],
  '4': ['DOWN', 'red'],
}

function servers(): AnyPanel {
  const inState = ['leader|standalone', 'follower|observer', 'not_serving|read_only', 'unreachable|hung'].map(
    (states, index) => `${index + 1} * ${select('kafka_ha_zookeeper_server_state', `state=~"${states}"`)}`,
  )
  return states(
    {
      ...half,
      title: 'ZooKeeper servers',
      description: 'Dark green: leader. Light green: follower. Orange: running without a quorum. Red: down or hung.',
      emptyText: 'No ZooKeeper server is known, and with KRaft there is none',
      queries: [[over('max', ['server'], inState.join('\nor ')), '{{server}}']],
    },
    roles,
  )
}

function voters(): AnyPanel {
  return graph({
    ...half,
    title: 'Voters',
    description:
      'With fewer serving voters than the majority, nothing fails over, although ruok still responds with imok.',
    // The serving voters come last, so that their line stays visible where it overlaps the others.
    queries: [
      [maxOf('kafka_ha_quorum_configured_voters', 'kind'), '{{kind}}: configured'],
      [maxOf('kafka_ha_quorum_majority', 'kind'), '{{kind}}: majority'],
      [minOf('kafka_ha_quorum_serving_voters', 'kind'), '{{kind}}: serving'],
    ],
  })
}

function countdown(): AnyPanel {
  const expiry = select('kafka_ha_broker_session_expiry_timestamp_seconds')
  // The remaining time is taken at scrape time. Otherwise a healthy broker would seem to run out of time between scrapes.
  const left = over('min', ['broker'], `${expiry} - timestamp(${expiry})`)
  return graph(
    {
      ...half,
      title: 'Time until session expiry',
      description:
        'A healthy broker renews its session every third of the timeout. A steadily falling line is a broker without heartbeats; at 0, the failover begins. A gap means that ZooKeeper has no leader, so no session expires.',
      emptyText: 'No session is known, and with KRaft there is none',
      queries: [[`${left} > 0`, 'broker {{broker}}']],
    },
    { unit: 's' },
  )
}

function sessions(): AnyPanel {
  return list({
    ...half,
    title: 'Sessions now',
    description: "Each broker's ZooKeeper session, and the server that it is connected to.",
    emptyText: 'No session is known, and with KRaft there is none',
    labels: {
      broker: { title: 'Broker', width: 70 },
      server: { title: 'Connected to' },
      session: { title: 'Session' },
    },
    values: [[maxOf('kafka_ha_broker_session', 'broker', 'server', 'session'), undefined]],
  })
}

function migration(): readonly AnyPanel[] {
  const tile = { width: 12, height: 5, emptyText: 'No migration is known' }
  const inPhase = maxOf('kafka_ha_migration_phase', 'phase')
  const withPhase = (value: string): string => `${inPhase} * ${on()} group_left () ${value}`
  return [
    list({
      ...tile,
      title: 'Migration',
      description:
        'The phase, the servers that have yet to restart in it, and whether the cluster can return to ZooKeeper.',
      labels: { phase: { title: 'Phase' } },
      values: [
        [withPhase(maxOf('kafka_ha_migration_pending_servers')), { title: 'Servers to restart' }],
        [
          withPhase(minOf('kafka_ha_migration_rollback_possible')),
          { title: 'Rollback', texts: { '1': ['possible', 'green'], '0': ['not possible', 'orange'] } },
        ],
      ],
    }),
    graph({
      ...tile,
      title: "ZooKeeper's lag",
      description:
        'Metadata records that have not reached ZooKeeper. About 10 are normal. Do not roll back while the lag grows.',
      emptyText: 'No dual write is known',
      queries: [[maxOf('kafka_ha_migration_zookeeper_lag_records'), 'records']],
    }),
  ]
}

function changes(): AnyPanel {
  return graph(
    {
      ...half,
      title: 'Elections, controllers, sessions',
      description:
        'A closed session means a clean shutdown. An expired session means a crash, a pause or a network failure.',
      queries: [
        [increaseOf('kafka_ha_controller_changes_total'), 'controller change'],
        [increaseOf('kafka_ha_quorum_elections_total', 'kind'), '{{kind}} election'],
        // Only brokers with an event are shown, because two entries for every broker would make the legend too long.
        [
          `${increaseOf('kafka_ha_broker_session_expired_total', 'broker')} > 0`,
          'session of broker {{broker}} expired',
        ],
        [`${increaseOf('kafka_ha_broker_session_closed_total', 'broker')} > 0`, 'session of broker {{broker}} closed'],
      ],
    },
    { bars: true },
  )
}

function lag(): AnyPanel {
  return graph({
    ...half,
    title: 'Quorum member lag',
    description:
      'Lag behind the leader, in log entries (KRaft) or transactions (ZooKeeper). A KRaft voter that stops fetching keeps falling behind.',
    emptyText: 'The quorum has no known leader',
    queries: [[maxOf('kafka_ha_quorum_member_lag', 'kind', 'member'), '{{kind}} {{member}}']],
  })
}
