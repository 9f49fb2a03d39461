import { setImmediate as nextIteration } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { createCluster } from '../../src/server/cluster.ts'
import { loadConfig } from '../../src/config/load.ts'
import { createLogger } from '../../src/answers/journal/logger.ts'

// The cluster is never started, so nothing connects to this address.
const loaded = loadConfig(['--kafka.server=removed.invalid:9092'], {})

async function stoppedCluster(): Promise<WeakRef<object>> {
  if (!loaded.ok) throw new Error(loaded.message)
  const cluster = createCluster(loaded.config, {
    logger: createLogger({ level: 'error', format: 'logfmt' }),
    build: { version: '', revision: '', node: '' },
    onOtherCluster: () => undefined,
  })
  await cluster.stop()
  return new WeakRef(cluster.view)
}

it('frees a stopped cluster although its configuration is still in use', async () => {
  setFlagsFromString('--expose-gc')
  const collectGarbage = runInNewContext('gc') as () => void
  const view = await stoppedCluster()
  await nextIteration()
  collectGarbage()
  expect(view.deref()).toBeUndefined()
})
