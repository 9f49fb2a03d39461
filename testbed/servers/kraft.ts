/** Configures a KRaft cluster: the controller quorum, and storage formatted with the cluster id. */
import { randomBytes } from 'node:crypto'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { brokerSettings, listenersOf, propertiesOf, type Settings } from './config-files.ts'
import { controllerId, unitDirectoryOf, logsOf, type Node } from './layout.ts'
import type { Tools } from '../clients/tools.ts'

const FORMAT_DEADLINE_MS = 60_000

export interface KraftOptions {
  /** The nodes that have a controller. */
  readonly nodes: readonly Node[]
  /** True: each controller is a separate process. False: brokers and controllers are combined. */
  readonly isSeparate: boolean
  /** `broker.session.timeout.ms`; undefined: Kafka's own default, 9 s. */
  readonly sessionTimeoutMs: number | undefined
  readonly brokerConfig: Settings
}

function quorum({ nodes, isSeparate, sessionTimeoutMs }: KraftOptions): Settings {
  const voters = nodes.map((node) => `${controllerId(node, isSeparate)}@${node.host}:${node.controllerPort}`)
  return {
    'controller.quorum.voters': voters.join(','),
    'controller.listener.names': 'CONTROLLER',
    'listener.security.protocol.map':
      'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL',
    ...(sessionTimeoutMs === undefined ? {} : { 'broker.session.timeout.ms': `${sessionTimeoutMs}` }),
  }
}

const controllerListener = (node: Node): string => `CONTROLLER://${node.host}:${node.controllerPort}`

/** The server.properties of a broker, which may also be a controller. */
export function kraftProperties(options: KraftOptions, node: Node, dataDir: string): string {
  const { nodes, isSeparate, brokerConfig } = options
  const isVoter = !isSeparate && nodes.some(({ id }) => id === node.id)
  const { listeners, ...extra } = brokerConfig
  return propertiesOf({
    'process.roles': isVoter ? 'broker,controller' : 'broker',
    'node.id': `${node.id}`,
    listeners: listenersOf(node, listeners, ...(isVoter ? [controllerListener(node)] : [])),
    'log.dirs': dataDir,
    ...quorum(options),
    ...brokerSettings,
    ...extra,
  })
}

/**
 * The server.properties of a separate controller. It includes the broker configs, because the controller applies their
 * defaults to topics.
 */
export function controllerProperties(options: KraftOptions, node: Node, dataDir: string): string {
  return propertiesOf({
    'process.roles': 'controller',
    'node.id': `${controllerId(node, true)}`,
    'log.dirs': dataDir,
    ...quorum(options),
    ...brokerSettings,
    ...options.brokerConfig,
    listeners: controllerListener(node),
  })
}

export function writeKraftConfig(
  directory: string,
  unit: 'kafka' | 'controller',
  options: KraftOptions,
  node: Node,
): string {
  const unitDirectory = unitDirectoryOf(directory, `${unit}${node.id}`)
  const data = join(unitDirectory, 'data')
  mkdirSync(logsOf(directory, `${unit}${node.id}`), { recursive: true })
  const file = join(unitDirectory, 'server.properties')
  const properties = unit === 'kafka' ? kraftProperties : controllerProperties
  writeFileSync(file, properties(options, node, data))
  return file
}

/** `kafka-storage format`, for each of these configurations; all get the same cluster id. */
export async function formatStorage(
  tools: Tools,
  files: readonly string[],
  features: Readonly<Record<string, number>>,
): Promise<void> {
  const clusterId = Buffer.from(`testbed-${process.pid}`.padEnd(16, '.').slice(0, 16)).toString('base64url')
  const levels = Object.entries(features).flatMap(([name, level]) => ['--feature', `${name}=${level}`])
  const format = async (file: string): Promise<void> => {
    const args = ['format', '-t', clusterId, '-c', file, ...levels]
    const { code, stdout, stderr } = await tools.run('kafka.tools.StorageTool', args, FORMAT_DEADLINE_MS)
    if (code !== 0) throw new Error(`kafka-storage format -c ${file}: exit code ${code}\n${stdout}${stderr}`)
  }
  await Promise.all(files.map(format))
}

/**
 * Like `formatStorage`, but runs the tool only once for each value of `process.roles`. The other servers get a copy
 * with their own ids.
 */
export async function formatAndCopyStorage(
  tools: Tools,
  files: readonly string[],
  features: Readonly<Record<string, number>>,
): Promise<void> {
  const originalOf = (file: string): string =>
    files.find((other) => settingOf(other, 'process.roles') === settingOf(file, 'process.roles')) ?? file
  await formatStorage(tools, [...new Set(files.map(originalOf))], features)
  for (const file of files.filter((candidate) => originalOf(candidate) !== candidate)) {
    const data = join(dirname(file), 'data')
    cpSync(join(dirname(originalOf(file)), 'data'), data, { recursive: true })
    const meta = join(data, 'meta.properties')
    const properties = readFileSync(meta, 'utf8')
      .replace(/^node\.id=.*$/m, `node.id=${settingOf(file, 'node.id')}`)
      .replace(/^directory\.id=.*$/m, `directory.id=${randomBytes(16).toString('base64url')}`)
    writeFileSync(meta, properties)
  }
}

function settingOf(file: string, name: string): string {
  const lines = readFileSync(file, 'utf8').split('\n')
  return lines.find((line) => line.startsWith(`${name}=`))?.slice(name.length + 1) ?? ''
}
