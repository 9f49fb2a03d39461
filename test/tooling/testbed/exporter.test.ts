import { expect, it, onTestFinished, vi } from 'vitest'
import { Exporter, type LaunchOptions } from '../../../testbed/exporter/exporter.ts'

async function launch(script: string, options: LaunchOptions = {}): Promise<Exporter> {
  const exporter = await Exporter.launch(['--flag'], { command: ['sh', '-c', script, 'sh'], ...options })
  onTestFinished(async () => {
    await exporter.stop('SIGKILL')
  })
  return exporter
}

it('passes the flags, its address, and only the KAFKA_HA_ variables that it is given', async () => {
  vi.stubEnv('KAFKA_HA_AMBIENT', 'ambient')
  onTestFinished(() => void vi.unstubAllEnvs())
  const exporter = await launch('echo "$@" $KAFKA_HA_AMBIENT $KAFKA_HA_OWN', { env: { KAFKA_HA_OWN: 'own' } })
  await expect.poll(() => exporter.lastLines).toEqual([`--flag --web.listen-address=${new URL(exporter.url).host} own`])
})

it('reports an exit instead of waiting for the deadline', async () => {
  const exporter = await launch('exit 3')
  await expect(exporter.waitUntilReady(() => false, 60_000, 5)).rejects.toThrow('exited: exit code 3')
  expect(await exporter.stop()).toBe(3)
})

it('kills a process that does not become ready', async () => {
  const exporter = await launch('exec sleep 600')
  await expect(exporter.waitUntilReady(() => false, 0)).rejects.toThrow('not within')
  expect(await exporter.exited).toBe('SIGKILL')
})

it('reports a process that ignores SIGTERM', async () => {
  const exporter = await launch('trap "" TERM; echo ready; exec sleep 600')
  await exporter.waitUntilReady(() => exporter.lastLines.includes('ready'), 60_000, 5)
  await expect(exporter.stopWithin(20)).rejects.toThrow('SIGTERM: not done')
})

it('rejects if the program does not exist', async () => {
  await expect(Exporter.launch([], { command: ['/nonexistent/exporter'] })).rejects.toThrow('ENOENT')
})
