/**
 * Runs each command in each situation that a script can distinguish, and lists the exit codes, as in `status critical =
 * 2`.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { fileURLToPath } from 'node:url'
import { testAlert } from '../../../src/commands/cli/test-alert.ts'
import { routes } from '../../../src/outputs/web/routes.ts'
import { depsWith, STATUS } from '../../../testbed/scenes/web-deps.ts'

export type Run = (name: string, argv: readonly string[], input?: string) => Promise<{ readonly code?: number }>

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url))

function answering(status: number): RequestListener {
  return (_, response) => void response.writeHead(status).end()
}

async function served<Result>(listener: RequestListener, use: (url: string) => Promise<Result>): Promise<Result> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  try {
    return await use(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  } finally {
    server.closeAllConnections()
    server.close()
  }
}

function configCheck(flag: string): number | null {
  const argv = [pathOf('../../../src/main.ts'), '--config.check', flag]
  return spawnSync(process.execPath, argv, { env: {} }).status
}

export async function exitCodes(run: Run): Promise<readonly string[]> {
  const entries: string[] = []
  const add = async (name: string, situation: string, argv: readonly string[], input?: string): Promise<void> => {
    const { code } = await run(name, argv, input)
    entries.push(`${name} ${situation} = ${String(code)}`)
  }
  for (const level of ['ok', 'warning', 'critical', 'unknown'] as const) {
    const exporter = routes(depsWith({ status: () => ({ ...STATUS, level }) }))
    await served(exporter, (url) => add('status', level, [url]))
  }
  await served(answering(404), (url) => add('status', 'no-exporter', [url]))
  const vacated = await served(answering(404), (url) => Promise.resolve(new URL(url).host))
  await add('check', 'no-broker', [`--kafka.server=${vacated}`])

  for (const answer of ['yes', 'no', 'unknown'] as const) {
    const exporter = routes(depsWith({ mayStop: () => ({ answer, text: '', reasons: [] }) }))
    await served(exporter, (url) => add('may-stop', answer, [`--url=${url}`, '1']))
  }
  await served(routes(depsWith()), (url) => add('may-stop', 'plan', [`--url=${url}`, '--plan']))
  await served(answering(404), (url) => add('may-stop', 'no-exporter', [`--url=${url}`, '1']))

  for (const result of ['passed', 'failed', 'unknown'] as const) {
    const test = {
      id: '1',
      phase: 'recovered',
      progress: '',
      isOver: true,
      result,
      text: '',
      offlineSeconds: 0,
    } as const
    const started = { answer: 'yes', text: '', reasons: [], test } as const
    const failoverTests = { start: () => Promise.resolve(started), progress: () => test, end: () => test }
    await served(routes(depsWith({ failoverTests })), (url) => add('failover-test', result, [`--url=${url}`, '1']))
  }

  await add('analyze', 'report', [pathOf('../../fixtures/logs/ha-test/I-cut-nodes-1-2.kafka.log')])
  await add('analyze', 'unreadable-file', [pathOf('absent.log')])
  await add('analyze', 'no-line-with-a-time', ['-'], 'text\n')
  for (const name of ['check', 'status', 'may-stop', 'analyze', 'failover-test'])
    await add(name, 'bad-usage', ['--unknown-flag'])

  const alert = (...argv: readonly string[]): Promise<number> => testAlert(argv, {}, () => undefined)
  const alertTo = (status: number): Promise<number> =>
    served(answering(status), (url) => alert(`--alert.webhook=${url}`))
  return [
    ...entries,
    `test-alert delivered = ${await alertTo(200)}`,
    `test-alert refused = ${await alertTo(404)}`,
    `test-alert no-receiver = ${await alert()}`,
    `--config.check valid = ${String(configCheck('--log.level=info'))}`,
    `--config.check invalid = ${String(configCheck('--unknown-flag'))}`,
  ]
}
