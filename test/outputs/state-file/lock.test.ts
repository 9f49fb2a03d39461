import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { StateFile } from '../../../src/outputs/state-file/file.ts'

let [directory, path, now] = ['', '', 0]
const clock = () => ({ mono: now, wall: now })
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'lock-'))
  path = join(directory, 'state.json')
})
afterEach(() => rmSync(directory, { recursive: true }))

/** An exporter that saves its name, and has tried to do so once. */
async function start(name: string, clusterId = 'shop') {
  const seen = { restored: undefined as unknown, warnings: [] as string[] }
  const section = {
    write: () => ({ parts: { name }, changes: [name] }),
    read: (found: Record<string, unknown>) => void (seen.restored = found['name']),
    isTakenOver: true as const,
  }
  const warn = (_: string, { problem = '' }) => {
    if (problem !== '') seen.warnings.push(problem)
  }
  const file = new StateFile(path, [section], { clock, clusterId: () => clusterId, warn, takesLock: true })
  onTestFinished(() => file.close())
  await file.load()
  await file.tick()
  return { file, seen }
}

async function pass(seconds: number, file: StateFile): Promise<void> {
  for (let i = 0; i < seconds; i++) {
    now += 1_000
    await file.tick()
  }
}

const savedName = (): unknown => (JSON.parse(readFileSync(path, 'utf8')) as { name: unknown }).name

it('a second exporter says so once, and never overwrites the file', async () => {
  const first = await start('first')
  const second = await start('second')
  await pass(60, second.file)
  await second.file.close()
  expect(savedName()).toBe('first')
  expect(second.seen.warnings).toEqual(['another exporter is using it'])
  expect(second.file.problem?.fix).toContain('its own --state.file')
  expect(first.file.isKept).toBe(true)
})

it('the first exporter finds its own state after a restart beside a second one', async () => {
  const first = await start('first')
  const second = await start('second')
  await first.file.close()
  await pass(10, second.file)
  const restarted = await start('restarted')
  await pass(60, second.file)
  expect([restarted.seen, savedName()]).toEqual([{ restored: 'first', warnings: [] }, 'restarted'])
})

it('the new exporter of a rolling update saves once the old one has exited', async () => {
  const old = await start('old')
  const next = await start('new')
  await old.file.close()
  await pass(20, next.file)
  expect([next.seen.restored, next.file.isKept, savedName()]).toEqual(['old', true, 'new'])
})

it('the new exporter first reads what the old one has saved since, such as a turn', async () => {
  const old = await start('old')
  const next = await start('new')
  await old.file.close()
  writeFileSync(path, readFileSync(path, 'utf8').replace('"old"', '"saved later"'))
  await pass(20, next.file)
  expect([next.seen.restored, savedName()]).toEqual(['saved later', 'new'])
})

it('saves at once after the owner was killed, and holds the lock again', async () => {
  const script = "net.createServer().listen(process.argv[1], () => process.kill(process.pid, 'SIGKILL'))"
  spawnSync(process.execPath, ['-e', script, `${path}.sock`])
  expect(existsSync(`${path}.sock`)).toBe(true)
  expect([(await start('restarted')).seen.warnings, savedName()]).toEqual([[], 'restarted'])
  expect((await start('second')).file.isKept).toBe(false)
})

it("an exporter that does not use another cluster's file does not keep its lock", async () => {
  await (await start('first')).file.close()
  await start('stranger', 'pay')
  await expect.poll(() => existsSync(`${path}.sock`)).toBe(false)
  expect([(await start('restarted')).seen.warnings, savedName()]).toEqual([[], 'restarted'])
})

it("saves without a lock if no socket can be created, and keeps a user's file of that name", async () => {
  writeFileSync(`${path}.sock`, 'mine')
  expect([(await start('first')).seen.warnings, savedName()]).toEqual([[], 'first'])
  expect(readFileSync(`${path}.sock`, 'utf8')).toBe('mine')
})
