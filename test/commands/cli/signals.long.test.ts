import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { temporaryDirectory } from '../../server/reload/running-app.ts'

function start(flag = '--kafka.server=127.0.0.1:1', nodeFlags: readonly string[] = []) {
  const argv = [...nodeFlags, 'src/main.ts', flag, '--web.listen-address=127.0.0.1:0']
  const child = spawn(process.execPath, argv, { stdio: ['ignore', 'ignore', 'pipe'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  let log = ''
  child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()))
  return { child, log: () => log, exit: once(child, 'exit') }
}

it('SIGHUP reloads, and SIGTERM still shuts the exporter down gracefully', async () => {
  const { child, log, exit } = start()
  await expect.poll(log).toContain('msg=listening')
  child.kill('SIGHUP')
  await expect.poll(log).toMatch(/level=info msg="the configuration was reloaded" trigger=SIGHUP/)
  child.kill('SIGTERM')
  expect(await exit).toEqual([0, null])
})

it('SIGHUP does not terminate the exporter if its log cannot be written', async () => {
  const { child, log, exit } = start()
  await expect.poll(log).toContain('msg=listening')
  child.stderr.destroy()
  child.kill('SIGHUP')
  child.kill('SIGTERM')
  expect(await exit).toEqual([0, null])
})

it('a SIGHUP that arrives before there is a logger is reported afterwards', () => {
  const script = `
    import { once } from 'node:events'
    import { surviveHangups } from './src/commands/cli/signals.ts'
    const onHangup = surviveHangups()
    const keepAlive = setTimeout(() => undefined, 60_000)
    process.kill(process.pid, 'SIGHUP')
    await once(process, 'SIGHUP')
    clearTimeout(keepAlive)
    onHangup(() => console.log('reported'))`
  const result = spawnSync(process.execPath, ['--input-type=module', '--eval', script], { encoding: 'utf8' })
  expect(result).toMatchObject({ status: 0, stdout: 'reported\n' })
})

it('a fleet survives unhandled errors, and logs a burst of them once', async () => {
  const path = join(temporaryDirectory(), 'config.yml')
  writeFileSync(path, 'clusters: { a: { kafka: { server: [127.0.0.1:1] } } }')
  const bug = "process.on('SIGUSR2', () => { Promise.reject(new Error('a bug')); throw new Error('a bug') })"
  const { child, log, exit } = start(`--config.file=${path}`, ['--import', `data:text/javascript,${bug}`])
  await expect.poll(log).toContain('msg=listening')
  child.kill('SIGUSR2')
  await expect.poll(log).toContain('a bug')
  child.kill('SIGTERM')
  expect(await exit).toEqual([0, null])
  expect(log().match(/msg="an internal error was not handled"/g)).toHaveLength(1)
})
