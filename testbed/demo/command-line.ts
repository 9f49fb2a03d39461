/** The command line of `npm run demo`. */
import { parseArgs } from 'node:util'
import { modeOf } from '../cluster.ts'
import { DEFAULT_VERSIONS, defaultVersion } from '../servers/distribution.ts'
import type { ClusterOptions } from '../types.ts'
import { rolesOf } from '../servers/units.ts'
import { parseScript, type Command } from './commands.ts'
import { DEFAULT_PORT } from './exporter.ts'
import { HELP as COMMANDS } from './session.ts'

export const HELP = `Starts a real cluster on 127.0.0.1 (3 Kafka brokers, and 3 ZooKeeper servers or KRaft controllers), a producer,
three consumer groups and the exporter.
If Java is missing or Maven cannot download Kafka, it says why and starts a fake Kafka with fewer faults,
unless a flag asks for real Kafka.
You break the cluster with the commands below, and the demo prints every change on /metrics.
Without a terminal, it runs the commands on its input and exits. If none arrives within 5 s, it runs the tour.

npm run demo -- [--kafka VERSION] [--kraft | --separate-controllers] [--with-monitoring] [--webhook URL]
                [--canary] [--freezable-disks] [--namespaces] [--port PORT] [--script "COMMAND; COMMAND; ..."]
npm run demo -- --fake [--with-monitoring] [--webhook URL] [--port PORT] [--script "COMMAND; COMMAND; ..."]

  --fake                  Use the fake Kafka, which needs neither Java nor a download.
  --kafka VERSION         For example 2.6.0, 3.9.1 or 4.4.0. Default: the version in KAFKA_HOME,
                          otherwise ${DEFAULT_VERSIONS.zookeeper}, or ${DEFAULT_VERSIONS.kraft} with KRaft.
  --kraft                 Use KRaft with combined brokers and controllers. This is the default on Kafka 4.
  --separate-controllers  Use KRaft with separate controllers, so that the quorum survives two broker failures.
  --with-monitoring       Also start Prometheus and Alertmanager, if they are installed, and print their alerts.
  --webhook URL           Send the exporter's alerts to this webhook. Default: KAFKA_HA_ALERT_WEBHOOK. The exporter
                          gets no other KAFKA_HA_* variable.
  --canary                Run the exporter's canary, which writes through every broker.
  --freezable-disks       Give each broker a disk that "freeze" can hang. Needs root on Linux.
  --namespaces            Give each node a network namespace, for "block". Needs root on Linux and nftables.
                          The status page is then reachable only from the demo's own namespace,
                          and a webhook must be reachable from there.
  --port PORT             Serve the status page and the metrics on this port of 127.0.0.1.
                          Default: ${DEFAULT_PORT}, or a free port if that one is in use.
  --script TEXT           Run these commands and exit, without a prompt.
  --exporter FILE         Run this build of the exporter instead of dist/main.js.
  --help                  Show this text.

Commands:
${COMMANDS}

  npm run demo -- --script "kill kafka1; wait 20; start kafka1; wait 5"`

/** These flags ask for something that the fake Kafka does not have. */
const REAL_ONLY = ['kafka', 'kraft', 'separate-controllers', 'canary', 'namespaces', 'freezable-disks'] as const

export interface DemoOptions {
  readonly cluster: Pick<ClusterOptions, 'kafka' | 'mode' | 'controllers' | 'plan' | 'freezableDisks'>
  /** `any`: real Kafka if it is available, otherwise the fake. */
  readonly kind: 'real' | 'fake' | 'any'
  /** Undefined: read commands from the prompt. */
  readonly script: readonly Command[] | undefined
  readonly exporter: string
  readonly withMonitoring: boolean
  readonly withCanary: boolean
  readonly webhook: string | undefined
  readonly port: number | undefined
}

/** Returns undefined for --help. Throws on an unknown flag or an invalid script. */
export function parseCommandLine(args: readonly string[], exporter: string): DemoOptions | undefined {
  const text = { type: 'string' } as const
  const { values } = parseArgs({
    args: [...args],
    options: {
      fake: { type: 'boolean', default: false },
      kafka: text,
      kraft: { type: 'boolean' },
      'separate-controllers': { type: 'boolean', default: false },
      script: text,
      port: text,
      webhook: { ...text, default: process.env['KAFKA_HA_ALERT_WEBHOOK'] ?? '' },
      exporter: { ...text, default: exporter },
      'with-monitoring': { type: 'boolean', default: false },
      canary: { type: 'boolean', default: false },
      'freezable-disks': { type: 'boolean', default: false },
      namespaces: { type: 'boolean', default: false },
      help: { type: 'boolean' },
    },
  })
  if (values.help === true) return undefined
  const webhook = values.webhook === '' ? undefined : values.webhook
  // The exporter would reject it too, but only after the cluster has started.
  if (webhook !== undefined && !/^https?:\/\/\S/.test(webhook))
    throw new Error('the webhook must be an http or https URL')
  const realOnly = REAL_ONLY.find((flag) => values[flag] !== undefined && values[flag] !== false)
  if (values.fake && realOnly !== undefined) throw new Error(`--${realOnly} needs real Kafka: remove it, or --fake`)
  const kind = realOnly === undefined ? 'any' : 'real'
  const isSeparate = values['separate-controllers']
  const isKraft = values.kraft === true || isSeparate
  const kafka = values.kafka ?? defaultVersion(isKraft ? 'kraft' : 'zookeeper')
  const mode = modeOf(isKraft ? { kafka, mode: 'kraft' } : { kafka })
  const cluster: DemoOptions['cluster'] = {
    kafka,
    mode,
    ...(isSeparate ? { controllers: 'separate' } : {}),
    ...(values.namespaces ? { plan: 'namespaces' } : {}),
    ...(values['freezable-disks'] ? { freezableDisks: [1, 2, 3] } : {}),
  }
  const roles = values.fake ? (['kafka'] as const) : rolesOf(mode, isSeparate)
  const script = values.script === undefined ? undefined : parseScript(values.script, roles)
  return {
    cluster,
    kind: values.fake ? 'fake' : kind,
    script,
    exporter: values.exporter,
    withMonitoring: values['with-monitoring'],
    withCanary: values.canary,
    webhook,
    port: values.port === undefined ? undefined : portOf(values.port),
  }
}

function portOf(text: string): number {
  const port = /^\d+$/.test(text) ? Number(text) : 0
  if (port < 1 || port > 65_535) throw new Error('--port must be a number from 1 to 65535')
  return port
}
