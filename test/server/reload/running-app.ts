/** Runs the whole exporter in this process, with a configuration file that a test can change, against fake clusters. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, onTestFinished } from 'vitest'
import { FakeCluster } from '../../../testbed/fake-kafka/cluster/cluster.ts'
import { run, type Command } from '../../../testbed/fake-kafka/cluster/commands.ts'
import { createApp } from '../../../src/app.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { ConfigFiles } from '../../../src/server/reload/config-files.ts'
import type { Status } from '../../../src/answers/status/status-json.ts'
import type { StopAnswer } from '../../../src/answers/may-stop/answers.ts'
import { build } from '../../../testbed/scenes/exposition.ts'

export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'reload-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

/** Three brokers. All fake clusters have the same topic names, and `index` sets the cluster id. */
export async function fakeKafka(index = 0) {
  const shape = { brokers: 3, partitions: 6, topicPartitions: 3, replicas: 3, port: 0, index }
  const cluster = await FakeCluster.start({ ...shape, versions: '3.9', mode: 'zookeeper', order: 'stable' })
  onTestFinished(() => {
    for (const { listener } of cluster.brokers) listener.kill()
  })
  return {
    cluster,
    id: cluster.state.clusterId,
    servers: cluster.brokers.map(({ listener }) => `127.0.0.1:${listener.port}`),
    send: (command: Command) => run(cluster, JSON.stringify(command)),
  }
}

export type LogLine = Readonly<Record<string, unknown>>

/** `onLine` may throw, which is an exception in the code that logs. */
export async function runningApp(settings: object, onLine: (line: LogLine) => void = () => undefined) {
  const path = join(temporaryDirectory(), 'config.yml')
  const write = (content: object): void => writeFileSync(path, JSON.stringify(content))
  write(settings)
  const flags = [`--config.file=${path}`, '--web.listen-address=127.0.0.1:0', '--web.enable-lifecycle']
  const files = new ConfigFiles((readFile) => loadConfig(flags, {}, readFile))
  if (!files.loaded.ok) throw new Error(files.loaded.message)
  const lines: LogLine[] = []
  const destination = {
    write(text: string): void {
      const line = JSON.parse(text) as LogLine
      onLine(line)
      lines.push(line)
    },
  }
  const logger = pino({ base: null, timestamp: false }, destination)
  const app = createApp(files.loaded.config, logger, build, { files, warningsOf: ({ warnings }) => warnings })
  const { port } = await app.start()
  onTestFinished(() => app.stop())
  const request = async (route: string, method = 'GET') => {
    const response = await fetch(`http://127.0.0.1:${port}${route}`, { method })
    return { status: response.status, text: await response.text() }
  }
  const json = async <Body>(route: string, method?: string) => JSON.parse((await request(route, method)).text) as Body
  const status = (base = '') => json<Status>(`${base}/api/v1/status`)
  const mayStop = (base = '', broker = 1, method = 'GET') =>
    json<StopAnswer>(`${base}/api/v1/may-stop?broker=${broker}&accept=unproven-quorum`, method)
  return {
    app,
    url: `http://127.0.0.1:${port}`,
    lines,
    write,
    request,
    json,
    status,
    mayStop,
    metrics: async (base = '') => (await request(`${base}/metrics`)).text,
    logged: (msg: string) => lines.filter((line) => line['msg'] === msg),
    untilYes: (base = '') => expect.poll(() => mayStop(base)).toMatchObject({ answer: 'yes' }),
    reload(content: object) {
      write(content)
      return request('/-/reload', 'POST')
    },
  }
}
