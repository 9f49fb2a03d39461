/** Lists the query parameters of /api/v1/may-stop that have an effect, and the HTTP status of each answer. */
import request from 'supertest'
import { acceptableReasons } from '../../../src/engine/questions/what-if/objections.ts'
import { viewOf } from '../../../src/server/cluster.ts'
import { loadConfig } from '../../../src/config/load.ts'
import type { Logger } from '../../../src/answers/journal/logger.ts'
import type { StopAnswer } from '../../../src/answers/may-stop/answers.ts'
import { routes } from '../../../src/outputs/web/routes.ts'
import { topology } from '../../../testbed/scenes/facts.ts'
import { build } from '../../../testbed/scenes/exposition.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import type { TestStore } from '../../../testbed/scenes/state.ts'
import { depsWith } from '../../../testbed/scenes/web-deps.ts'

const path = '/api/v1/may-stop'
const logger = { warn: () => undefined } as unknown as Logger

function withRacks(): TestStore {
  const plain = topology({ brokers: [1, 2, 3], topics: {} })
  const brokers = plain.brokers.map((broker) => ({ ...broker, rack: `rack${broker.id}` }))
  return scenes.healthy().receives('topology', { ...plain, brokers })
}

/** Returns false if the exporter does not recognise the server or the reason, or rejects the query. */
async function isUnderstood({ store }: TestStore, query: string): Promise<boolean> {
  const loaded = loadConfig([], {})
  if (!loaded.ok) throw new Error(loaded.message)
  const { mayStop } = viewOf(loaded.config, store, logger, build)
  const response = await request(routes(depsWith({ mayStop }))).get(`${path}?${query}`)
  const { answer, reasons } = response.body as StopAnswer
  return answer !== 'unknown' || reasons.length > 0
}

export async function queryParameters(): Promise<readonly string[]> {
  const understood: Record<string, boolean> = {
    broker: await isUnderstood(scenes.healthy(), 'broker=1'),
    host: await isUnderstood(scenes.healthy(), 'host=kafka1'),
    rack: await isUnderstood(withRacks(), 'rack=rack1'),
    zookeeper: await isUnderstood(scenes['healthy-ensemble'](), 'zookeeper=1'),
    controller: await isUnderstood(scenes.kraft(), 'controller=3000'),
    // If `turn` were ignored, the invalid value would be accepted too.
    turn:
      (await isUnderstood(scenes.healthy(), 'broker=1&turn=1m')) &&
      !(await isUnderstood(scenes.healthy(), 'broker=1&turn=never')),
  }
  for (const reason of acceptableReasons) {
    understood[`accept=${reason}`] = await isUnderstood(scenes.healthy(), `broker=1&accept=${reason}`)
  }
  return Object.entries(understood).flatMap(([parameter, isKnown]) => (isKnown ? [`${path} ${parameter}`] : []))
}

export async function httpStatuses(): Promise<readonly string[]> {
  const entries: string[] = []
  for (const answer of ['yes', 'no', 'unknown', undefined] as const) {
    const app = routes(depsWith({ mayStop: () => answer && { answer, text: '', reasons: [] } }))
    entries.push(`${path} ${answer ?? 'bad-query'} = ${(await request(app).get(path)).status}`)
  }
  const starting = routes(depsWith({ readiness: () => ({ ready: false, waitingFor: ['topology'] }) }))
  return [...entries, `/-/ready not-ready = ${(await request(starting).get('/-/ready')).status}`]
}
