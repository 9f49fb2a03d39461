/** `npm run trial -- mock`: starts the mock of a service, and runs the built exporter against it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { ServiceMock } from './mock.ts'
import { services } from './services.ts'

const usage = `usage: npm run trial -- mock SERVICE [--offline[=SECONDS]] [check] [FLAGS OF THE EXPORTER]

SERVICE is one of: ${Object.keys(services).join(', ')}
--offline takes the partition orders-0 offline, at once or after SECONDS. Some mocks kill its brokers for that.
`

const [name, ...rest] = process.argv.slice(2)
const [, service] = Object.entries(services).find(([key]) => key === name) ?? []
if (service === undefined) {
  process.stderr.write(usage)
  process.exit(2)
}
const offline = rest.find((flag) => /^--offline(=\d+)?$/.test(flag))
const mock = await ServiceMock.start(service)
if (offline !== undefined) setTimeout(() => mock.takePartitionOffline(), Number(offline.split('=')[1] ?? 0) * 1_000)

const preload = ['--import', new URL('loopback.ts', import.meta.url).href]
const flags = [...rest.filter((flag) => flag !== offline), `--kafka.server=${mock.bootstrap}`]
const exporter = spawn(process.execPath, [...preload, 'dist/main.js', ...flags], { stdio: 'inherit' })
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => exporter.kill(signal))
await once(exporter, 'exit')
process.exit(exporter.exitCode ?? 1)
