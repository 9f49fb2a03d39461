import { execFileSync } from 'node:child_process'
import {
  closeSync,
  copyFileSync,
  existsSync,
  ftruncateSync,
  openSync,
  readFileSync,
  renameSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { lineOf } from './lines.ts'

/** The context of one rotation. */
interface Rotating {
  readonly path: string
  /** The number of this rotation, counted from 1. */
  readonly rotation: number
  readonly fd: number
  /** Keeps writing to `fd` for this long. */
  readonly writeOn: (ms: number) => Promise<void>
  /** Stops writing for this long. */
  readonly pause: (ms: number) => Promise<void>
  /** Whether the reader has received the first line of the current file. */
  readonly isBeingRead: () => boolean
}

/** Rotates the log, and returns the file descriptor to write to from now on. */
type Style = (rotating: Rotating) => Promise<number> | number

/** The number of backups that the `shift` style keeps, like log4j's RollingFileAppender. */
const backups = 20

const styles: Readonly<Record<string, Style>> = {
  rename: ({ path, rotation, fd }) => {
    renameSync(path, `${path}.${rotation}`)
    return reopen(fd, path)
  },
  'rename, gap': async ({ path, rotation, fd, pause }) => {
    renameSync(path, `${path}.${rotation}`)
    await pause(200)
    return reopen(fd, path)
  },
  // As with logrotate, the process keeps writing until it is signalled to reopen its log.
  'rename, written on': async ({ path, rotation, fd, writeOn }) => {
    renameSync(path, `${path}.${rotation}`)
    await writeOn(200)
    return reopen(fd, path)
  },
  shift: ({ path, fd }) => {
    for (let i = backups; i >= 1; i--) if (existsSync(`${path}.${i}`)) renameSync(`${path}.${i}`, `${path}.${i + 1}`)
    renameSync(path, `${path}.1`)
    return reopen(fd, path)
  },
  daily: ({ path, rotation, fd }) => {
    const target = `${path}.2024-02-${String(rotation).padStart(2, '0')}`
    if (existsSync(target)) unlinkSync(target)
    renameSync(path, target)
    return reopen(fd, path)
  },
  copytruncate: ({ path, rotation, fd }) => {
    copyFileSync(path, `${path}.${rotation}`)
    ftruncateSync(fd)
    return fd
  },
  'copytruncate, written on': async ({ path, rotation, fd, writeOn }) => {
    copyFileSync(path, `${path}.${rotation}`)
    await writeOn(20)
    ftruncateSync(fd)
    return fd
  },
  // Wait until the reader has opened the file, because no reader can find a file that is already deleted.
  unlink: async ({ path, fd, writeOn, isBeingRead }) => {
    do await writeOn(50)
    while (!isBeingRead())
    unlinkSync(path)
    return reopen(fd, path)
  },
  'logrotate, delaycompress': ({ path, fd }) => {
    logrotate(path, 'create', 'compress', 'delaycompress')
    return reopen(fd, path)
  },
  'logrotate, copytruncate': ({ path, fd }) => {
    logrotate(path, 'copytruncate')
    return fd
  },
}

/** Runs the real logrotate. */
function logrotate(path: string, ...options: readonly string[]): void {
  const directory = dirname(dirname(path))
  const config = join(directory, 'logrotate.conf')
  writeFileSync(config, `${path} {\n${['rotate 20', ...options].join('\n')}\n}\n`, { mode: 0o644 })
  execFileSync('logrotate', ['--force', '--state', join(directory, 'state'), config])
}

function reopen(fd: number, path: string): number {
  closeSync(fd)
  return openSync(path, 'a')
}

// Runs as a child process: writer.ts PATH RECEIVED STYLE LINES_PER_SECOND SECONDS ROTATE_EVERY_MS
const [path = '', received = '', style = '', rate = '', seconds = '', rotateEvery = ''] = process.argv.slice(2)
const rotate = styles[style]
if (rotate === undefined) throw new Error(`no style ${style}`)

const started = performance.now()
let fd = openSync(path, 'a')
let written = 0
let paused = 0

function catchUp(): void {
  const due = Math.floor(((performance.now() - started - paused) / 1000) * Number(rate))
  let text = ''
  for (; written < due; written++) text += `${lineOf(written)}\n`
  const bytes = Buffer.from(text)
  // Like a buffered writer, flush in the middle of a line, and possibly of a character.
  const middle = Math.floor(bytes.length / 2)
  if (middle > 0) writeAll(bytes.subarray(0, middle))
  writeAll(bytes.subarray(middle))
}

function writeAll(bytes: Buffer): void {
  for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at)
}

async function writeOn(ms: number): Promise<void> {
  const end = performance.now() + ms
  while (performance.now() < end) {
    await sleep(5)
    catchUp()
  }
}

async function pause(ms: number): Promise<void> {
  await sleep(ms)
  paused += ms
}

for (let rotation = 1; performance.now() - started < Number(seconds) * 1000; rotation++) {
  const firstLine = `${lineOf(written)}\n`
  const isBeingRead = (): boolean => readFileSync(received).includes(firstLine)
  await writeOn(Number(rotateEvery))
  fd = await rotate({ path, rotation, fd, writeOn, pause, isBeingRead })
}
await writeOn(50)
process.stdout.write(`${written}\n`)
