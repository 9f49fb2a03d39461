import { linkSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { runReload } from '../../../src/commands/cli/reload.ts'
import { serveReloads } from '../../../src/server/reload/socket.ts'
import type { ReloadResult } from '../../../src/outputs/web/contract.ts'
import { temporaryDirectory } from '../../server/reload/running-app.ts'

const reloaded: ReloadResult = { ok: true, added: [], changed: [], removed: [], needsRestart: [], text: 'Reloaded.' }
const newPath = () => join(temporaryDirectory(), 'reload.sock')

async function listen(path: string, result: ReloadResult = reloaded) {
  const close = await serveReloads(path, () => Promise.resolve(result))
  onTestFinished(close)
  return close
}

async function run(path: string, whileWaiting?: () => Promise<unknown>) {
  let [text, now] = ['', 0]
  const sleep = async (ms: number) => {
    now += ms
    await whileWaiting?.()
  }
  const env = { KAFKA_HA_CONFIG_RELOAD_SOCKET: path }
  const code = await runReload([], { write: (more) => (text += more), env, timer: { now: () => now, sleep } })
  return [code, text]
}

describe('kafka-ha-exporter reload', () => {
  it('fails with the reason if the configuration is invalid', async () => {
    const path = newPath()
    await listen(path, { ok: false, text: 'Invalid.' })
    expect(await run(path)).toEqual([1, 'Invalid.\n'])
  })

  it('waits for an exporter that is starting, but not for ever', async () => {
    const path = newPath()
    expect(await run(path)).toEqual([3, expect.stringMatching(/^Not known.*--config.reload-socket/)])
    expect(await run(path, () => listen(path))).toEqual([0, 'Reloaded.\n'])
  })
})

describe('--config.reload-socket', () => {
  it('is private, and replaces only the socket of an exporter that is gone', async () => {
    const [path, leftOver, file] = [newPath(), newPath(), newPath()]
    const close = await listen(path)
    expect(statSync(path).mode & 0o777).toBe(0o600)
    writeFileSync(file, 'kept')
    for (const taken of [path, file]) await expect(listen(taken)).rejects.toThrow('in use')
    expect(readFileSync(file, 'utf8')).toBe('kept')
    linkSync(path, leftOver)
    close()
    await listen(leftOver)
    expect(await run(leftOver)).toEqual([0, 'Reloaded.\n'])
  })
})
