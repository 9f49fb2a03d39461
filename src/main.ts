#!/usr/bin/env node
/** The entry point: selects the subcommand, or runs the exporter. */
import { buildInfo } from './commands/cli/build-info.ts'
import { surviveHangups } from './commands/cli/signals.ts'

// Refuse to start on an older Node. npm only warns about it, and the exporter would fail later, perhaps in an outage.
// Some distributions build Node without Temporal, whatever its version.
const [major = 0, minor = 0] = buildInfo.node.split('.').map(Number)
const hasTemporal = 'Temporal' in globalThis
if (major < 26 || (major === 26 && minor < 15) || !hasTemporal) {
  const found = `Node ${buildInfo.node}${hasTemporal ? '' : ' without Temporal'}`
  process.stderr.write(`kafka-ha-exporter needs Node 26.15 or newer with Temporal, but this is ${found}\n`)
  // Exit code 3 means "unknown" in the subcommands.
  process.exit(3)
}

const [argv, env] = [process.argv.slice(2), process.env]
const [name = '', ...rest] = argv

/** Each command imports its modules lazily, so that `status` and `may-stop` start quickly. */
const commands: Readonly<Record<string, () => Promise<number>>> = {
  async check() {
    const { runCheck } = await import('./commands/cli/check.ts')
    // The time limit includes the start of the process, at which `performance.now` is 0.
    process.exit(await runCheck(rest, { out: process.stdout, err: process.stderr, env, startedAt: 0 }))
  },
  async status() {
    const { runStatus } = await import('./commands/cli/status.ts')
    // Exit explicitly, because a pending DNS lookup would keep the process alive.
    process.exit(await runStatus(rest, { out: process.stdout, env }))
  },
  async availability() {
    const { runAvailability } = await import('./commands/cli/availability.ts')
    process.exit(await runAvailability(rest, { out: process.stdout, env }))
  },
  async 'may-stop'() {
    const { runMayStop } = await import('./commands/cli/may-stop.ts')
    process.exit(
      await runMayStop(rest, {
        write: (text) => process.stdout.write(text),
        warn: (text) => process.stderr.write(text),
        env,
      }),
    )
  },
  async 'failover-test'() {
    const { runFailoverTest } = await import('./commands/cli/failover-test.ts')
    const { stopSignal } = await import('./commands/cli/signals.ts')
    const interruption = new AbortController()
    void stopSignal(3).then(() => interruption.abort())
    process.exit(
      await runFailoverTest(rest, {
        write: (text) => process.stdout.write(text),
        warn: (text) => process.stderr.write(text),
        env,
        interrupted: interruption.signal,
      }),
    )
  },
  async 'test-alert'() {
    const { testAlert } = await import('./commands/cli/test-alert.ts')
    process.exit(await testAlert(rest, env, (text) => process.stdout.write(text)))
  },
  async reload() {
    const { runReload } = await import('./commands/cli/reload.ts')
    return runReload(rest, { write: (text) => process.stdout.write(text), env })
  },
  async rules() {
    const { runRules } = await import('./commands/cli/rules.ts')
    const { print } = await import('./commands/cli/output.ts')
    const written: Promise<boolean>[] = []
    const write = (text: string): void => void written.push(print(process.stdout, text))
    const code = runRules(rest, { write, warn: (text) => process.stderr.write(text) })
    return (await Promise.all(written)).includes(false) ? 1 : code
  },
  async sidecar() {
    surviveHangups()
    const { startWithSmallHeap } = await import('./commands/cli/heap.ts')
    startWithSmallHeap()
    const { runSidecar } = await import('./commands/sidecar/sidecar.ts')
    process.exit(await runSidecar(rest, env))
  },
  async analyze() {
    const { runAnalyze } = await import('./commands/analyze/analyze.ts')
    const { versionText } = await import('./config/help.ts')
    const io = { in: process.stdin, out: process.stdout, err: process.stderr }
    return runAnalyze(rest, io, () => versionText(buildInfo))
  },
  /** Strimzi's operator starts its exporter with this path. */
  async '/opt/kafka-exporter/kafka_exporter_run.sh'() {
    const onHangup = surviveHangups()
    const { strimziEnvironment } = await import('./commands/cli/strimzi.ts')
    const { runExporter } = await import('./commands/cli/exporter.ts')
    return runExporter([], strimziEnvironment(env), onHangup)
  },
}

async function defaultCommand(): Promise<number> {
  const onHangup = surviveHangups()
  const { runExporter } = await import('./commands/cli/exporter.ts')
  return runExporter(argv, env, onHangup)
}

process.exitCode = await (Object.hasOwn(commands, name) ? commands[name]?.() : defaultCommand())
