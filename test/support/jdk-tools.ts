/** keytool and the Java compiler, for integration tests. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { getDistribution } from '../../testbed/servers/distribution.ts'
import { javaCommand } from '../../testbed/helpers/java.ts'
import { run } from '../../testbed/helpers/run.ts'

/** Runs keytool's class, because only `java` is known to be on the path. */
export async function keytool(args: readonly string[], jvm: readonly string[] = []): Promise<void> {
  const command = [...jvm, '-m', 'java.base/sun.security.tools.keytool.Main', ...args]
  const { code, stdout, stderr } = await run(javaCommand(), command, { deadlineMs: 60_000 })
  expect(code, stdout + stderr).toBe(0)
}

/** Compiles with the `jdk.compiler` module, which exists even where `javac` does not. */
export async function compile(name: string, kafka: string, directory: string): Promise<void> {
  const { libs } = await getDistribution(kafka)
  const source = fileURLToPath(new URL(`../fixtures/java/${name}.java`, import.meta.url))
  const compiler = [
    '-m',
    'jdk.compiler/com.sun.tools.javac.Main',
    '-cp',
    join(libs, `kafka-clients-${kafka}.jar`),
    '-d',
    directory,
    source,
  ]
  const { code, stdout, stderr } = await run(javaCommand(), compiler, { deadlineMs: 60_000 })
  expect(code, stdout + stderr).toBe(0)
}
